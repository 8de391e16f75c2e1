import { summaryOf } from '../../log/log_comparison.ts';
import type { PartitionLog } from '../../log/partition_log.ts';
import { maxOffset, minOffset, offsetAfter } from '../../model/ids.ts';
import { reportOf } from '../../replica/disputes.ts';

export interface TopicPartitions {
  readonly topicId: string;
  readonly partitions: readonly number[];
}

/** The logs of some partitions, as the controller compares them. */
export function logEndsOf(logs: Iterable<PartitionLog>, wanted: readonly TopicPartitions[]) {
  if (wanted.length === 0) return [];
  const indexes = new Map(wanted.map(({ topicId, partitions }) => [topicId, new Set(partitions)]));
  const found = new Map<string, ({ partitionIndex: number } & ReturnType<typeof reportOf>)[]>();
  for (const log of logs) {
    const { topicId, partition, failure } = log;
    if (topicId === undefined || failure !== undefined) continue;
    if (indexes.get(topicId)?.has(partition) !== true) continue;
    const ends = found.get(topicId) ?? [];
    found.set(topicId, ends);
    ends.push({ partitionIndex: partition, ...intactReportOf(log) });
  }
  return [...found].map(([topicId, partitions]) => ({ topicId, partitions }));
}

/** Holes at the end of a log count as a lost end, since a shorter log may have some of their records. */
function intactReportOf(log: PartitionLog): ReturnType<typeof reportOf> {
  const report = reportOf(log);
  const endOffset = log.damage.places.reduceRight(
    (end, { hole, state }) => (state !== 'skipped' && hole.endOffset === end ? hole.offset : end),
    log.endOffset,
  );
  if (endOffset === log.endOffset) return report;
  const intact = summaryOf({
    endOffset,
    highWatermark: minOffset(log.highWatermark, endOffset),
    lastRecordEpoch: log.leaderEpochAt(offsetAfter(endOffset, -1)),
    leaderEpochs: log.leaderEpochs.filter(({ startOffset }) => startOffset < endOffset),
  });
  return { ...report, ...intact, lostEnd: maxOffset(report.lostEnd, log.endOffset) };
}
