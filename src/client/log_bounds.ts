import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../messages/02_list_offsets.ts';
import { type Failure, failed } from '../model/failure.ts';
import { asOffset, type Offset } from '../model/ids.ts';
import type { ClusterClient } from './cluster_client.ts';
import { type Deliveries, type ListOffsetsOptions, listOffsets } from './list_offsets.ts';
import { partitionKey, type TopicPartition } from './topic_partition.ts';

/** The first and last offset of a partition. */
export interface LogBounds {
  readonly earliest: Offset;
  /** The offset after the last record that may be read. */
  readonly latest: Offset;
  readonly deliveries?: Deliveries | undefined;
}

/** Asks the leaders for the bounds. @returns the bounds or a failure for each partition, by {@link partitionKey} */
export async function findLogBounds(
  client: ClusterClient,
  partitions: readonly TopicPartition[],
  options: ListOffsetsOptions,
): Promise<Map<string, LogBounds | Failure>> {
  const at = (timestamp: bigint) =>
    listOffsets(
      client,
      partitions.map(target => ({ ...target, timestamp })),
      options,
    );
  const [starts, ends] = await Promise.all([at(EARLIEST_TIMESTAMP), at(LATEST_TIMESTAMP)]);
  const bounds = new Map<string, LogBounds | Failure>();
  for (const key of partitions.map(partitionKey)) {
    const [start, end] = [starts.get(key), ends.get(key)];
    if (start === undefined || end === undefined) continue;
    if (failed(start)) bounds.set(key, start);
    else if (failed(end)) bounds.set(key, end);
    else bounds.set(key, { earliest: start.offset, latest: end.offset, deliveries: end.deliveries });
  }
  return bounds;
}

/** Limits an offset to the bounds of the log. */
export function within(offset: bigint, { earliest, latest }: LogBounds): Offset {
  if (offset < earliest) return earliest;
  return offset > latest ? latest : asOffset(offset);
}
