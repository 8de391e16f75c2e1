import { CopyGuard } from '../log/compaction/deletion_expiry.ts';
import type { PartitionLog } from '../log/partition_log.ts';
import type { Failure } from '../model/failure.ts';
import { asLeaderEpoch, asOffset, minOffset, type Offset, UNKNOWN_LEADER_EPOCH } from '../model/ids.ts';
import type { Partition, Role } from './partition.ts';

/** The position from which a follower fetches a partition, with the field names of the request. */
export interface FetchPosition {
  /** Everything before this offset is durable on this broker. */
  readonly fetchOffset: Offset;
  readonly lastFetchedEpoch: number;
  readonly logStartOffset: Offset;
  readonly currentLeaderEpoch: number;
}

/**
 * `ready`: part of the next fetch. `busy`: its log is being synced or truncated, or the leader is asked for offsets.
 * `delayed`: fetched again later, after an error. `throttled`: above its replication quota.
 */
type FollowedStatus = 'ready' | 'busy' | 'delayed' | 'throttled';

/** A partition that this broker follows, for as long as it has the same role. */
export class FollowedPartition {
  readonly partition: Partition;
  readonly role: Role;
  readonly guard = new CopyGuard();
  status: FollowedStatus = 'busy';
  /** The position that the leader's fetch session has; undefined when the partition is not part of the session. */
  sessionPosition: FetchPosition | undefined;
  /** The number of errors in a row. */
  errors = 0;
  /** The number of searches for a valid fetch offset in a row, without a pause. */
  offsetSearches = 0;
  /** When to fetch it again, while it is `delayed`. */
  dueMs = 0;

  constructor(partition: Partition) {
    this.partition = partition;
    this.role = partition.role;
  }

  get log(): PartitionLog {
    return this.partition.log!;
  }

  /** Whether the partition has another role by now. */
  get isOver(): boolean {
    return this.partition.role !== this.role;
  }

  position(): FetchPosition {
    const { endOffset, logStartOffset, latestLeaderEpoch } = this.log;
    return {
      fetchOffset: endOffset,
      lastFetchedEpoch: latestLeaderEpoch ?? UNKNOWN_LEADER_EPOCH,
      logStartOffset,
      currentLeaderEpoch: this.role.kind === 'none' ? UNKNOWN_LEADER_EPOCH : this.role.epoch,
    };
  }

  /**
   * Prepares the log for the first fetch, and resolves when it is durable. Without leader epochs a log can't be
   * compared with the leader's, so it is truncated to the high watermark.
   */
  async begin(): Promise<Failure | undefined> {
    const { log } = this;
    if (log.damage.firstRepair !== undefined) await log.damage.firstRepair.tried;
    if (log.latestLeaderEpoch === undefined && log.endOffset > log.highWatermark) {
      const failure = await this.truncateTo(log.highWatermark);
      if (failure !== undefined) return failure;
    }
    return await log.awaitDurable(log.endOffset);
  }

  /** Resolves when the appended records are durable. */
  async durableAfter(append: Promise<Failure | undefined>): Promise<Failure | undefined> {
    return (await append) ?? (await this.log.awaitDurable(this.log.endOffset));
  }

  /**
   * The last offset up to which two logs may be equal, after the leader has reported that they diverge (KIP-101,
   * KIP-279). The next fetch after the truncation shows whether they are.
   * @param epoch the leader's latest epoch that is not above the requested one
   * @param endOffset the end of that epoch in the leader's log
   */
  endBeforeDivergence({ epoch, endOffset }: { readonly epoch: number; readonly endOffset: bigint }): Offset {
    const { log } = this;
    const own = log.endOffsetForEpoch(asLeaderEpoch(epoch));
    // If this log has no records of the epoch, go back to the end of the one before. The next fetch compares again.
    const ends = own.leaderEpoch === epoch ? minOffset(own.endOffset, asOffset(endOffset)) : own.endOffset;
    return minOffset(own.leaderEpoch < 0 ? asOffset(endOffset) : ends, log.endOffset);
  }

  async truncateTo(offset: Offset): Promise<Failure | undefined> {
    return await this.partition.truncateTo(this.role, offset);
  }

  async startOverAt(offset: Offset): Promise<Failure | undefined> {
    return await this.partition.startOverAt(this.role, offset);
  }
}

/** Whether the leader already has this position. */
export function isSamePosition(left: FetchPosition | undefined, right: FetchPosition): boolean {
  return (
    left !== undefined &&
    left.fetchOffset === right.fetchOffset &&
    left.lastFetchedEpoch === right.lastFetchedEpoch &&
    left.logStartOffset === right.logStartOffset &&
    left.currentLeaderEpoch === right.currentLeaderEpoch
  );
}
