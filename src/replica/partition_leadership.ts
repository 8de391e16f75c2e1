import {
  asBrokerEpoch,
  type BrokerEpoch,
  type LeaderEpoch,
  maxOffset,
  minOffset,
  type NodeId,
  type Offset,
  UNKNOWN_OFFSET,
} from '../model/ids.ts';
import { STALL_MS } from '../model/stalls.ts';
import { type FollowerFetch, FollowerProgress } from './follower_progress.ts';
import type { IsrChange, IsrMember } from './isr_change.ts';
import type { PartitionState } from './partition_state.ts';
import type { ReplicaCluster } from './replica_cluster.ts';

export interface LeadershipOptions {
  readonly nodeId: NodeId;
  readonly cluster: ReplicaCluster;
  /** `replica.lag.time.max.ms` */
  readonly maxLagMs: () => number;
}

/** The current state of the leader's own log. */
interface LeaderLog {
  readonly endOffset: Offset;
  /** The leader itself may acknowledge everything below this offset. */
  readonly durableOffset: Offset;
  readonly highWatermark: Offset;
  readonly logStartOffset: Offset;
}

/** The state of the log at a monotonic time. */
export interface LeaderMoment {
  readonly log: LeaderLog;
  readonly nowMs: number;
  /** The number of in-sync replicas that is needed to commit anything. */
  readonly minIsr: number;
}

const UNKNOWN_BROKER_EPOCH = asBrokerEpoch(-1n);

/**
 * The leader's side of replication: it tracks the followers, and decides what is committed and which replicas are in
 * sync. It proposes changes of the in-sync replicas to the controller, one at a time:
 *
 *     committed → expanding              a follower has caught up
 *     committed → shrinking              in-sync followers have not been caught up for too long
 *     expanding, shrinking → committed   the controller accepted or refused the change, or the metadata is newer
 *
 * Until the leader knows the result, it assumes the largest set that may be valid: a joining replica counts as in sync
 * already, and a leaving one still does. So no record is committed that a newly elected leader could lack.
 */
export class PartitionLeadership {
  readonly #options: LeadershipOptions;
  /** The end of the log when the leadership began. */
  readonly epochStartOffset: Offset;
  #state: PartitionState;
  #pending: IsrChange | undefined;
  /** When the leader last proposed to remove followers, or the controller removed some. */
  #shrunkAtMs = Number.NEGATIVE_INFINITY;
  /** The highest {@link lowWatermark} so far. Clients may know that the records below it are deleted. */
  #deletedEnd: Offset;
  /** One entry for each replica except the leader. */
  #followers: readonly FollowerProgress[] = [];

  /** @param before the leadership in an earlier epoch, if this broker was the leader then */
  constructor(
    state: PartitionState,
    moment: LeaderMoment,
    options: LeadershipOptions,
    before?: PartitionLeadership,
  ) {
    this.#options = options;
    this.#state = state;
    this.epochStartOffset = moment.log.endOffset;
    this.#deletedEnd = before === undefined ? UNKNOWN_OFFSET : before.#deletedEnd;
    // Followers may have truncated for the leader of a skipped epoch, and one that is not in sync may have deleted its log.
    const continues = before !== undefined && !skipsEpoch(before, state.leaderEpoch);
    const known = continues ? before.followers.filter(({ id }) => state.isr.includes(id)) : [];
    this.#followers = this.#followersOf(state, known);
    for (const follower of this.#followers) {
      if (!known.includes(follower)) follower.leaderElected(state.isr.includes(follower.id), moment.nowMs);
    }
  }

  get epoch(): LeaderEpoch {
    return this.#state.leaderEpoch;
  }

  /** The in-sync replicas, as last confirmed by the controller. */
  get isr(): readonly NodeId[] {
    return this.#state.isr;
  }

  /** The largest set of in-sync replicas that may be valid. */
  get maximalIsr(): readonly NodeId[] {
    if (this.#pending?.kind !== 'expand') return this.#state.isr;
    return this.#pending.members.map(member => member.id);
  }

  /** The change that the controller has not answered yet. */
  get pending(): IsrChange | undefined {
    return this.#pending;
  }

  get followers(): readonly FollowerProgress[] {
    return this.#followers;
  }

  /** Whether some replicas are not in sync. */
  get isIncomplete(): boolean {
    return this.#state.isr.length < this.#state.replicas.length;
  }

  /** Whether a replica is not in sync although its broker is active, so that it may join soon. */
  get mayExpand(): boolean {
    if (!this.isIncomplete) return false;
    const { cluster } = this.#options;
    return this.#followers.some(({ id }) => !this.#state.isr.includes(id) && cluster.isActive(id));
  }

  /** The followers that are in sync, or would be if they were not demoted. */
  possibleInSync(minIsr: number): FollowerProgress[] {
    const { cluster } = this.#options;
    return this.#followers.filter(
      ({ id }) => this.#state.isr.includes(id) || cluster.isKeptOut(id, this.#state, minIsr),
    );
  }

