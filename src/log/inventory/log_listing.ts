import type { ListedLog, ListedSegment } from '../../messages/storage/inventory.ts';
import type { Offset, Uuid } from '../../model/ids.ts';
import { asOffset, maxOffset, minOffset } from '../../model/ids.ts';
import type { LeaderEpochs } from '../leader_epochs.ts';
import type { LogOwner } from '../log_types.ts';
import type { Segment } from '../segments/segment.ts';
import type { SegmentList } from '../segments/segment_list.ts';

/** The parts of a log that {@link LogListing} describes. */
interface ListedParts {
  readonly name: string;
  readonly options: { readonly topicId?: Uuid; readonly owner: LogOwner };
  readonly segments: SegmentList;
  readonly epochs: LeaderEpochs;
  readonly durability: { readonly syncedOffset: Offset };
  readonly persistence: { readonly recoveryPoint: Offset };
  readonly damage: { readonly losses: readonly { readonly endOffset: Offset }[] };
  readonly logStartOffset: Offset;
  readonly localLogStartOffset: Offset;
  readonly endOffset: Offset;
}

export const MAY_HAVE_GROWN = -1n;
export const UNCONFIRMED_TIMESTAMP = -2n;

const NO_SEGMENTS: readonly Segment[] = [];

/** The entry of an open log in the inventory of its directory. It names only what no crash can take away. */
export class LogListing {
  readonly #log: ListedParts;
  /** Segments that are about to be replaced or deleted. */
  #withdrawn = NO_SEGMENTS;
  /** Set while the log is truncated to this offset. */
  #limit: Offset | undefined;
  /** The end of the log after its last truncation. */
  #truncatedEnd: Offset | undefined;
  /** Whether the next sync may add to the entry. */
  #awaitsSync = true;
  /**
   * Compaction has removed records in favour of others below this offset. Unlike the cleaner's checkpoint, it is stored
   * before the first of them goes, so it also tells of a compaction that was interrupted.
   */
  #displacingEnd = asOffset(0n);

  constructor(log: ListedParts) {
    this.#log = log;
  }

  get displacingEnd(): Offset {
    return this.#displacingEnd;
  }

  /** The next entry has it. */
  raiseDisplacingEnd(offset: Offset): void {
    this.#displacingEnd = maxOffset(this.#displacingEnd, minOffset(offset, this.#log.endOffset));
  }

  /** Undefined if the log never had a record. */
  entry(): ListedLog | undefined {
    const { durability, endOffset, epochs, name, options, persistence, segments } = this.#log;
    const { topicId } = options;
    const limited = (offset: Offset) => minOffset(offset, this.#limit ?? offset);
    const startOffset = limited(this.#log.logStartOffset);
    const localStartOffset = limited(this.#log.localLogStartOffset);
    const recoveryPoint = limited(persistence.recoveryPoint);
    const syncedOffset = limited(durability.syncedOffset);
    const isTruncated = this.#limit !== undefined || syncedOffset <= (this.#truncatedEnd ?? -1n);
    this.#awaitsSync = true;
    const lostEnds = this.#log.damage.losses.map(loss => loss.endOffset).filter(end => end > endOffset);
    const lostEnd = lostEnds.reduce(maxOffset, asOffset(0n));
    if (topicId === undefined || (endOffset === 0n && lostEnd === 0n)) return undefined;
    const listed: ListedSegment[] = [];
    const withdrawn = new Set(this.#withdrawn);
    for (const segment of segments.all) {
      if (segment.endOffset <= startOffset || withdrawn.has(segment)) continue;
      const isActive = segment === segments.active;
      const isClosed = !isActive && !segment.isGrowing && segment.endOffset <= syncedOffset;
      const hasSyncedRecords =
        segment.syncedBytes > 0 && syncedOffset > maxOffset(segment.baseOffset, startOffset);
      if (isClosed) listed.push(listedSegment(segment, segment.endOffset));
      else if (hasSyncedRecords && this.#limit === undefined) {
        listed.push(listedSegment(segment, MAY_HAVE_GROWN));
        this.#awaitsSync = !isActive || isTruncated;
      }
      if (!isClosed) break;
    }
    const knownEnd = maxOffset(recoveryPoint, localStartOffset);
    return {
      name,
      topicId,
      startOffset,
      localStartOffset,
      recoveryPoint,
      isTruncated,
      epochs: epochs.entries.filter(entry => entry.startOffset < knownEnd),
      segments: listed,
      lostEnd,
      displacingEnd: this.#displacingEnd,
    };
  }

  /** To be called after each fsync of the log. */
  synced(): void {
    if (this.#awaitsSync) this.changed();
    this.#log.options.owner.synced?.();
  }

  /** To be called when the journal has made records of the log durable. */
  journaled(): void {
    this.#log.options.owner.synced?.();
  }

  /** To be called when the log has more to list. */
  changed(): void {
    this.#log.options.owner.listingChanged?.();
  }

  /** Runs a task that deletes or replaces segments, once the inventory no longer names them. @throws {DiskError} */
  async without<T>(segments: readonly Segment[], task: () => Promise<T>): Promise<T> {
    this.#withdrawn = segments;
    await this.#log.options.owner.storeListing?.();
    // After a disk error the segments stay withdrawn: their files may be gone.
    const result = await task();
    this.#withdrawn = NO_SEGMENTS;
    this.changed();
    return result;
  }

  /** To be awaited before the log is truncated to `offset`. @throws {DiskError} */
  async limitTo(offset: Offset): Promise<void> {
    this.#limit = offset;
    await this.#log.options.owner.storeListing?.();
  }

  /** To be called when a truncation is on the disk. */
  truncated(): void {
    this.#limit = undefined;
    this.#truncatedEnd = this.#log.endOffset;
    this.#displacingEnd = minOffset(this.#displacingEnd, this.#truncatedEnd);
    this.changed();
  }
}

function listedSegment(segment: Segment, endOffset: bigint): ListedSegment {
  const { abortDigest, baseOffset, confirmedTimestamp, firstChecksum, sizeBytes, syncedBytes } = segment;
  const isWhole = endOffset !== MAY_HAVE_GROWN || syncedBytes === sizeBytes;
  return {
    baseOffset,
    endOffset,
    sizeBytes: BigInt(isWhole ? sizeBytes : syncedBytes),
    latestTimestamp: (isWhole ? confirmedTimestamp : undefined) ?? UNCONFIRMED_TIMESTAMP,
    abortCount: abortDigest.count,
    abortChecksums: [...abortDigest.checksums],
    firstChecksum: BigInt(firstChecksum ?? -1),
  };
}
