import { type Failure, failed } from '../../model/failure.ts';
import {
  asLeaderEpoch,
  asOffset,
  type LeaderEpoch,
  minOffset,
  type NodeId,
  type Offset,
} from '../../model/ids.ts';
import type { Disk, Logger } from '../../model/ports.ts';
import { type CheckpointFormat, readCheckpoint, writeCheckpoint } from '../files/checkpoint_file.ts';
import { EXPIRY_FILE } from '../files/file_names.ts';
import type { LeaderEpochs } from '../leader_epochs.ts';

/*
 * Tombstones and transaction markers expire after `delete.retention.ms`. A copy of the log that has the older records
 * and continues after that would keep a deleted key, or never learn how a transaction ended. So each log stores the
 * offset below which some have expired. A copy that ends below this offset starts over, unless it was empty after the
 * last expiry. Copies are followers, and logs that move to another directory.
 */

/** The expiry of a log, at the moment when records were read from it. */
export interface Expired {
  /** No tombstone or marker has expired at or above this offset. All in-sync and eligible replicas reach it. */
  readonly endOffset: Offset;
  /** Changes with each expiry. Counts are comparable within one process only. */
  readonly count: number;
}

export interface ExpiryMark {
  readonly endOffset: Offset;
  /** The leader epoch in which the mark was set. After an unclean election, a later one may start below the mark. */
  readonly leaderEpoch: LeaderEpoch;
}

interface ExpiringLog {
  readonly environment: { readonly disk: Disk; readonly logger: Logger; readonly directory: string };
  readonly epochs: LeaderEpochs;
  readonly highWatermark: Offset;
}

type Copier = NodeId | 'move' | 'backup' | 'repair';

/** A copy that has read nothing for this long no longer postpones the expiry. */
const COPY_TIMEOUT_MS = 30_000;
const NONE = asOffset(0n);

const FORMAT: CheckpointFormat<ExpiryMark> = {
  version: 0,
  encode: ({ leaderEpoch, endOffset }) => `${leaderEpoch} ${endOffset}`,
  decode: line => {
    const match = /^(-?\d{1,10}) (\d{1,18})$/.exec(line);
    if (match === null) return undefined;
    return { leaderEpoch: asLeaderEpoch(Number(match[1])), endOffset: asOffset(BigInt(match[2]!)) };
  },
};

/** {@link Expired.endOffset} of a log that may not be open yet. @throws {DiskError} */
export function storedExpiryEnd({ environment, epochs }: Omit<ExpiringLog, 'highWatermark'>): Offset {
  const mark = readMark(environment);
  return failed(mark) ? NONE : endOf(mark, epochs);
}

/** @throws {DiskError} */
function readMark({ directory, disk }: ExpiringLog['environment']): ExpiryMark | Failure | undefined {
  const marks = readCheckpoint(disk, `${directory}/${EXPIRY_FILE}`, FORMAT);
  return failed(marks) ? marks : marks?.[0];
}

function endOf(mark: ExpiryMark | undefined, epochs: LeaderEpochs): Offset {
  if (mark === undefined) return NONE;
  const later = epochs.entries.find(({ leaderEpoch }) => leaderEpoch > mark.leaderEpoch);
  return minOffset(mark.endOffset, later?.startOffset ?? mark.endOffset);
}

/** The expiry of tombstones and markers in one log. */
export class DeletionExpiry {
  readonly #log: ExpiringLog;
  #mark: ExpiryMark | undefined;
  /** Copies that lack committed records: at most one for each broker, a move, a backup and a repair. Times are monotonic. */
  #copies: Map<Copier, { readonly offset: Offset; readonly readMs: number }> | undefined;
  #count = 0;

  constructor(log: ExpiringLog) {
    this.#log = log;
  }

  /** @throws {DiskError} */
  load(): void {
    const { environment, epochs, highWatermark } = this.#log;
    const mark = readMark(environment);
    if (!failed(mark)) {
      this.#mark = mark;
      return;
    }
    environment.logger.warn('Followers that lag behind will copy the whole log again', {
      error: mark.message,
    });
    this.#mark = epochs.latest && { endOffset: highWatermark, leaderEpoch: epochs.latest.leaderEpoch };
  }

  /** See {@link Expired.count}. */
  get count(): number {
    return this.#count;
  }

  /** To be called when the log has lost expired tombstones or markers. */
  expired(): void {
    this.#count++;
  }

  /** To be called when this log takes the place of another. Its readers see that as an expiry. */
  takeOver(other: DeletionExpiry): void {
    this.#count = other.count + 1;
  }

  /** See {@link Expired.endOffset}. */
  get endOffset(): Offset {
    return endOf(this.#mark, this.#log.epochs);
  }

  /** The expiry for a copy that ends at `offset`; undefined if the copy has missed nothing. */
  above(offset: bigint): Expired | undefined {
    if (this.#mark === undefined || offset >= this.#mark.endOffset) return undefined;
    const { endOffset, count } = this;
    return offset < endOffset ? { endOffset, count } : undefined;
  }

  /** Raises the mark durably, before the log lacks what has expired. To be run exclusively. @throws {DiskError} */
  async raise(mark: ExpiryMark): Promise<undefined> {
    if (mark.endOffset <= this.endOffset) return;
    const { directory, disk } = this.#log.environment;
    await writeCheckpoint(disk, `${directory}/${EXPIRY_FILE}`, FORMAT, [mark]);
    this.#mark = mark;
  }

  /** Notes the position of a copy that reads the log. */
  noteCopy(copy: Copier, offset: Offset, nowMs: number): void {
    if (offset >= this.#log.highWatermark) {
      this.#copies?.delete(copy);
      return;
    }
    this.#copies ??= new Map();
    this.#copies.set(copy, { offset, readMs: nowMs });
  }

  /** Whether a copy is catching up below `end`. Nothing should expire then, or a slow copy would never finish. */
  isPostponed(end: Offset, nowMs: number): boolean {
    for (const { offset, readMs } of this.#copies?.values() ?? []) {
      if (nowMs - readMs <= COPY_TIMEOUT_MS && (offset < end || offset < this.endOffset)) return true;
    }
    return false;
  }
}

interface Copy {
  readonly logStartOffset: Offset;
  readonly endOffset: Offset;
  readonly expiry: DeletionExpiry;
}

/** Decides whether a copy may append the records that it reads from one source. */
export class CopyGuard {
  /** The source's count when the copy was last empty. */
  #count: number | undefined;

  /** @returns `inherit` if the copy must store the source's mark first, since it will lack the same records */
  check(copy: Copy, source: Expired): 'append' | 'inherit' | 'start over' {
    if (copy.endOffset >= source.endOffset) return 'append';
    if (copy.endOffset === copy.logStartOffset) this.#count = source.count;
    if (this.#count !== source.count) return 'start over';
    return copy.expiry.endOffset < source.endOffset ? 'inherit' : 'append';
  }
}
