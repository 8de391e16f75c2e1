import type { PartitionLog } from '../../log/partition_log.ts';
import type { RemoteStart } from '../../log/tiering/remote_part.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { NO_NODE } from '../../model/ids.ts';
import type { Partition } from '../partition.ts';
import { skipLostEnd } from './lost_end.ts';

/**
 * Prepares a replica to go on without the records that it has lost at its end.
 * @param areAllRunning whether the brokers of all replicas run, so that this one is elected only if none has more
 */
export async function acceptLostLog(
  partition: Partition,
  log: PartitionLog,
  { areAllRunning }: { readonly areAllRunning: boolean },
): Promise<Failure | undefined> {
  const { isLost, lostEnd } = log.damage;
  if (lostEnd > 0n && partition.config.importStatus === undefined && isAside(partition)) {
    const failure =
      isLost && partition.config.remoteStorageEnable ? await continueAfterTier(partition, log) : undefined;
    if (failure !== undefined) return failure;
    if (areAllRunning) log.damage.acceptEnd({ offset: log.endOffset, endOffset: lostEnd });
  }
  if (partition.replicas.length > 1 && !partition.isLeader) return undefined;
  skipLostEnd(partition, 'accepted');
  return await log.awaitDurable(log.endOffset);
}

export const isAside = ({ role }: Partition): boolean => role.kind === 'following' && role.leader === NO_NODE;

/** Lets a lost log go on after the records that the tier has. Its replica neither leads nor follows. */
export async function continueAfterTier(
  partition: Partition,
  log: PartitionLog,
): Promise<Failure | undefined> {
  const { role } = partition;
  const start = await lastRemoteStart(log);
  const state = start === undefined || failed(start) ? start : await start.load();
  if (state === undefined || failed(state)) return state;
  return await partition.asFollower.truncate(role, () => log.tiering.startAfter(state, log.logStartOffset));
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
