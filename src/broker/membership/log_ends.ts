import type { PartitionLog } from '../../log/partition_log.ts';

export interface TopicPartitions {
  readonly topicId: string;
  readonly partitions: readonly number[];
}

/** The end offsets of some partitions' logs, with the leader epochs of their last records; -1 for a log without records. */
export function logEndsOf(logs: Iterable<PartitionLog>, wanted: readonly TopicPartitions[]) {
  if (wanted.length === 0) return [];
  const indexes = new Map(wanted.map(({ topicId, partitions }) => [topicId, new Set(partitions)]));
  const found = new Map<string, { partitionIndex: number; leaderEpoch: number; endOffset: bigint }[]>();
  for (const log of logs) {
    const { topicId, partition, endOffset, failure } = log;
    if (topicId === undefined || failure !== undefined) continue;
    if (indexes.get(topicId)?.has(partition) !== true) continue;
    const ends = found.get(topicId) ?? [];
    found.set(topicId, ends);
    ends.push({ partitionIndex: partition, leaderEpoch: log.lastRecordEpoch ?? -1, endOffset });
  }
  return [...found].map(([topicId, partitions]) => ({ topicId, partitions }));
}
