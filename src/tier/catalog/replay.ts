import { type Failure, failed } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import { readRecords } from '../../records/read_records.ts';
import { unavailable } from '../tier_parts.ts';
import { RemoteSegments } from './remote_segments.ts';

/** The size of one read: about 2,000 records, which are applied in one turn of the event loop. */
export const REPLAY_BYTES = 256 * 1024;

/** The state that a partition of the catalog gives a reader who begins at some offset. */
export class Replay {
  readonly segments = new RemoteSegments();
  /** The records from the reader's first offset to below this one are applied. */
  position: Offset;

  constructor(startOffset: Offset) {
    this.position = startOffset;
  }

  /**
   * Applies the bytes of a read at {@link position}.
   * @returns the number of records that describe no segment
   */
  apply(chunks: readonly Buffer[]): number | Failure {
    const batches = intactBatches(chunks);
    if (failed(batches)) return batches;
    if (batches.length === 0) return unavailable(`it has no batch at offset ${this.position}`);
    let invalid = 0;
    for (const batch of batches) {
      const records = batch.isControl ? [] : readRecords(batch, MAX_RECORD_BYTES);
      if (failed(records)) return records;
      for (const { value } of records) if (value !== null && !this.segments.apply(value)) invalid++;
      this.position = batch.nextOffset;
    }
    return invalid;
  }
}
