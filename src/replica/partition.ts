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
import type { BatchThread } from '../records/batch_thread.ts';
import type { RecordBatch } from '../records/record_batch.ts';
import { whyReadOnly } from '../settings/import_status.ts';
import type { TopicSettings } from '../settings/topic_settings.ts';
import { AcknowledgedEnd } from './acknowledged_end.ts';
import { type Admission, writeKindOf } from './admission.ts';
import { fullFollowerFailure } from './disk_room.ts';
import { FollowerReplication } from './follower_replication.ts';
import type { IsrChange } from './isr_change.ts';
import { type LeaderEnvironment, LeaderReplication } from './leader_replication.ts';
import { type PartitionLeadership, skipsEpoch } from './partition_leadership.ts';
import { PartitionProgress, type Watcher } from './partition_progress.ts';
import { assertSuccession, type PartitionState } from './partition_state.ts';
import { type ProduceOptions, ProduceQueue } from './produce_queue.ts';
import { Refusal } from './refusal.ts';
import { skipLostEnd } from './repair/lost_end.ts';
import { type Role, sameRole } from './role.ts';
import type { WritePauses } from './write_pauses.ts';

/** Notified when a partition may have more records. */
export type AppendWatcher = Watcher<Partition>;

/** The leader epoch in a request; -1 when the client does not know it. */
type RequestedEpoch = number;

/** The parts of the broker that all partitions share. */
export interface PartitionEnvironment extends LeaderEnvironment<Partition> {
  readonly batchThread: BatchThread;
  readonly admission: Admission;
  readonly pauses: Pick<WritePauses, 'endOf'>;
  /** Called when the partition has a new role. */
  readonly roleChanged: (partition: Partition, before: Role) => void;
  /** Whether the replica must neither lead nor follow now. Its log is open. */
  readonly standsAside: (partition: Partition, state: PartitionState) => boolean;
  /** Stores the start of a log durably. */
  readonly storeLogStart: (log: PartitionLog) => Promise<Failure | undefined>;
}

interface PartitionOptions {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
  readonly config: TopicSettings;
}

/** The leader's operations for other classes. The partition itself begins and ends its epochs. */
type AsLeader = Pick<
  LeaderReplication<Partition>,
  | 'awaitsCommit'
  | 'brokersChanged'
  | 'failCommitsIfIsolated'
  | 'followerFetched'
  | 'followerSynced'
  | 'idleFollower'
  | 'reviewIsr'
>;

const NONE: Role = { kind: 'none' };

