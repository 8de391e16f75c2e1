import { offsetsText } from '../log/files/holes.ts';
import { summaryOf } from '../log/log_comparison.ts';
import type { PartitionLog } from '../log/partition_log.ts';
import {
  type BrokerHeartbeatRequest,
  type BrokerHeartbeatResponse,
  MAX_REPORTED_DISPUTES,
} from '../messages/63_broker_heartbeat.ts';
import type { LeaderEpoch, NodeId, Offset } from '../model/ids.ts';
import { NO_NODE, offsetAfter, UNKNOWN_LEADER_EPOCH } from '../model/ids.ts';
import type { Logger } from '../model/ports.ts';
import type { Partition } from './partition.ts';
import type { PartitionState } from './partition_state.ts';
import type { ReplicaCluster } from './replica_cluster.ts';

type Disputed = BrokerHeartbeatResponse['disputed'][number];

interface DisputesOptions {
  readonly nodeId: NodeId;
  readonly cluster: Pick<ReplicaCluster, 'hearsObjections'>;
  readonly logger: Logger;
  /** Called when {@link Disputes.reports} has news for the controller. */
  readonly changed: () => void;
}

/**
 * The replicas of this broker that stand aside: they neither lead nor follow, so their logs don't change.
 *
 * - A replica whose leader's log is disputed does so for the rest of the leader epoch. The controller compares the logs,
 *   and begins a new epoch (`controller/partitions/log_disputes.ts`).
 * - A replica that has lost its whole log does not lead until somebody accepts that: by the command, or by an unclean
 *   election. It first takes over what the tier has.
 */
export class Disputes {
  readonly #options: DisputesOptions;
  /** The disputed leader epochs, and whether this follower has objected. */
  readonly #disputed = new Map<Partition, { readonly epoch: LeaderEpoch; readonly objects: boolean }>();
  /** The leader epoch in which a replica was found to have lost its log. */
  readonly #lostIn = new WeakMap<Partition, LeaderEpoch>();

  constructor(options: DisputesOptions) {
    this.#options = options;
  }

  /** Whether the replica has to stand aside now. Its log is open. */
  standsAside(partition: Partition, state: PartitionState): boolean {
    const { cluster, nodeId } = this.#options;
    if (this.#disputed.get(partition)?.epoch === state.leaderEpoch) return true;
    const isLost = this.#isLost(partition, state);
    if (state.leader !== nodeId) return false;
    if (!isLost) return awaitsTier(partition);
    if (state.replicas.length > 1 && cluster.hearsObjections()) this.#begin(partition, { objects: false });
    return true;
  }

  #isLost(
    partition: Partition,
    { cleanSinceEpoch = UNKNOWN_LEADER_EPOCH, leaderEpoch }: PartitionState,
  ): boolean {
    if (partition.log?.damage.isLost !== true || partition.config.uncleanLeaderElectionEnable) return false;
    if (!this.#lostIn.has(partition)) this.#lostIn.set(partition, leaderEpoch);
    // An older controller elects the last leader uncleanly without being asked.
    return cleanSinceEpoch <= this.#lostIn.get(partition)! || !this.#options.cluster.hearsObjections();
  }

  #begin(partition: Partition, { objects }: { readonly objects: boolean }): void {
    this.#disputed.set(partition, { epoch: partition.leaderEpoch, objects });
    // The role may be about to change.
    void Promise.resolve().then(this.#options.changed);
  }

  /**
   * Decides about committed records that a follower is told to give up from an offset on.
   * @returns `objects` if it keeps them and stands aside; `forked` if the controller has found a fork, and kept the leader
   */
  judge(partition: Partition, offset: Offset): 'objects' | 'forked' | 'yields' {
    const { cluster, logger, nodeId } = this.#options;
    const { cleanSinceEpoch = partition.leaderEpoch, elr = [], isForked, isr, leader } = partition.state!;
    const log = partition.log!;
    // An unclean election leaves no other replica in sync or eligible.
    const isCurrent =
      [...isr, ...elr].includes(nodeId) ||
      (log.leaderEpochAt(offsetAfter(log.highWatermark, -1)) ?? -1) >= cleanSinceEpoch;
    if (!isCurrent || !cluster.hearsObjections()) return isForked === true ? 'forked' : 'yields';
    logger.error(
      'The leader lacks committed records: this follower keeps them, and objects to the controller',
      {
        partition: partition.name,
        leader,
        offsets: offsetsText({ offset, endOffset: log.highWatermark }),
      },
    );
    this.#begin(partition, { objects: true });
    partition.reviewRole();
    return 'objects';
  }

  /** Stops a replica, because another one objects to the log of their leader. */
  join(partition: Partition, { disputedEpoch }: Disputed): void {
    if (partition.leaderEpoch !== disputedEpoch || partition.log === undefined) return;
    if (this.#disputed.get(partition)?.epoch === disputedEpoch) return;
    this.#begin(partition, { objects: false });
    partition.reviewRole();
  }

  /** The logs of the replicas that have stopped, for a heartbeat. */
  reports(): BrokerHeartbeatRequest['disputes'] {
    const reports: BrokerHeartbeatRequest['disputes'] = [];
    // Nobody would settle a dispute after a rollback.
    const isHeard = this.#disputed.size > 0 && this.#options.cluster.hearsObjections();
    for (const [partition, { epoch, objects }] of this.#disputed) {
      const { index: partitionIndex, isOffline, leader, leaderEpoch, log, role, state, topicId } = partition;
      if (isOffline || leaderEpoch !== epoch || !isHeard) {
        this.#disputed.delete(partition);
        partition.reviewRole();
      } else if (
        role.kind === 'following' &&
        role.leader === NO_NODE &&
        reports.length < MAX_REPORTED_DISPUTES
      ) {
        const isLost = leader === this.#options.nodeId && this.#isLost(partition, state!);
        reports.push({
          topicId,
          partitionIndex,
          disputedEpoch: epoch,
          objects: objects || isLost,
          ...reportOf(log!),
        });
      }
    }
    return reports;
  }
}

/** Whether a lost log that may lead has yet to learn where its remote segments end. The repair finds that out. */
function awaitsTier({ config, log }: Partition): boolean {
  const damage = log?.damage;
  if (damage?.isLost !== true || damage.tierEnd === 'taken') return false;
  if (!config.remoteStorageEnable || config.importStatus !== undefined) return false;
  damage.wantTierEnd();
  return true;
}

/** A log, as the controller compares it. */
export function reportOf(log: PartitionLog) {
  return { ...summaryOf(log), lostEnd: log.damage.lostEnd, lacksAtMostEnd: !log.damage.isLost };
}
