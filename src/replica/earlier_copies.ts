import { offsetsText } from '../log/files/holes.ts';
import { type Failure, failed } from '../model/failure.ts';
import { asOffset, type LeaderEpoch, NO_NODE, type NodeId, UNKNOWN_LEADER_EPOCH } from '../model/ids.ts';
import type { Clock, Logger } from '../model/ports.ts';
import { wait } from '../model/wait.ts';
import type { LogStore } from './log_store.ts';
import type { Partition } from './partition.ts';
import type { PartitionState } from './partition_state.ts';

const RETRY_MS = 500;

interface EarlierCopiesOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly logs: Pick<LogStore, 'takeBranch'>;
}

/**
 * Moves the logs of emptied partitions to the trash, as branches. The controller empties a partition that a mirror copies
 * again: it begins a leader epoch in which only the leader is in sync. A log that ends in an earlier epoch is the earlier
 * copy, and its replica neither leads nor follows until it is gone. A crash leaves a part of it, which goes next time.
 */
export class EarlierCopies {
  readonly #options: EarlierCopiesOptions;
  /** The emptied epoch since which a replica is known to have no earlier copy. */
  readonly #goneSince = new WeakMap<Partition, LeaderEpoch | undefined>();
  readonly #leaving = new Set<Partition>();

  constructor(options: EarlierCopiesOptions) {
    this.#options = options;
  }

  /** Whether the replica has to stand aside now. Its log is open. */
  standsAside(partition: Partition, state: PartitionState): boolean {
    if (this.#leaving.has(partition)) return true;
    if (state.isEmptied !== true || this.#goneSince.get(partition) === state.cleanSinceEpoch) return false;
    if (state.leader === NO_NODE) return false;
    if (!this.#hasEarlierCopy(partition, state)) {
      this.#goneSince.set(partition, state.cleanSinceEpoch);
      return false;
    }
    this.#leaving.add(partition);
    // The partition has not taken its role yet.
    void Promise.resolve().then(() => this.#remove(partition, state));
    return true;
  }

  #hasEarlierCopy(
    { config, log }: Partition,
    { cleanSinceEpoch = UNKNOWN_LEADER_EPOCH, elr = [], isr }: PartitionState,
  ): boolean {
    const { endOffset, latestLeaderEpoch } = log!;
    if (endOffset === 0n || (latestLeaderEpoch ?? -1) >= cleanSinceEpoch) return false;
    // Such a replica gets all that it needs from its leader.
    if (![...isr, ...elr].includes(this.#options.nodeId)) return true;
    // A log without records may have no epochs, in either copy. After the switch nothing would bring records back that a
    // leader of an older release has kept.
    return latestLeaderEpoch !== undefined && config.importStatus !== undefined;
  }

  async #remove(partition: Partition, state: PartitionState): Promise<void> {
    if (failed(await this.#moveToTrash(partition, state))) await wait(this.#options.clock, RETRY_MS);
    this.#leaving.delete(partition);
    partition.reviewRole();
  }

  async #moveToTrash(
    partition: Partition,
    { cleanSinceEpoch }: PartitionState,
  ): Promise<Failure | undefined> {
    const { logger, logs } = this.#options;
    const log = partition.asFollower.followedLog(partition.role);
    if (failed(log)) return log;
    const offsets = offsetsText({ offset: log.logStartOffset, endOffset: log.endOffset });
    const hasRecords = log.logStartOffset < log.endOffset;
    const branch = hasRecords ? await logs.takeBranch(log, log.logStartOffset) : undefined;
    if (failed(branch)) return branch;
    for (const loss of log.damage.losses) await log.repair.forget(loss);
    // An unclean election may have chosen the earlier copy meanwhile.
    if (partition.state!.cleanSinceEpoch !== cleanSinceEpoch) return undefined;
    const failure = await partition.asFollower.truncate(partition.role, () =>
      log.truncateTo(asOffset(0n), branch),
    );
    if (failure !== undefined) return failure;
    await branch?.finish();
    const fields = { partition: partition.name, offsets, isInTrash: branch !== undefined };
    if (hasRecords) logger.info('A replica has given up its earlier copy of a mirrored partition', fields);
    return undefined;
  }
}
