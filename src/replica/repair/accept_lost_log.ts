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
  const { config, role } = partition;
  const { isLost, lostEnd } = log.damage;
  if (isLost && config.importStatus === undefined && role.kind === 'following' && role.leader === NO_NODE) {
    const start = await lastRemoteStart(log);
    const state = start === undefined || failed(start) ? start : await start.load();
    if (failed(state)) return state;
    const failure =
      state &&
      (await partition.asFollower.truncate(role, () => log.tiering.startAfter(state, log.logStartOffset)));
    if (failure !== undefined) return failure;
    if (areAllRunning) log.damage.acceptEnd({ offset: log.endOffset, endOffset: lostEnd });
  }
  if (partition.replicas.length > 1) return undefined;
  skipLostEnd(partition, 'accepted');
  return await log.awaitDurable(log.endOffset);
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
