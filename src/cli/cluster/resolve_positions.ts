import type { ClusterClient } from '../../client/cluster_client.ts';
import { type IsolationLevel, listOffsets, type OffsetQuery } from '../../client/list_offsets.ts';
import { findLogBounds, type LogBounds, within } from '../../client/log_bounds.ts';
import { type LogPosition, offsetOfPosition } from '../../client/log_position.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';

export interface PartitionBounds extends TopicPartition, LogBounds {}

/** Finds the earliest and the latest offset of partitions. Fails if any of the leaders does not answer. */
export async function findBounds(
  client: ClusterClient,
  partitions: readonly TopicPartition[],
  isolationLevel: IsolationLevel = 'read_uncommitted',
): Promise<PartitionBounds[] | Failure> {
  const found = await findLogBounds(client, partitions, { isolationLevel });
  const bounds: PartitionBounds[] = [];
  for (const target of partitions) {
    const result = found.get(partitionKey(target)) ?? noAnswer();
    if (failed(result)) return result;
    bounds.push({ ...target, ...result });
  }
  return bounds;
}

const noAnswer = () => new Failure(Errors.UNKNOWN_SERVER_ERROR, 'The response lacks a partition');

/** Finds the first record at or after a time in each partition. @returns the offsets, -1 if there is no such record */
export async function offsetsAt(
  client: ClusterClient,
  partitions: readonly TopicPartition[],
  timestamp: bigint,
): Promise<Offset[] | Failure> {
  const queries = partitions.map((target): OffsetQuery => ({ ...target, timestamp }));
  const found = await listOffsets(client, queries, { isolationLevel: 'read_uncommitted' });
  const offsets: Offset[] = [];
  for (const target of partitions) {
    const result = found.get(partitionKey(target)) ?? noAnswer();
    if (failed(result)) return result;
    offsets.push(result.offset);
  }
  return offsets;
}

/**
 * Finds the offsets of a position in several partitions. All offsets are within the logs.
 * @returns the offsets in the order of `bounds`
 */
export async function resolvePosition(
  client: ClusterClient,
  position: LogPosition,
  bounds: readonly PartitionBounds[],
): Promise<Offset[] | Failure> {
  const atTime = position.kind === 'time' ? await offsetsAt(client, bounds, position.timestampMs) : [];
  if (failed(atTime)) return atTime;
  return bounds.map((each, index) => within(offsetOfPosition(position, each, atTime[index]), each));
}
