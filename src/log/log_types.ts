import type { LeaderEpoch, Offset, PartitionIndex, Uuid } from '../model/ids.ts';
import type { Clock, Disk, DiskError, Logger, Random } from '../model/ports.ts';
import type { SchemaRules } from '../records/check_schemas.ts';
import type { ValidationBudget } from '../records/validate_records.ts';
import type { OpenFiles } from './files/open_files.ts';
import type { IndexCache } from './indexes/index_cache.ts';
import type { Journal } from './journal/journal.ts';
import type { LogConfig } from './log_config.ts';
import type { ProducerBudget } from './producers/producer_budget.ts';
import type { AppendOrigin } from './producers/producer_state.ts';
import type { TransactionAppend } from './producers/transaction_guards.ts';
import type { FoundEntry } from './recovery/log_evidence.ts';
import type { Segment } from './segments/segment.ts';
import type { BatchChunks, ReadBounds, TailCache } from './segments/tail_cache.ts';
import type { DirectoryRoom, WriteKind } from './space/directory_room.ts';

/** A feature that needs records for longer than their topic's settings keep them. */
export interface HoldSource {
  readonly name: string;
  /** The offset from which a leader keeps a log's records and their local files; undefined for no limit. */
  retentionLimit(log: { readonly topic: string }): Offset | undefined;
  /** The offset from which a log is not compacted; undefined for no limit. */
  compactionLimit(log: object): Offset | undefined;
}

/** The objects that all logs of a broker share. */
export interface LogServices {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly files: OpenFiles;
  readonly indexCache: IndexCache;
  readonly tailCache: TailCache;
  /** The budgets of a running node. Logs that a command opens have none. */
  readonly producerBudget?: ProducerBudget;
  readonly compactionBytes?: number;
  /** The features that hold records. Each adds itself when it starts. */
  readonly holds?: HoldSource[];
}

/** The log directory that a log belongs to, as the log sees it. */
export interface LogOwner {
  readonly room?: DirectoryRoom;
  /** Undefined until the broker has registered. */
  readonly journal?: Journal | undefined;
  /** Whether a copy of this size fits now. If not, the trash may give way for a later attempt. */
  makeRoom?(sizeBytes: number): boolean;
  /**
   * Called once, when the disk fails under the log, or the log can't be opened. The log answers KAFKA_STORAGE_ERROR
   * from then on.
   */
  diskFailed(error: DiskError): void;
  /**
   * Called before the log is truncated to `offset`. Resolves when the stored recovery point is not above that: else a
   * crash would leave records unchecked that are appended later. If it rejects with a DiskError, the log fails.
   */
  lowerRecoveryPoint(offset: Offset): Promise<void>;
  /** Called when the log gets older records again, so that the next compaction has to read all of it. */
  forgetCompaction?(): void;
  /** Called at each sync, when records became durable, or may be acknowledged without that. */
  changed?(): void;
  /** Called when the log has more to list in the inventory. */
  listingChanged?(): void;
  /** Called after each fsync of the log, and of the journal with records of it. */
  synced?(): void;
  /** Resolves when the inventory on the disk has the log's present entry. If it rejects with a DiskError, the log fails. */
  storeListing?(): Promise<void>;
  /**
   * Called before the records below an offset are deleted.
   * @returns a function that takes the file of each deleted segment, if they go to the trash
   */
  keeperOf?(endOffset: Offset): Promise<SegmentKeeper | undefined>;
  /** Called for a file that is not as this broker has left it. */
  fileDamaged?(path: string, problem: string): void;
}

