import type { BranchKeeper } from '../log/log_truncation.ts';
import type { PartitionLog } from '../log/partition_log.ts';
import { assert } from '../model/assert.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { LeaderEpoch, NodeId, Offset } from '../model/ids.ts';
import { mayUseReserve } from '../model/topic_name.ts';
import { fetchedWriteKind } from './disk_room.ts';
import type { Progress } from './partition_progress.ts';
import type { ReplicaCluster } from './replica_cluster.ts';
import type { Role } from './role.ts';

/** The parts of a `Partition` that its follower needs. */
interface FollowingPartition {
  readonly name: string;
  readonly topic: string;
  readonly role: Role;
  readonly leader: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly isr: readonly NodeId[];
  readonly minIsr: number;
  readonly log: PartitionLog | undefined;
  readonly failure: Failure | undefined;
  reviewRole(): void;
  storeLogStart(log: PartitionLog): Promise<Failure | undefined>;
}

interface FollowerEnvironment {
  readonly nodeId: NodeId;
  readonly cluster: Pick<ReplicaCluster, 'hearsObjections'>;
}

/** Records that were fetched from the leader, with the offsets of its response. */
interface FetchedRecords {
  readonly records: Buffer;
  /** Whether the memory of the records is overwritten after the call. */
  readonly isLent?: boolean;
  readonly highWatermark: Offset;
  readonly logStartOffset: Offset;
}

const NO_RECORDS = Buffer.alloc(0);

/**
 * A follower's changes to the log of its partition: appends and truncations. Each names the role in which it was decided,
 * and is refused if the partition has another one by now.
 */
export class FollowerReplication {
  readonly #partition: FollowingPartition;
  readonly #progress: Progress;
  readonly #environment: FollowerEnvironment;
  #isTruncating = false;
  /** The role in which the leader last found no difference between the logs. */
  #confirmedRole: Role | undefined;

  constructor(partition: FollowingPartition, progress: Progress, environment: FollowerEnvironment) {
    this.#partition = partition;
    this.#progress = progress;
    this.#environment = environment;
  }

  /** While true, no other change is accepted, and the partition keeps its role unless it is closed. */
  get isTruncating(): boolean {
    return this.#isTruncating;
  }

  /**
   * Whether the records below the high watermark are known to be the leader's. A replica that was away may have others,
   * which an unclean election or a disaster recovery has given up.
   */
  get isConfirmed(): boolean {
    return this.#isInSync || this.#confirmedRole === this.#partition.role;
  }

  get #isInSync(): boolean {
    return this.#partition.isr.includes(this.#environment.nodeId);
  }

  /** Returns the follower's log if the partition still has this role. */
  followedLog(role: Role): PartitionLog | Failure {
    const partition = this.#partition;
    const { failure } = partition;
    if (failure !== undefined) return failure;
    if (partition.role === role && !this.#isTruncating) return partition.log!;
    return new Failure(Errors.NOT_LEADER_OR_FOLLOWER, `The leader of ${partition.name} has changed`);
  }

  /**
   * Appends fetched records, if the partition still has the role in which they were fetched.
   * @returns a promise if the follower has to wait for the disk before it may report them to the leader
   */
  appendFetched(role: Role, fetched: FetchedRecords): Failure | undefined | Promise<Failure | undefined> {
    const log = this.followedLog(role);
    if (failed(log)) return log;
    this.#confirmedRole = role;
    return log.beginsInside(fetched.records) ? this.#beginWith(role, fetched) : this.#append(log, fetched);
  }

  async #beginWith(role: Role, fetched: FetchedRecords): Promise<Failure | undefined> {
    const records = fetched.isLent === true ? Buffer.from(fetched.records) : fetched.records;
    const { leaderEpoch } = this.#partition;
    const failure = await this.truncate(role, log => log.beginWith(records, { leaderEpoch }));
    if (failure !== undefined) return failure;
    const log = this.followedLog(role);
    if (failed(log)) return log;
    // The log now starts inside its first batch, so its start has to be stored. Before, it followed from the files.
    const appended = await this.#append(log, { ...fetched, records: NO_RECORDS });
    return appended ?? (await this.#partition.storeLogStart(log));
  }

  #append(
    log: PartitionLog,
    { records, isLent, highWatermark, logStartOffset }: FetchedRecords,
  ): Failure | undefined | Promise<Failure | undefined> {
    if (records.length > 0) {
      const partition = this.#partition;
      const isInSync = this.#isInSync;
      const isAwaited = isInSync || partition.isr.length < partition.minIsr;
      const writeKind = mayUseReserve(partition.topic)
        ? 'internal'
        : fetchedWriteKind(records, { isAwaited, isFull: log.isDiskFull });
      const appended = log.appendAsFollower(records, {
        leaderEpoch: partition.leaderEpoch,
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
    if (highWatermark > log.highWatermark && this.#progress.raiseHighWatermark(log, highWatermark))
      this.#progress.notify('committed');
    if (logStartOffset <= log.logStartOffset) return undefined;
    const failure = log.incrementLogStartOffset(logStartOffset, 'the start of the copied log');
    if (failure === undefined) return this.#partition.storeLogStart(log);
    return failure.code === Errors.OFFSET_OUT_OF_RANGE ? undefined : failure;
  }

  /** A follower without room still follows its leader's log start: only that frees its disk. */
  async #skipRecords(log: PartitionLog, offsets: FetchedRecords, refusal: Failure): Promise<Failure> {
    return (await this.#append(log, offsets)) ?? (await log.awaitDurable(log.endOffset)) ?? refusal;
  }

  /**
   * Removes a follower's records from `offset` on. An in-sync follower never gives up committed records: it objects, or
   * stops its node while older nodes would not hear that.
   */
  truncateTo(role: Role, offset: Offset, keeper?: BranchKeeper): Promise<Failure | undefined> {
    return this.truncate(role, log => {
      const { leader, name } = this.#partition;
      assert(
        offset >= log.highWatermark ||
          !this.#isInSync ||
          !this.#progress.isHighWatermarkCertain ||
          this.#environment.cluster.hearsObjections(),
        `${name} would lose the committed offsets ${offset} to ${log.highWatermark - 1n} without an unclean ` +
          `election, because its leader, broker ${leader}, lacks them. Copy ${log.directory} before this node starts again.`,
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
    assert(role.kind === 'following', `${this.#partition.name} is truncated by its leader`);
    this.#isTruncating = true;
    const failure = await task(log);
    this.#isTruncating = false;
    this.#partition.reviewRole();
    return failure;
  }
}
