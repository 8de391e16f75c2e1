import type { BranchKeeper } from '../log/log_truncation.ts';
import type { Appended } from '../log/log_types.ts';
import type { PartitionLog } from '../log/partition_log.ts';
import type {
  FirstBatch,
  TransactionGuard,
  TransactionProtocol,
} from '../log/producers/transaction_guards.ts';
import { assert } from '../model/assert.ts';
import { counted } from '../model/counted.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import {
  type LeaderEpoch,
  NO_NODE,
  type NodeId,
  type Offset,
  type PartitionIndex,
  UNKNOWN_LEADER_EPOCH,
  type Uuid,
} from '../model/ids.ts';
import type { Clock } from '../model/ports.ts';
import { mayUseReserve } from '../model/topic_name.ts';
import type { BatchThread } from '../records/batch_thread.ts';
import type { RecordBatch } from '../records/record_batch.ts';
import { whyReadOnly } from '../settings/import_mark.ts';
import type { TopicSettings } from '../settings/topic_settings.ts';
import { AcknowledgedEnd } from './acknowledged_end.ts';
import { type Admission, writeKindOf } from './admission.ts';
import { CommitWaiters } from './commit_waiters.ts';
import { fetchedWriteKind, fullFollowerFailure } from './disk_room.ts';
import type { FollowerFetch, FollowerProgress } from './follower_progress.ts';
import type { IsrChange } from './isr_change.ts';
import { type LeaderMoment, PartitionLeadership } from './partition_leadership.ts';
import { assertSuccession, type PartitionState } from './partition_state.ts';
import { type ProduceOptions, ProduceQueue } from './produce_queue.ts';
import { Refusal } from './refusal.ts';
import { skipLostEnd } from './repair/lost_end.ts';
import type { ReplicaCluster } from './replica_cluster.ts';

/** Notified when a partition may have more records. `progressed` must not throw. */
export interface AppendWatcher {
  /** The watched offset rose, or the partition can no longer be read. */
  progressed(partition: Partition): void;
}

/** Consumers wait for committed records, followers for appended ones. */
export type Watched = 'committed' | 'appended';

/** The leader epoch in a request; -1 when the client does not know it. */
type RequestedEpoch = number;

/** This broker's role for a partition. Each leader epoch is a new role. */
export type Role =
  | { readonly kind: 'none' }
  | { readonly kind: 'leading'; readonly epoch: LeaderEpoch }
  | { readonly kind: 'following'; readonly leader: NodeId; readonly epoch: LeaderEpoch };

/** The parts of the broker that all partitions share. */
export interface PartitionEnvironment {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly cluster: ReplicaCluster;
  readonly batchThread: BatchThread;
  readonly admission: Admission;
  /** `replica.lag.time.max.ms` */
  readonly maxLagMs: () => number;
  /** `broker.session.timeout.ms`: a broker that has been silent for longer counts as gone. */
  readonly sessionTimeoutMs: () => number;
  /**
   * Whether the controller has not answered this broker for a session timeout. It may have elected other leaders by
   * now.
   */
  readonly isControllerSilent: () => boolean;
  /** Called when the partition has a new role. */
  readonly roleChanged: (partition: Partition, before: Role) => void;
  /** Whether the replica must neither lead nor follow now. Its log is open. */
  readonly standsAside: (partition: Partition, state: PartitionState) => boolean;
  /** Stores the start of a log durably. */
  readonly storeLogStart: (log: PartitionLog) => Promise<Failure | undefined>;
  /** Sends a change of the in-sync replicas. {@link Partition.isrAnswered} gets the result. */
  readonly changeIsr: (partition: Partition, change: IsrChange) => void;
}

interface PartitionOptions {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
  readonly config: TopicSettings;
}

/** Records that were fetched from the leader, with the offsets of its response. */
interface FetchedRecords {
  readonly records: Buffer;
  /** Whether the memory of the records is overwritten after the call. */
  readonly isLent?: boolean;
  readonly highWatermark: Offset;
  readonly logStartOffset: Offset;
}

const NONE: Role = { kind: 'none' };
const NO_RECORDS = Buffer.alloc(0);