export interface OpenLogOptions {
  /** The partition's directory, `topic-partition` in a log directory. It is created if it does not exist. */
  readonly directory: string;
  readonly topic: string;
  readonly partition: PartitionIndex;
  /** Written into a log that has no topic id. If the log has one, it must be the same. */
  readonly topicId?: Uuid;
  readonly config: LogConfig;
  /** Whether the last broker that had the log open closed it. */
  readonly isClean: boolean;
  /** The stored recovery point: everything below is on the disk and needs no check. 0 if none is stored. */
  readonly recoveryPoint: Offset;
  /** The stored log start offset: records below are deleted, even if their segment still exists. */
  readonly logStartOffset: Offset;
  /** The stored high watermark. */
  readonly highWatermark: Offset;
  /** The log's entry in an inventory that counts. */
  readonly listed?: FoundEntry | undefined;
  /** The offset up to which the log was synced, according to that inventory. */
  readonly syncedEnd?: Offset;
  /**
   * `producer.id.expiration.ms`: producers that were idle for this long are forgotten. It is read whenever it is needed,
   * since it may change while the log is open.
   */
  readonly producerIdExpirationMs: () => number;
  /** Whether the synced offset is stored after each fsync, instead of a little later. */
  readonly marksEachSync?: boolean;
  readonly owner: LogOwner;
}

interface RoomOptions {
  /**
   * If set, a full disk refuses the append with KAFKA_STORAGE_ERROR, and the log stays usable. A follower's first batches
   * may have been appended then.
   */
  readonly writeKind?: WriteKind | undefined;
}

export interface FollowerAppendOptions extends RoomOptions {
  /** Whether the replica is in sync, so that producers have only just sent the batches. */
  readonly isInSync?: boolean;
  /** The epoch of the leader that sent the batches. */
  readonly leaderEpoch: LeaderEpoch;
  /** Whether the memory of the batches is overwritten after the call. */
  readonly isLent?: boolean | undefined;
}

export interface LeaderAppendOptions extends TransactionAppend, RoomOptions {
  /** Written into the batches. */
  readonly leaderEpoch: LeaderEpoch;
  readonly origin: AppendOrigin;
  /**
   * Number of bytes of a client's records that may be checked now. If they have more, the append fails with
   * {@link LargeBatchFailure}.
   */
  readonly budget?: ValidationBudget | undefined;
  /** Whether the batch thread has already checked the client's batch. */
  readonly isChecked?: boolean | undefined;
  readonly schemas?: SchemaRules | undefined;
}

/** The result of an append. */
export interface Appended {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
  /** With LogAppendTime, the time of the append; for a duplicate, the largest timestamp of the first batch; else -1. */
  readonly timestamp: bigint;
  readonly logStartOffset: Offset;
  /** Whether the producer sent the batch before. Nothing was appended, and the offsets are those of the first time. */
  readonly isDuplicate: boolean;
}

export interface LogRead extends BatchChunks {
  /** Whether there are more batches below the bound. */
  readonly hasMore: boolean;
}

/** A read that found no batch. */
export function emptyRead(nextOffset: Offset): LogRead {
  return { chunks: [], range: undefined, sizeBytes: 0, nextOffset, isReusable: false, hasMore: false };
}

export function withMore(read: BatchChunks, { upTo, minOneBatch }: ReadBounds): LogRead {
  // With `minOneBatch`, an empty result means that there is no batch below the bound.
  const isEnd = read.sizeBytes === 0 && minOneBatch;
  const { chunks, range, sizeBytes, nextOffset, isReusable } = read;
  return { chunks, range, sizeBytes, nextOffset, isReusable, hasMore: !isEnd && nextOffset < upTo };
}

/** The reason for which a log start rises. */
export type StartReason =
  | 'retention.ms'
  | 'retention.bytes'
  | 'DeleteRecords'
  /** A follower, or a copy for another log directory, follows the log that it copies. */
  | 'the start of the copied log'
  | 'the start of the imported log'
  /** The records are no longer needed to load a state. */
  | 'a snapshot'
  | 'tiered storage is switched off'
  /** An earlier leader has raised the start, and deleted remote segments. */
  | 'deleted remote segments';

/** Takes the file of a deleted segment. */
export type SegmentKeeper = (segment: Segment) => Promise<unknown>;
