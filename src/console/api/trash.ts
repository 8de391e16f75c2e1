import type { TrashItem } from '../../model/trash_item.ts';
import type { Int64 } from './common.ts';
import type { MissWarning } from './groups.ts';

/** `GET /api/v1/trash`: the deleted topics and records that can be restored, newest first. */
export interface Trash {
  readonly items: readonly TrashItem[];
  /** The time for which the trash keeps what is deleted now; 0 if it keeps nothing. */
  readonly retentionMs: number;
}

/** `DELETE /api/v1/trash/:topic/:id` → 204: erases an item. Needs the role admin. */
export type { TrashItem };

/** `POST /api/v1/trash/:topic/:id/restore` → 201 {@link RestoreResult}. Needs the role admin. */
export interface RestoreRequest {
  /** The name of the restored topic. Default: the old one. */
  readonly as?: string;
  /** Restores what is left if records are missing, instead of answering 409. */
  readonly allowIncomplete?: boolean;
}

export interface RestoreResult {
  readonly topic: string;
  readonly partitions: readonly {
    readonly partition: number;
    readonly startOffset: Int64;
    readonly endOffset: Int64;
    /** The number of transactions that were open at the deletion. */
    readonly abortedTransactions: number;
    /** The reason why records may be missing; null if none is. */
    readonly problem: string | null;
  }[];
}

/**
 * `POST /api/v1/topics/:name/configs/preview` or `/api/v1/brokers/:id/configs/preview` with ConfigsChange: the records
 * that the change would delete. It changes nothing.
 */
export interface DeletionPreview {
  readonly topics: readonly {
    readonly topic: string;
    readonly totalRecords: number;
    /** The most that retention deletes now. */
    readonly records: number;
    readonly sizeBytes: number | null;
    readonly startsCompaction: boolean;
  }[];
  /** The groups that have not read these records; null if their coordinators did not answer. */
  readonly misses: readonly MissWarning[] | null;
}