/**
 * A partition with a replica on this broker.
 *
 *     none (opening) → leading     the log is open, and this broker is the leader in the metadata
 *     none (opening) → following   the log is open, and another broker or none is the leader
 *     leading ↔ following          the metadata changed; also from one epoch to the next
 *     any → none (offline)         the log directory failed, or the replica was removed: for good
 *
 * While a follower's log is being truncated its role stays the same. A new role from the metadata begins after that.
 *
 * The high watermark is the offset up to which all in-sync replicas have the records on disk (or, with `write.caching`,
 * in their page caches). Records above it are hidden from consumers and not acknowledged with acks=all.
 */
export class Partition {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
  readonly #environment: PartitionEnvironment;
  #config: TopicSettings;
  #log: PartitionLog | undefined;
  #state: PartitionState | undefined;
  /** Why the partition can't be used; undefined while it can. */
  #offline: Failure | undefined;
  #role: Role = NONE;
  /** Set exactly while this broker leads. */
  #leadership: PartitionLeadership | undefined;
  #tookOverMs = -Infinity;
  #isTruncating = false;
  /** Set from the first append with acks=0 or acks=1 until this broker stops leading. */
  #acknowledged: AcknowledgedEnd | undefined;
  /** Set once the high watermark has risen in this process. The one of a checkpoint may be older than a truncation. */
  #isHighWatermarkCertain = false;
  readonly #commits = new CommitWaiters();
  /** Callbacks that wait until the records below an offset are deleted on all replicas. */
  readonly #deletions = new CommitWaiters();
  /** Created with the first batch of a client. */
  #produces: ProduceQueue | undefined;
  readonly #watchers: Record<Watched, Set<AppendWatcher>> = { committed: new Set(), appended: new Set() };

  constructor({ topic, topicId, index, config }: PartitionOptions, environment: PartitionEnvironment) {
    this.#environment = environment;
    this.topic = topic;
    this.topicId = topicId;
    this.index = index;
    this.#config = config;
  }

  get name(): string {
    return `${this.topic}-${this.index}`;
  }

  get role(): Role {
    return this.#role;
  }

  get isLeader(): boolean {
    return this.#role.kind === 'leading';
  }

  /** Whether the partition can't be used until this broker is restarted. */
  get isOffline(): boolean {
    return this.#offline !== undefined || this.#log?.failure !== undefined;
  }

  /** The latest state from the metadata. */
  get state(): PartitionState | undefined {
    return this.#state;
  }

  get leaderEpoch(): LeaderEpoch {
    return this.#state?.leaderEpoch ?? UNKNOWN_LEADER_EPOCH;
  }

  get leader(): NodeId {
    return this.#state?.leader ?? NO_NODE;
  }

  /** Undefined unless this broker leads. */
  get leadership(): PartitionLeadership | undefined {
    return this.#leadership;
  }

  /** The monotonic time at which this broker took the partition over; -Infinity if it is the first leader. */
  get tookOverMs(): number {
    return this.#tookOverMs;
  }

  /** All replicas. The first one is the preferred leader. */
  get replicas(): readonly NodeId[] {
    return this.#state?.replicas ?? [];
  }

  /** In-sync replicas, as far as this broker knows. */
  get isr(): readonly NodeId[] {
    return this.#leadership?.isr ?? this.#state?.isr ?? [];
  }

  /** The current settings of the topic. */
  get config(): TopicSettings {
    return this.#config;
  }

  set config(config: TopicSettings) {
    this.#config = config;
    this.#log?.updateConfig(config);
    this.#settleMinIsr();
    this.#advanceHighWatermark();
  }

  /** The log, for uses that don't depend on the role, such as sizes, producers and retention. */
  get log(): PartitionLog | undefined {
    return this.#log;
  }

