import type { PartitionLog } from '../../log/partition_log.ts';
import type { RemoteStart } from '../../log/tiering/remote_part.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { Partition } from '../partition.ts';

/**
 * Lets the only replica of a partition go on after the records that it has lost at its end: after those that the tier
 * has, and after the offsets of the others. The copy of a mirror gets its records again instead.
 */
export async function acceptLostEnd(partition: Partition, log: PartitionLog): Promise<Failure | undefined> {
  if (partition.replicas.length > 1 || partition.config.importMark !== undefined) return undefined;
  const { role } = partition;
  const start = log.damage.isLost && !partition.isLeader ? await lastRemoteStart(log) : undefined;
  const state = start === undefined || failed(start) ? start : await start.load();
  if (failed(state)) return state;
  const failure =
    state && (await partition.truncate(role, () => log.tiering.startAfter(state, log.logStartOffset)));
  return failure ?? log.skipLostOffsets(partition.leaderEpoch) ?? (await log.awaitDurable(log.endOffset));
}

/** The end of the remote segments that continue the log. */
async function lastRemoteStart({
  endOffset,
  tiering,
}: PartitionLog): Promise<RemoteStart | Failure | undefined> {
  for (let last: RemoteStart | undefined; ; ) {
    const offset = last?.offset ?? endOffset;
    const starts = (await tiering.remote?.startsFrom(offset)) ?? [];
    if (failed(starts)) return starts;
    if ((starts.at(-1)?.offset ?? offset) <= offset) return last;
    last = starts.at(-1);
  }
}