/**
 * A partition with a replica on this broker: its role, and the appends of its leader. {@link LeaderReplication} and
 * {@link FollowerReplication} do the work between the replicas.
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
  readonly asFollower: FollowerReplication;
  /** The bytes of records that clients have written and read here. */
  servedBytes = 0;
  readonly #leader: LeaderReplication<Partition>;
  readonly #progress = new PartitionProgress<Partition>(this);
  readonly #environment: PartitionEnvironment;
  #config: TopicSettings;
  #log: PartitionLog | undefined;
  #state: PartitionState | undefined;
  /** The reason for which the partition was closed. Set once. */
  #offline: Failure | undefined;
  #role: Role = NONE;
  #tookOverMs = -Infinity;
  /** Set from the first append with acks=0 or acks=1 until this broker stops leading. */
  #acknowledged: AcknowledgedEnd | undefined;
  /** Created with the first batch of a client. */
  #produces: ProduceQueue | undefined;

  constructor({ topic, topicId, index, config }: PartitionOptions, environment: PartitionEnvironment) {
    this.#environment = environment;
    this.topic = topic;
    this.topicId = topicId;
    this.index = index;
    this.#config = config;
    this.#leader = new LeaderReplication<Partition>(this, this.#progress, environment);
    this.asFollower = new FollowerReplication(this, this.#progress, environment);
  }

  get asLeader(): AsLeader {
    return this.#leader;
  }

  get watchers(): Pick<PartitionProgress<Partition>, 'watch' | 'unwatch'> {
    return this.#progress;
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

  /** Why the partition can't be used until this broker is restarted; undefined while it can. */
  get failure(): Failure | undefined {
    return this.#offline ?? this.#log?.failure;
  }

  get isOffline(): boolean {
    return this.failure !== undefined;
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
    return this.#leader.leadership;
  }

  /** The monotonic time at which this broker took the partition over; -Infinity if it has led since epoch 0. */
  get tookOverMs(): number {
    return this.#tookOverMs;
  }

  /** All replicas. The first one is the preferred leader. */
  get replicas(): readonly NodeId[] {
    return this.#state?.replicas ?? [];
  }

  /** In-sync replicas, as far as this broker knows. */
  get isr(): readonly NodeId[] {
    return this.leadership?.isr ?? this.#state?.isr ?? [];
  }

  /** Also the replicas that this leader has asked the controller to add. Commits wait for them, and they may lead next. */
  get maximalIsr(): readonly NodeId[] {
    return this.leadership?.maximalIsr ?? this.isr;
  }

  /** The number of in-sync replicas that is needed to commit: at most the number of replicas. */
  get minIsr(): number {
    return Math.min(this.#config.minInsyncReplicas, this.replicas.length);
  }

  /** The current settings of the topic. */
  get config(): TopicSettings {
    return this.#config;
  }

  set config(config: TopicSettings) {
    this.#config = config;
    this.#log?.updateConfig(config);
    this.#leader.reviewCommits();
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
    log.onDurable(() => this.#leader.advanceHighWatermark());
    log.onNewStart(() => this.leadership?.reviewIdle(log));
    this.#takeRole();
  }

  /** Applies the partition's state from the metadata. States older than the current one are ignored. */
  apply(state: PartitionState): void {
    if (this.#offline !== undefined) return;
    const before = this.#state;
    if (before !== undefined && state.partitionEpoch < before.partitionEpoch) return;
    if (before !== undefined) assertSuccession(this, before, state);
    this.#state = state;
    if (this.#takeRole()) return;
    skipLostEnd(this, 'changed');
    this.#leader.update(state);
  }

  /** To be called when the replica has begun or ended to stand aside (`disputes.ts`, `earlier_copies.ts`), and after a truncation. */
  reviewRole(): void {
    this.#takeRole();
  }

  /** Begins the role that the metadata has for this broker, if possible. @returns whether it is a new role */
  #takeRole(): boolean {
    const before = this.#role;
    if (this.asFollower.isTruncating && this.#offline === undefined) return false;
    const role = this.#dueRole();
    this.#log?.setFollower(role.kind !== 'leading');
    if (sameRole(before, role)) return false;
    this.#role = role;
    const leadership = this.#leader.endEpoch();
    if (role.kind === 'leading') this.#lead(role.epoch, leadership);
    else if (leadership !== undefined) this.#stopLeading();
    else this.#progress.notify('committed');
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

  #lead(epoch: LeaderEpoch, before: PartitionLeadership | undefined): void {
    if (skipsEpoch(before, epoch)) this.#tookOverMs = this.#environment.clock.monotonicMs();
    this.#log!.beginLeaderEpoch(epoch);
    this.#log!.damage.endFirstRepair();
    skipLostEnd(this, 'elected');
    this.#leader.beginEpoch(this.#state!, before);
  }

  #stopLeading(): void {
    this.#acknowledged = undefined;
    const reason =
      this.#offline ??
      new Failure(
        Errors.NOT_LEADER_OR_FOLLOWER,
        `This broker no longer leads ${this.name}: broker ${this.leader} leads it in epoch ${this.leaderEpoch}`,
      );
    this.#leader.failWaiters(reason);
    this.#progress.notify('committed');
    this.#progress.notify('appended');
  }

  /** Closes the partition for good. Requests that wait for it fail with the reason. */
  close(reason: Failure): void {
    if (this.#offline !== undefined) return;
    this.#offline = reason;
    this.#log?.onDurable(undefined);
    this.#log?.onNewStart(undefined);
    this.#takeRole();
  }

  /**
   * Returns the log if this broker leads the partition.
   * @param currentEpoch the leader epoch that the client knows; -1 when it does not
   * @returns NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR, FENCED_LEADER_EPOCH or UNKNOWN_LEADER_EPOCH if not
   */
  leaderLog(currentEpoch: RequestedEpoch = -1): PartitionLog | Failure {
    return this.#usableLog(currentEpoch, this.isLeader);
  }

  /** See {@link LeaderReplication.isolationFailure}. */
  isolationFailure(orEligible = false): Refusal | undefined {
    return this.#leader.isolationFailure(orEligible);
  }

  /**
   * Like {@link leaderLog}, but also for confirmed followers: for consumers that read the nearest replica (KIP-392).
   * @param isForRepair whether any follower will do: one that waits at its leader's damage is never confirmed
   */
  readableLog(currentEpoch: RequestedEpoch = -1, isForRepair = false): PartitionLog | Failure {
    const isFollower = this.#role.kind === 'following' && (isForRepair || this.asFollower.isConfirmed);
    return this.#usableLog(currentEpoch, this.isLeader || isFollower);
  }

  #usableLog(currentEpoch: RequestedEpoch, isUsable: boolean): PartitionLog | Failure {
    const problem = this.failure ?? this.#checkEpoch(currentEpoch);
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
   * them has to wait.
   * @returns as {@link append}
   */
  produce(batch: RecordBatch, options: ProduceOptions): Appended | Failure | Promise<Appended | Failure> {
    const { admission, batchThread, pauses } = this.#environment;
    this.#produces ??= new ProduceQueue({
      append: (each, { requiredAcks, suspectFits, budget, isChecked, schemas, transaction }) =>
        this.append(each, {
          requiredAcks,
          suspectFits,
          budget,
          isChecked,
          schemas,
          transaction,
          origin: 'client',
        }),
      pause: () => pauses.endOf(this),
      answered: (each, failure) => admission.answered(this.name, each, failure),
      thread: batchThread,
      unverified: ({ message }) => admission.refuse('schema_unverified', message),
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
      suspectFits,
      origin,
      schemas,
      transaction,
    }: ProduceOptions & { readonly origin: 'client' | 'coordinator' },
  ): Appended | Failure {
    const { admission } = this.#environment;
    skipLostEnd(this, 'written');
    const log = admission.admit(this, { origin, requiredAcks, suspectFits, batch, transaction });
    if (failed(log)) return log;
    const appended = log.appendAsLeader(batch.buffer, {
      leaderEpoch: this.leaderEpoch,
      budget,
      isChecked,
      markerProtocol,
      origin,
      schemas,
      transaction,
      writeKind: writeKindOf(this.topic, origin),
    });
    if (failed(appended)) return admission.appendFailed(log, appended);
    if (requiredAcks !== -1) {
      this.#acknowledged ??= new AcknowledgedEnd(log, this.#environment.clock);
      this.#acknowledged.advance();
    }
    this.#leader.appended(log);
    return appended;
  }

  /** Says why the leader refuses writes while the topic is restored or mirrored. */
  readOnlyFailure(): Refusal | undefined {
    const { importStatus } = this.#config;
    if (importStatus === undefined || !this.isLeader) return undefined;
    return new Refusal(
      importStatus.state === 'sealing' ? 'sealing' : 'read_only',
      whyReadOnly(this.topic, importStatus),
    );
  }

  /** Appends batches that have their offsets and the current leader epoch already, as the leader. */
  appendImported(records: Buffer): Failure | undefined {
    const { admission } = this.#environment;
    const log = admission.admit(this, { origin: 'import', requiredAcks: -1 });
    if (failed(log)) return log;
    const writeKind = writeKindOf(this.topic, 'import');
    const appended = log.appendAsFollower(records, { leaderEpoch: this.leaderEpoch, writeKind });
    this.#leader.appended(log);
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

  /**
   * Stores the new log start before the next fetch reports it: the leader then counts the records as deleted, so they
   * must not come back if this broker leads next.
   */
  async storeLogStart(log: PartitionLog): Promise<Failure | undefined> {
    // If the start were stored before the batch that it lies in, a crash could lose that batch.
    return (await log.awaitDurable(log.endOffset)) ?? (await this.#environment.storeLogStart(log));
  }

  /** Says that too few replicas have room on their disks for new records; undefined if enough have. */
  fullFollowerFailure(): Refusal | undefined {
    return this.#state && fullFollowerFailure(this.#environment.cluster, this.#state, this.minIsr);
  }

  /** Says why acks=all is not possible now; undefined when it is. */
  underMinIsr(): string | undefined {
    const { length } = this.isr;
    if (this.#state === undefined || length >= this.minIsr) return undefined;
    return `${this.name} has ${counted(length, 'in-sync replica')}, but min.insync.replicas is ${this.minIsr}`;
  }

  /**
   * Refuses to report the high watermark while a new leader does not know how far its predecessor had committed. A
   * lower offset would make the partition seem to go back.
   */
  offsetsUnavailable(): Failure | undefined {
    const { highWatermark } = this.#log!;
    if (this.leadership === undefined || highWatermark >= this.leadership.epochStartOffset) return undefined;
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
    else this.#leader.whenCommitted(offset, done);
  }

  /** The lowest log start of all replicas on live brokers; undefined unless this broker leads. */
  get lowWatermark(): Offset | undefined {
    return this.leadership?.lowWatermark(this.#log!);
  }

  /**
   * Calls `done` once: when all replicas on live brokers have deleted the records before `offset`, or with the reason
   * why that is unknown.
   */
  whenDeleted(offset: Offset, done: (failure: Failure | undefined) => void): void {
    const log = this.leaderLog();
    if (failed(log)) done(log);
    else this.#leader.whenDeleted(offset, done);
  }

  /**
   * The controller answered a change of the in-sync replicas.
   * @param accepted the new state; undefined when the change was refused
   */
  isrAnswered(
    change: IsrChange,
    accepted: Pick<PartitionState, 'isr' | 'leaderEpoch' | 'partitionEpoch'> | undefined,
  ): void {
    const { leadership } = this;
    if (leadership === undefined) return;
    if (accepted === undefined) leadership.refused(change);
    if (accepted === undefined || !leadership.accepted(change, accepted)) {
      this.#leader.advanceHighWatermark();
      return;
    }
    const { isr, partitionEpoch } = accepted;
    this.#state = { ...this.#state!, isr, partitionEpoch };
    this.#leader.reviewCommits();
  }
}