  /** Sets the opened log, and begins the role that the metadata has for this broker. */
  opened(log: PartitionLog): void {
    assert(this.#log === undefined, `the log of ${this.name} is opened twice`);
    // The partition was closed before the log was open. The caller closes the log.
    if (this.#offline !== undefined) return;
    this.#log = log;
    log.onDurable(() => this.#advanceHighWatermark());
    log.onNewStart(() => this.#leadership?.reviewIdle(log));
    this.#takeRole();
  }

  /** Applies the partition's state from the metadata. States older than the current one are ignored. */
  apply(state: PartitionState): void {
    if (this.#offline !== undefined) return;
    const before = this.#state;
    if (before !== undefined && state.partitionEpoch < before.partitionEpoch) return;
    if (before !== undefined) assertSuccession(this, before, state);
    this.#state = state;
    if (this.#takeRole() || this.#leadership === undefined) return;
    const moment = this.#moment();
    this.#leadership.update(state, moment.nowMs);
    this.#settleMinIsr();
    this.#settleDeletions();
    this.#advanceHighWatermark();
    this.#proposeIsr(this.#leadership.expand(moment));
  }

  /** To be called when the replica has begun or ended to stand aside (`disputes.ts`). */
  reviewRole(): void {
    this.#takeRole();
  }

  /** Begins the role that the metadata has for this broker, if possible. @returns whether it is a new role */
  #takeRole(): boolean {
    const before = this.#role;
    if (this.#isTruncating && this.#offline === undefined) return false;
    const role = this.#dueRole();
    if (this.#log !== undefined) this.#log.isFollower = role.kind !== 'leading';
    if (sameRole(before, role)) return false;
    this.#role = role;
    const leadership = this.#leadership;
    this.#leadership = undefined;
    leadership?.wakeFollowers();
    if (role.kind === 'leading')
      this.#lead(role.epoch, leadership, before.kind === 'leading' ? before.epoch : -1);
    else if (leadership !== undefined) this.#stopLeading();
    else this.#notify('committed');
    this.#environment.roleChanged(this, before);
    return true;
  }

  #dueRole(): Role {
    if (this.#offline !== undefined || this.#log === undefined || this.#state === undefined) return NONE;
    const { leader, leaderEpoch: epoch } = this.#state;
    if (this.#environment.standsAside(this, this.#state))
      return { kind: 'following', leader: NO_NODE, epoch };
    if (leader === this.#environment.nodeId) return { kind: 'leading', epoch };
    return { kind: 'following', leader, epoch };
  }

  #lead(epoch: LeaderEpoch, before: PartitionLeadership | undefined, lastLedEpoch: number): void {
    // Another broker may have led in an epoch that this one has skipped.
    if (epoch !== lastLedEpoch + 1) this.#tookOverMs = this.#environment.clock.monotonicMs();
    this.#log!.beginLeaderEpoch(epoch);
    this.#log!.damage.endFirstRepair();
    skipLostEnd(this, 'elected');
    this.#leadership = new PartitionLeadership(this.#state!, this.#moment(), this.#environment, before);
    this.#settleMinIsr();
    this.#advanceHighWatermark();
  }

  #stopLeading(): void {
    this.#acknowledged = undefined;
    const reason =
      this.#offline ??
      new Failure(
        Errors.NOT_LEADER_OR_FOLLOWER,
        `This broker no longer leads ${this.name}: broker ${this.leader} leads it in epoch ${this.leaderEpoch}`,
      );
    this.#commits.fail(reason);
    this.#deletions.fail(reason);
    this.#notify('committed');
    this.#notify('appended');
  }

  /** Closes the partition for good. Requests that wait for it fail with the reason. */
  close(reason: Failure): void {
    if (this.#offline !== undefined) return;
    this.#offline = reason;
    this.#log?.onDurable(undefined);
    this.#log?.onNewStart(undefined);
    this.#takeRole();
  }

  #moment(): LeaderMoment {
    return { log: this.#log!, nowMs: this.#environment.clock.monotonicMs(), minIsr: this.#minIsr() };
  }

  /** The number of in-sync replicas that is needed to commit: at most the number of replicas. */
  #minIsr(): number {
    return Math.min(this.#config.minInsyncReplicas, this.#state!.replicas.length);
  }

  /** @param moment the current one, if the caller has it */
  #advanceHighWatermark(moment?: LeaderMoment): void {
    const log = this.#log;
    const committed = this.#leadership?.committedOffset(moment ?? this.#moment());
    if (log === undefined || committed === undefined || !log.setHighWatermark(committed)) return;
    this.#isHighWatermarkCertain = true;
    this.#commits.release(log.highWatermark);
    this.#notify('committed');
  }

  /** Fails waiting produces while there are too few in-sync replicas, instead of letting them time out. */
  #settleMinIsr(): void {
    const missing = this.#commits.size > 0 ? this.underMinIsr() : undefined;
    if (missing === undefined) return;
    this.#commits.fail(
      new Failure(
        Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
        `${missing}: the records were written, but may be lost`,
      ),
    );
  }

  #settleDeletions(): void {
    if (this.#deletions.size > 0 && this.lowWatermark !== undefined)
      this.#deletions.release(this.lowWatermark);
  }

  #notify(what: Watched): void {
    const watchers = this.#watchers[what];
    if (watchers.size > 0) for (const watcher of [...watchers]) watcher.progressed(this);
  }

  /**
   * Returns the log if this broker leads the partition.
   * @param currentEpoch the leader epoch that the client knows; -1 when it does not
   * @returns NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR, FENCED_LEADER_EPOCH or UNKNOWN_LEADER_EPOCH if not
   */
  leaderLog(currentEpoch: RequestedEpoch = -1): PartitionLog | Failure {
    return this.#usableLog(currentEpoch, this.isLeader);
  }

  /**
   * Whether this leader is isolated: it hears neither from the controller nor from all in-sync replicas. Then another
   * broker may have been elected without its knowledge. If only the controller is silent, the partition stays
   * available.
   * @returns NOT_LEADER_OR_FOLLOWER, which makes clients look for the leader elsewhere; undefined when it is not
   *   isolated
   */
  isolationFailure(orEligible = false): Refusal | undefined {
    const { isControllerSilent, sessionTimeoutMs } = this.#environment;
    if (this.#leadership === undefined || !isControllerSilent()) return undefined;
    const silent = this.#leadership.silentReplica(sessionTimeoutMs(), this.#moment(), orEligible);
    if (silent === undefined) return undefined;
    return new Refusal(
      'isolated',
      `This broker hears neither from the controller nor from broker ${silent}, a replica of ${this.name}: ` +
        'another broker may lead by now. Refresh the metadata from other brokers.',
    );
  }

  /** If this leader is isolated, fails the produces that wait for a commit. @returns whether it is isolated */
  failCommitsIfIsolated(): boolean {
    const failure = this.isolationFailure();
    if (failure === undefined) return false;
    if (this.#commits.size > 0) this.#commits.fail(failure);
    return true;
  }

  /** Like {@link leaderLog}, but also for followers: for consumers that may read from the nearest replica (KIP-392). */
  readableLog(currentEpoch: RequestedEpoch = -1): PartitionLog | Failure {
    return this.#usableLog(currentEpoch, this.#role.kind !== 'none');
  }

  #usableLog(currentEpoch: RequestedEpoch, isUsable: boolean): PartitionLog | Failure {
    if (this.#offline !== undefined) return this.#offline;
    const problem = this.#log?.failure ?? this.#checkEpoch(currentEpoch);
    if (problem !== undefined) return problem;
    if (this.#log !== undefined && isUsable) return this.#log;
    const other =
      this.#log?.damage.isLost === true ? 'it has lost its log' : `broker ${this.leader} leads it`;
    const why = this.#log === undefined ? 'its log is still being opened' : other;
    return new Failure(
      Errors.NOT_LEADER_OR_FOLLOWER,
      `This broker does not lead ${this.name}: ${why}. Refresh the metadata and try again.`,
    );
  }

  #checkEpoch(currentEpoch: RequestedEpoch): Failure | undefined {
    if (currentEpoch < 0 || this.#state === undefined || currentEpoch === this.leaderEpoch) return undefined;
    return currentEpoch < this.leaderEpoch
      ? new Failure(
          Errors.FENCED_LEADER_EPOCH,
          `The request has leader epoch ${currentEpoch} of ${this.name}, but the current one is ${this.leaderEpoch}: refresh the metadata`,
        )
      : new Failure(
          Errors.UNKNOWN_LEADER_EPOCH,
          `The request has leader epoch ${currentEpoch} of ${this.name}, but this broker only knows ${this.leaderEpoch} yet: try again`,
        );
  }

  /** Begins a producer's transaction, as the leader: see {@link PartitionLog.producerGate}. */
  beginTransaction(batch: FirstBatch, protocol: TransactionProtocol): TransactionGuard | 'open' | Failure {
    skipLostEnd(this, 'written');
    const log = this.#environment.admission.admit(this, { origin: 'client' });
    return failed(log) ? log : log.producerGate.beginTransaction(batch, protocol);
  }

  /**
   * Appends a client's batch as the leader, after all batches that came before it. Returns a promise only if one of
   * them is large.
   * @returns as {@link append}
   */
  produce(batch: RecordBatch, options: ProduceOptions): Appended | Failure | Promise<Appended | Failure> {
    const { admission, batchThread } = this.#environment;
    this.#produces ??= new ProduceQueue({
      append: (each, { requiredAcks, budget, isChecked, transaction }) =>
        this.append(each, { requiredAcks, budget, isChecked, transaction, origin: 'client' }),
      answered: (each, failure) => admission.answered(this.name, each, failure),
      thread: batchThread,
    });
    return this.#produces.append(batch, options);
  }

  /**
   * Appends a batch as the leader.
   * @param requiredAcks -1 when all in-sync replicas must have the batch
   * @returns a {@link Refusal}, or the log's failure for an invalid batch
   */
  append(
    batch: RecordBatch,
    {
      requiredAcks,
      budget,
      isChecked,
      markerProtocol,
      origin,
      transaction,
    }: ProduceOptions & { readonly origin: 'client' | 'coordinator' },
  ): Appended | Failure {
    const { admission } = this.#environment;
    skipLostEnd(this, 'written');
    const log = admission.admit(this, { origin, requiredAcks, batch, transaction });
    if (failed(log)) return log;
    const appended = log.appendAsLeader(batch.buffer, {
      leaderEpoch: this.leaderEpoch,
      budget,
      isChecked,
      markerProtocol,
      origin,
      transaction,
      writeKind: writeKindOf(this.topic, origin),
    });
    if (failed(appended)) return admission.appendFailed(log, appended);
    if (requiredAcks !== -1) {
      this.#acknowledged ??= new AcknowledgedEnd(log, this.#environment.clock);
      this.#acknowledged.advance();
    }
    this.#announceAppend(log);
    return appended;
  }

  #announceAppend(log: PartitionLog): void {
    // With write.caching and without followers, the append already commits the batch.
    if (log.durableOffset === log.endOffset) this.#advanceHighWatermark();
    this.#leadership!.reviewIdle(log);
    this.#notify('appended');
  }

  /** Says why the leader refuses writes while the topic is restored or mirrored. */
  readOnlyFailure(): Refusal | undefined {
    const { importMark } = this.#config;
    if (importMark === undefined || !this.isLeader) return undefined;
    return new Refusal(
      importMark.state === 'sealing' ? 'sealing' : 'read_only',
      whyReadOnly(this.topic, importMark),
    );
  }

  /** Appends batches that have their offsets and the current leader epoch already, as the leader. */
  appendImported(records: Buffer): Failure | undefined {
    const { admission } = this.#environment;
    const log = admission.admit(this, { origin: 'import', requiredAcks: -1 });
    if (failed(log)) return log;
    const writeKind = writeKindOf(this.topic, 'import');
    const appended = log.appendAsFollower(records, { leaderEpoch: this.leaderEpoch, writeKind });
    this.#announceAppend(log);
    return failed(appended) ? admission.appendFailed(log, appended) : undefined;
  }

  /** Deletes the committed records below `offset` durably, as the leader. */
  async startAt(offset: Offset): Promise<Failure | undefined> {
    const log = this.leaderLog();
    return failed(log)
      ? log
      : (log.incrementLogStartOffset(offset, 'the start of the imported log') ??
          (await this.storeLogStart(log)));
  }

  /** Says that too few replicas have room on their disks for new records; undefined if enough have. */
  fullFollowerFailure(): Refusal | undefined {
    return this.#state && fullFollowerFailure(this.#environment.cluster, this.#state, this.#minIsr());
  }

  /** Says why acks=all is not possible now; undefined when it is. */
  underMinIsr(): string | undefined {
    const { length } = this.isr;
    if (this.#state === undefined || length >= this.#minIsr()) return undefined;
    return `${this.name} has ${counted(length, 'in-sync replica')}, but min.insync.replicas is ${this.#minIsr()}`;
  }

  /**
   * Refuses to report the high watermark while a new leader does not know how far its predecessor had committed. A
   * lower offset would make the partition seem to go back.
   */
  offsetsUnavailable(): Failure | undefined {
    const { highWatermark } = this.#log!;
    if (this.#leadership === undefined || highWatermark >= this.#leadership.epochStartOffset)
      return undefined;
    return new Failure(
      Errors.OFFSET_NOT_AVAILABLE,
      `The high watermark of ${this.name} is not known yet in leader epoch ${this.leaderEpoch}: try again`,
    );
  }

  /** The end of the acknowledged records, if only this leader's fsync keeps the high watermark below it. */
  get unsyncedAcknowledgedOffset(): Offset | undefined {
    const offset = this.#acknowledged?.unsyncedOffset;
    return offset !== undefined && this.isr.length === 1 ? offset : undefined;
  }

  /**
   * Call this before a response reveals the high watermark, and check the leadership afterwards: see
   * {@link AcknowledgedEnd}. Returns a promise only if there is something to wait for.
   */
  awaitAcknowledged(offset = this.unsyncedAcknowledgedOffset): Promise<void> | undefined {
    return offset === undefined ? undefined : this.#acknowledged?.awaitSynced(offset);
  }

  /** Calls `done` once: when everything before `offset` is committed, or with the reason why it will not be. */
  whenCommitted(offset: Offset, done: (failure: Failure | undefined) => void): void {
    const log = this.leaderLog();
    if (failed(log)) done(log);
    else if (log.highWatermark >= offset) done(undefined);
    else this.#commits.add(offset, done);
  }

  /** Whether a request waits in {@link whenCommitted}. */
  get awaitsCommit(): boolean {
    return this.#commits.size > 0;
  }

  /** The lowest log start of all replicas on live brokers; undefined unless this broker leads. */
  get lowWatermark(): Offset | undefined {
    return this.#leadership?.lowWatermark(this.#log!);
  }

  /**
   * Calls `done` once: when all replicas on live brokers have deleted the records before `offset`, or with the reason
   * why that is unknown.
   */
  whenDeleted(offset: Offset, done: (failure: Failure | undefined) => void): void {
    const log = this.leaderLog();
    if (failed(log)) done(log);
    else if (this.#leadership!.lowWatermark(log) >= offset) done(undefined);
    else this.#deletions.add(offset, done);
  }

  /**
   * Notes a follower's fetch. Call it only if this log has the follower's offset, with the epoch that the follower
   * names.
   * @returns UNKNOWN_LEADER_EPOCH when this leader does not know of a replica on the broker; NOT_LEADER_OR_FOLLOWER
   *   when a newer process of the broker has registered
   */
  followerFetched(id: NodeId, report: FollowerFetch): Failure | undefined {
    const leadership = this.#leadership!;
    const follower = leadership.follower(id);
    if (follower === undefined) {
      return new Failure(
        Errors.UNKNOWN_LEADER_EPOCH,
        `Broker ${id} has no replica of ${this.name}, as far as its leader knows in leader epoch ${this.leaderEpoch}: try again`,
      );
    }
    const registered = this.#environment.cluster.brokerEpoch(id);
    if (registered !== undefined && report.brokerEpoch >= 0n && report.brokerEpoch < registered) {
      return new Failure(
        Errors.NOT_LEADER_OR_FOLLOWER,
        `Broker ${id} fetches ${this.name} with broker epoch ${report.brokerEpoch}, but is registered with ${registered} by now`,
      );
    }
    const hasNews = follower.endOffset !== report.fetchOffset;
    const moment = this.#moment();
    this.#log!.expiry.noteCopy(id, report.fetchOffset, moment.nowMs);
    // A report without an epoch says nothing about the disk of a process that registers later.
    const isUndated = report.brokerEpoch < 0n && registered !== undefined;
    leadership.fetched(follower, isUndated ? { ...report, brokerEpoch: registered } : report, moment);
    this.#settleDeletions();
    if (leadership.isIncomplete) this.#proposeIsr(leadership.expand(moment));
    if (hasNews) this.#advanceHighWatermark(moment);
    return undefined;
  }

  /** The progress of a follower that has everything; undefined if it lacks something, or has another leader epoch. */
  idleFollower(id: NodeId, currentEpoch: RequestedEpoch): FollowerProgress | undefined {
    const log = this.leaderLog(currentEpoch);
    const follower = this.#leadership?.follower(id);
    if (failed(log) || follower === undefined) return undefined;
    return this.#leadership!.isIdle(follower, log) ? follower : undefined;
  }

  #proposeIsr(change: IsrChange | undefined): void {
    if (change !== undefined) this.#environment.changeIsr(this, change);
  }

  /** Brokers were registered, fenced or unfenced: others may join the in-sync replicas, or not any more. */
  brokersChanged(): void {
    const leadership = this.#leadership;
    if (leadership === undefined) return;
    const { highWatermark, endOffset } = this.#log!;
    leadership.reviewIdle(this.#log!);
    const isWaiting = this.#deletions.size > 0 || (leadership.isIncomplete && highWatermark < endOffset);
    if (isWaiting || leadership.mayExpand) this.reviewIsr();
  }

  /** Checks the in-sync replicas again, because time has passed or brokers have changed. */
  reviewIsr(): void {
    const leadership = this.#leadership;
    if (leadership === undefined) return;
    const moment = this.#moment();
    this.#proposeIsr(leadership.shrink(moment) ?? leadership.expand(moment));
    this.#settleDeletions();
    this.#advanceHighWatermark(moment);
  }

  /**
   * The controller answered a change of the in-sync replicas.
   * @param accepted the new state; undefined when the change was refused
   */
  isrAnswered(
    change: IsrChange,
    accepted: Pick<PartitionState, 'isr' | 'leaderEpoch' | 'partitionEpoch'> | undefined,
  ): void {
    const leadership = this.#leadership;
    if (leadership === undefined) return;
    if (accepted === undefined) leadership.refused(change);
    else if (leadership.accepted(change, accepted)) {
      const { isr, partitionEpoch } = accepted;
      this.#state = { ...this.#state!, isr, partitionEpoch };
      this.#settleMinIsr();
    }
    this.#advanceHighWatermark();
  }

  /** Returns the follower's log if the partition still has this role. */
  followedLog(role: Role): PartitionLog | Failure {
    if (this.#offline !== undefined) return this.#offline;
    const log = this.#log!;
    if (log.failure !== undefined) return log.failure;
    if (this.#role === role && !this.#isTruncating) return log;
    return new Failure(Errors.NOT_LEADER_OR_FOLLOWER, `The leader of ${this.name} has changed`);
  }

  /**
   * Appends fetched records, if the partition still has the role in which they were fetched.
   * @returns a promise if the follower has to wait for the disk before it may report them to the leader
   */
  appendFetched(role: Role, fetched: FetchedRecords): Failure | undefined | Promise<Failure | undefined> {
    const log = this.followedLog(role);
    if (failed(log)) return log;
    return log.beginsInside(fetched.records) ? this.#beginWith(role, fetched) : this.#append(log, fetched);
  }

  async #beginWith(role: Role, fetched: FetchedRecords): Promise<Failure | undefined> {
    const records = fetched.isLent === true ? Buffer.from(fetched.records) : fetched.records;
    const { leaderEpoch } = this;
    const failure = await this.truncate(role, log => log.beginWith(records, { leaderEpoch }));
    if (failure !== undefined) return failure;
    const log = this.followedLog(role);
    if (failed(log)) return log;
    // The log now starts inside its first batch, so its start has to be stored. Before, it followed from the files.
    const appended = await this.#append(log, { ...fetched, records: NO_RECORDS });
    return appended ?? (await this.storeLogStart(log));
  }

  #append(
    log: PartitionLog,
    { records, isLent, highWatermark, logStartOffset }: FetchedRecords,
  ): Failure | undefined | Promise<Failure | undefined> {
    if (records.length > 0) {
      const isInSync = this.isr.includes(this.#environment.nodeId);
      const isAwaited = isInSync || this.isr.length < this.#minIsr();
      const writeKind = mayUseReserve(this.topic)
        ? 'internal'
        : fetchedWriteKind(records, { isAwaited, isFull: log.isDiskFull });
      const appended = log.appendAsFollower(records, {
        leaderEpoch: this.leaderEpoch,
        isInSync,
        isLent,
        writeKind,
      });
      if (failed(appended)) {
        const isRefused = appended.code === Errors.KAFKA_STORAGE_ERROR && log.failure === undefined;
        return isRefused
          ? this.#skipRecords(log, { records: NO_RECORDS, highWatermark, logStartOffset }, appended)
          : appended;
      }
    }
    if (highWatermark > log.highWatermark && log.setHighWatermark(highWatermark)) {
      this.#isHighWatermarkCertain = true;
      this.#notify('committed');
    }
    if (logStartOffset <= log.logStartOffset) return undefined;
    const failure = log.incrementLogStartOffset(logStartOffset, 'the start of the copied log');
    if (failure === undefined) return this.storeLogStart(log);
    return failure.code === Errors.OFFSET_OUT_OF_RANGE ? undefined : failure;
  }

  /** A follower without room still follows its leader's log start: only that frees its disk. */
  async #skipRecords(log: PartitionLog, offsets: FetchedRecords, refusal: Failure): Promise<Failure> {
    return (await this.#append(log, offsets)) ?? (await log.awaitDurable(log.endOffset)) ?? refusal;
  }

  /**
   * Stores the new log start before the next fetch reports it: the leader then counts the records as deleted, so they
   * must not come back if this broker leads next.
   */
  async storeLogStart(log: PartitionLog): Promise<Failure | undefined> {
    // If the start were stored before the batch that it lies in, a crash could lose that batch.
    return (await log.awaitDurable(log.endOffset)) ?? (await this.#environment.storeLogStart(log));
  }

  /**
   * Removes a follower's records from `offset` on. An in-sync follower never gives up committed records: it objects, or
   * stops its node while older nodes would not hear that.
   */
  truncateTo(role: Role, offset: Offset, keeper?: BranchKeeper): Promise<Failure | undefined> {
    return this.truncate(role, log => {
      const isInSync = this.isr.includes(this.#environment.nodeId);
      assert(
        offset >= log.highWatermark ||
          !isInSync ||
          !this.#isHighWatermarkCertain ||
          this.#environment.cluster.hearsObjections(),
        `${this.name} would lose the committed offsets ${offset} to ${log.highWatermark - 1n} without an unclean ` +
          `election, because its leader, broker ${this.leader}, lacks them. Copy ${log.directory} before this node starts again.`,
      );
      return log.truncateTo(offset, keeper);
    });
  }

  /** Runs a task that truncates a follower's log. @returns the result of the task */
  async truncate(
    role: Role,
    task: (log: PartitionLog) => Promise<Failure | undefined>,
  ): Promise<Failure | undefined> {
    const log = this.followedLog(role);
    if (failed(log)) return log;
    assert(role.kind === 'following', `${this.name} is truncated by its leader`);
    this.#isTruncating = true;
    const failure = await task(log);
    this.#isTruncating = false;
    this.#takeRole();
    return failure;
  }

  /** Notifies the watcher of new records until {@link unwatch}. */
  watch(watcher: AppendWatcher, what: Watched): void {
    this.#watchers[what].add(watcher);
  }

  unwatch(watcher: AppendWatcher, what: Watched): void {
    this.#watchers[what].delete(watcher);
  }
}

function sameRole(left: Role, right: Role): boolean {
  if (left.kind === 'none' || right.kind === 'none') return left.kind === right.kind;
  if (left.kind !== right.kind || left.epoch !== right.epoch) return false;
  return left.kind === 'leading' || right.kind === 'leading' || left.leader === right.leader;
}
