import type { PartitionLog } from '../../log/partition_log.ts';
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
    ends.push({ partitionIndex: partition, ...reportOf(log) });
  }
  return [...found].map(([topicId, partitions]) => ({ topicId, partitions }));
}