  #followersOf({ replicas }: PartitionState, known: readonly FollowerProgress[]): FollowerProgress[] {
    return replicas
      .filter(id => id !== this.#options.nodeId)
      .map(id => known.find(follower => follower.id === id) ?? new FollowerProgress(id));
  }

  /** Applies the partition's state from the metadata, in the same leader epoch. It may be one that is known already. */
  update(state: PartitionState, nowMs: number): void {
    const hasSameReplicas = state.replicas === this.#state.replicas;
    // The controller refuses changes that are based on an older state. One that is based on this state may still be
    // accepted.
    if (state.partitionEpoch > this.#state.partitionEpoch) this.#pending = undefined;
    if (this.#state.isr.some(id => !state.isr.includes(id))) this.#shrunkAtMs = nowMs;
    this.#state = state;
    if (hasSameReplicas) return;
    const before = this.#followers;
    this.#followers = this.#followersOf(state, before);
    for (const follower of before) if (!this.#followers.includes(follower)) follower.wake();
  }

  /**
   * The controller accepted a change and returned the partition's new state.
   * @returns whether this leadership has that state now; a state of another epoch comes with the metadata
   */
  accepted(
    change: IsrChange,
    { isr, leaderEpoch, partitionEpoch }: Pick<PartitionState, 'isr' | 'leaderEpoch' | 'partitionEpoch'>,
  ): boolean {
    if (this.#pending !== change || leaderEpoch !== this.#state.leaderEpoch) return false;
    this.#pending = undefined;
    if (partitionEpoch < this.#state.partitionEpoch) return false;
    this.#state = { ...this.#state, isr, partitionEpoch };
    return true;
  }

  /** The controller refused a change. */
  refused(change: IsrChange): void {
    if (this.#pending === change) this.#pending = undefined;
  }

  follower(id: NodeId): FollowerProgress | undefined {
    return this.#followers.find(follower => follower.id === id);
  }

  /**
   * An in-sync replica that has been silent for longer than `silenceMs`; undefined when there is none.
   * @param orEligible whether others count while too few are in sync, since they may be elected then
   */
  silentReplica(silenceMs: number, { minIsr, nowMs }: LeaderMoment, orEligible = false): NodeId | undefined {
    const { isr } = this.#state;
    const allCount = orEligible && isr.length < minIsr;
    return this.#followers.find(
      ({ id, lastHeardMs }) => (allCount || isr.includes(id)) && nowMs - lastHeardMs > silenceMs,
    )?.id;
  }

  /** Notes a follower's fetch. */
  fetched(follower: FollowerProgress, report: FollowerFetch, { log, nowMs }: LeaderMoment): void {
    follower.fetched(report, log, nowMs);
  }

  /** Whether the follower has everything, so that its next fetches would neither return nor change anything. */
  isIdle(follower: FollowerProgress, { endOffset, highWatermark, logStartOffset }: LeaderLog): boolean {
    return (
      follower.endOffset === endOffset &&
      highWatermark === endOffset &&
      follower.logStartOffset >= logStartOffset &&
      this.#isCurrent(follower)
    );
  }

  /** Wakes followers whose fetches can't skip the partition any more. */
  reviewIdle(log: LeaderLog): void {
    for (const follower of this.#followers) {
      if (follower.isIdle && !this.isIdle(follower, log)) follower.wake();
    }
  }

  wakeFollowers(): void {
    for (const follower of this.#followers) follower.wake();
  }

  /**
   * The offset up to which everything is committed: all replicas that may be in sync have it. Caught-up replicas that
   * are about to join count too. Otherwise they could never catch up with a busy leader.
   * @returns undefined when the high watermark must not rise
   */
  committedOffset(moment: LeaderMoment): Offset | undefined {
    if (this.#state.isr.length < moment.minIsr) return undefined;
    const { log } = moment;
    let committed = log.durableOffset;
    for (const follower of this.#followers) {
      if (follower.endOffset >= committed) continue;
      if (this.#holdsBack(follower, moment)) committed = minOffset(committed, follower.endOffset);
    }
    return committed < 0n ? undefined : committed;
  }

  #holdsBack(follower: FollowerProgress, moment: LeaderMoment): boolean {
    if (this.#state.isr.includes(follower.id)) return true;
    if (this.#pending?.kind === 'expand' && this.maximalIsr.includes(follower.id)) return true;
    // A follower without room may have been caught up a moment ago, but is not about to join.
    if (this.#options.cluster.fullReplicas(this.#state).includes(follower.id)) return false;
    // Neither is one that has stopped fetching, as after the failure of its log directory.
    if (follower.lastFetchMs <= Math.max(this.#shrunkAtMs, moment.nowMs - STALL_MS)) return false;
    return this.#isCaughtUp(follower, moment) && this.#isEligible(follower, moment.minIsr);
  }

  #isCaughtUp(follower: FollowerProgress, { log, nowMs }: LeaderMoment): boolean {
    return follower.isCaughtUp(log.endOffset, { nowMs, maxLagMs: this.#options.maxLagMs() });
  }

  /**
   * Whether the controller would accept the follower: it is active, not demoted, and fetched with its current broker
   * epoch (KIP-903).
   */
  #isEligible(follower: FollowerProgress, minIsr: number): boolean {
    const { cluster } = this.#options;
    if (cluster.isKeptOut(follower.id, this.#state, minIsr)) return false;
    return cluster.isActive(follower.id) && this.#isCurrent(follower);
  }

  #isCurrent({ id, brokerEpoch }: FollowerProgress): boolean {
    if (brokerEpoch === undefined) return false;
    return brokerEpoch === UNKNOWN_BROKER_EPOCH || brokerEpoch === this.#options.cluster.brokerEpoch(id);
  }

  /** The lowest log start of all replicas on live brokers. Records below it are deleted everywhere. */
  lowWatermark({ logStartOffset }: LeaderLog): Offset {
    let lowest = logStartOffset;
    for (const follower of this.#followers) {
      if (this.#options.cluster.isAlive(follower.id)) lowest = minOffset(lowest, follower.logStartOffset);
    }
    this.#deletedEnd = maxOffset(this.#deletedEnd, lowest);
    return lowest;
  }

  /**
   * Proposes to add followers that have caught up. Three conditions are less obvious. The follower must have fetched
   * lately. It must have fetched after followers were last removed: while nothing is committed, a disconnected one would
   * count as caught up forever, and one that the controller removes may be dead. And it must have deleted the records
   * that the leader has deleted, or they would come back if it led next.
   * @returns the change to send; undefined for none
   */
  expand({ log, nowMs, minIsr }: LeaderMoment): IsrChange | undefined {
    if (this.#pending !== undefined || !this.isIncomplete) return undefined;
    const joining = this.#followers.filter(
      follower =>
        !this.#state.isr.includes(follower.id) &&
        follower.lastFetchMs > this.#shrunkAtMs &&
        nowMs - follower.lastFetchMs <= this.#options.maxLagMs() &&
        follower.endOffset >= log.highWatermark &&
        follower.endOffset >= this.epochStartOffset &&
        follower.hasDeletedRecords &&
        follower.logStartOffset >= this.#deletedEnd &&
        this.#isEligible(follower, minIsr),
    );
    if (joining.length === 0) return undefined;
    return this.#propose('expand', [...this.#state.isr, ...joining.map(follower => follower.id)]);
  }

  /** Proposes to remove in-sync followers that have not been caught up for too long. */
  shrink({ log, nowMs }: LeaderMoment): IsrChange | undefined {
    if (this.#pending !== undefined) return undefined;
    const { isr } = this.#state;
    const limits = { nowMs, maxLagMs: this.#options.maxLagMs() };
    const lagging = this.#followers.filter(
      follower => !follower.isCaughtUp(log.endOffset, limits) && isr.includes(follower.id),
    );
    if (lagging.length === 0) return undefined;
    const staying = isr.filter(id => !lagging.some(follower => follower.id === id));
    this.#shrunkAtMs = nowMs;
    return this.#propose('shrink', staying);
  }

  #propose(kind: IsrChange['kind'], isr: readonly NodeId[]): IsrChange {
    const { leaderEpoch, partitionEpoch } = this.#state;
    const members = isr.map((id): IsrMember => ({ id, brokerEpoch: this.#epochOf(id) }));
    this.#pending = { kind, members, leaderEpoch, partitionEpoch };
    return this.#pending;
  }

  #epochOf(id: NodeId): BrokerEpoch {
    const { cluster, nodeId } = this.#options;
    const known = id === nodeId ? cluster.brokerEpoch(id) : this.follower(id)?.brokerEpoch;
    return known ?? UNKNOWN_BROKER_EPOCH;
  }
}

/**
 * Whether another broker may have led since this one last did, or before its first epoch.
 * @param before the leadership that ends, if this broker has led until now
 */
export function skipsEpoch(before: PartitionLeadership | undefined, epoch: LeaderEpoch): boolean {
  return epoch > (before?.epoch ?? -1) + 1;
}
