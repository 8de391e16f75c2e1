import { describePlannedMiss, findMisses, findReaders } from '../../admin/group_misses.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import type { TopicPartition } from '../../client/topic_partition.ts';
import { counted } from '../../model/counted.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { describeMiss, type GroupMiss } from '../../monitor/missed_records.ts';
import type { CommandContext } from '../command_context.ts';

const MAX_NOTES = 20;

/** Names the groups that miss records, or will. The notes go to stderr, so scripts read the same output as ever. */
export function noteMisses(
  context: CommandContext,
  misses: readonly GroupMiss[] | Failure,
  { isPlanned = false } = {},
): void {
  if (failed(misses)) {
    context.note(`Cannot tell whether groups miss records: ${misses.message}`);
    return;
  }
  for (const miss of misses.slice(0, MAX_NOTES)) {
    const { command, text } = isPlanned ? describePlannedMiss(miss) : describeMiss(miss);
    context.note(`${text}\n  ${command}`);
  }
  if (misses.length > MAX_NOTES)
    context.note(
      `That leaves out ${counted(misses.length - MAX_NOTES, 'smaller case')}: "odradek group describe" shows all groups.`,
    );
}

/**
 * Names the groups that a trim has overtaken.
 * @param misses as previewed before the trim
 * @param results of the trim, by partition
 */
export function noteTrimMisses(
  context: CommandContext,
  misses: readonly GroupMiss[] | Failure,
  results: ReadonlyMap<string, bigint | Failure>,
): void {
  const isDone = ({ partitions, topic }: GroupMiss) =>
    partitions.some(each => !failed(results.get(`${topic}-${each}`)));
  noteMisses(context, failed(misses) ? misses : misses.filter(isDone));
}

/** Names the groups whose offsets are outside these partitions, after a command has changed their logs. */
export async function noteMissesIn(
  context: CommandContext,
  client: ClusterClient,
  partitions: readonly TopicPartition[],
): Promise<void> {
  const readers = await findReaders(client, partitions);
  noteMisses(context, failed(readers) ? readers : await findMisses(client, readers));
}
