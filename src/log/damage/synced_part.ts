import { asLeaderEpoch, type LeaderEpoch, maxOffset, minOffset, type Offset } from '../../model/ids.ts';
import { BATCH_OVERHEAD_BYTES } from '../../records/record_batch.ts';
import { type Hole, MAX_REFRAMED_BYTES, reframed } from '../files/holes.ts';
import type { EpochEntry } from '../leader_epochs.ts';
import { mayEndInGap, syncedEndOf } from '../recovery/assess_log.ts';
import type { LogEvidence } from '../recovery/log_evidence.ts';
import { baseOffsetAt, batchSizeAt, isPlausibleHeaderAt } from '../segments/batch_headers.ts';
import type { Segment } from '../segments/segment.ts';
import { findHoles } from './find_holes.ts';
import { type SyncedPoint, syncedEpochAt } from './synced_mark.ts';

/** The part of a log that is known to have been on the disk, while the log is loaded. No crash can have torn it. */
export class SyncedPart {
  readonly endOffset: Offset;
  readonly #evidence: LogEvidence;
  /** The stored recovery point, with the stored leader epochs. */
  readonly #checkpoint: SyncedPoint;

  constructor(evidence: LogEvidence, epochs: readonly EpochEntry[]) {
    this.#evidence = evidence;
    this.#checkpoint = { offset: evidence.stored.recoveryPoint, epochs };
    this.endOffset = syncedEndOf(evidence);
  }

  /** Recovery point and high watermark follow the log start, and that may lie in a gap of an imported log. */
  get #mayEndInGap(): boolean {
    const { mark, stored } = this.#evidence;
    if (mayEndInGap(this.#evidence)) return true;
    return (
      this.endOffset <= stored.logStartOffset && this.endOffset > maxOffset(mark.offset, stored.syncedEnd)
    );
  }

  epochAt(offset: Offset): LeaderEpoch | undefined {
    const {
      mark,
      stored: { logStartOffset },
    } = this.#evidence;
    // The recovery point follows the log start without new stored epochs, so those may be outdated below the start.
    const stored = offset < logStartOffset ? undefined : syncedEpochAt(this.#checkpoint, offset);
    return stored ?? syncedEpochAt(mark, offset);
  }

  /** The leader epochs that start inside a hole. */
  epochsIn({ offset, endOffset }: Hole): EpochEntry[] {
    return [...this.#checkpoint.epochs, ...this.#evidence.mark.epochs].filter(
      ({ leaderEpoch, startOffset }) =>
        startOffset > offset && startOffset < endOffset && this.epochAt(startOffset) === leaderEpoch,
    );
  }

  /** Adds a hole without bytes to a closed segment whose file ends too early, at `offset`. */
  addMissingEnd({ file, sizeBytes, endOffset }: Segment, offset: Offset, problem: string): void {
    const leaderEpoch = this.epochAt(offset) ?? asLeaderEpoch(0);
    file.holes = [
      ...file.holes,
      { position: sizeBytes, endPosition: sizeBytes, offset, endOffset, leaderEpoch, problem },
    ];
  }

  /**
   * Finds the holes of a segment, unless that was done before.
   * @returns whether there are new ones
   * @throws {DiskError}
   */
  async inspect(segment: Segment, { isLast }: { readonly isLast: boolean }): Promise<boolean> {
    if (segment.isInspected) return false;
    const { file, sizeBytes, baseOffset, endOffset } = segment;
    const holes = await findHoles({
      read: (position, length) => file.readStored(position, length),
      sizeBytes,
      baseOffset,
      writtenOffset: minOffset(this.endOffset, endOffset),
      limitOffset: endOffset,
      gaps: this.#mayEndInGap ? 'usual' : 'unusual',
      epochAt: offset => this.epochAt(offset),
    });
    const last = holes.at(-1);
    if (isLast && last?.endPosition === sizeBytes && (await endsInBatch(segment, last))) holes.pop();
    file.holes = holes;
    segment.isInspected = true;
    return holes.length > 0;
  }
}

/** Whether the file ends in the middle of a batch. Then there is no room for a repair, and the log ends before it. */
async function endsInBatch({ file }: Segment, hole: Hole): Promise<boolean> {
  const sizeBytes = hole.endPosition - hole.position;
  if (sizeBytes < BATCH_OVERHEAD_BYTES) return true;
  const bytes = await file.readStored(hole.position, Math.min(sizeBytes, MAX_REFRAMED_BYTES));
  const isHeader = isPlausibleHeaderAt(bytes, 0) && baseOffsetAt(bytes, 0) === hole.offset;
  return isHeader && batchSizeAt(bytes, 0) > sizeBytes && reframed(bytes, hole) === undefined;
}
