import { type Failure, failed } from '../../model/failure.ts';
import type { DiskFile } from '../../model/ports.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { batchAt, validBatchSizeAt } from '../../records/split_batches.ts';

/** How much to read at once. A larger batch is read as a whole. */
const CHUNK_BYTES = 1024 * 1024;

interface ReadBatch {
  /** The byte in the file at which the batch starts. */
  readonly position: number;
  readonly batch: RecordBatch;
}

/** An incomplete or damaged batch, after which the rest of the file cannot be read. */
interface BrokenEnd {
  readonly position: number;
  readonly failure: Failure | undefined;
}

/**
 * Reads the batches of a file one after the other, with only a part of the file in memory. If the file does not end
 * with a complete batch, the last item describes the damage. Closes the file.
 */
export function* readBatches(file: DiskFile): Generator<ReadBatch | BrokenEnd> {
  try {
    const size = file.sizeBytes;
    let position = 0;
    let wantedBytes = CHUNK_BYTES;
    while (position < size) {
      const buffer = Buffer.alloc(Math.min(wantedBytes, size - position));
      file.readNow(position, buffer.length).copy(buffer);
      let at = 0;
      for (;;) {
        const batch = batchAt(buffer, at);
        if (failed(batch)) {
          yield { position: position + at, failure: batch };
          return;
        }
        if (batch === undefined) break;
        yield { position: position + at, batch };
        at += batch.sizeBytes;
      }
      const isAtEnd = position + buffer.length >= size;
      if (isAtEnd && at < buffer.length) {
        yield { position: position + at, failure: undefined };
        return;
      }
      position += at;
      wantedBytes = at > 0 ? CHUNK_BYTES : nextSize(buffer, wantedBytes);
    }
  } finally {
    file.close();
  }
}

/** Returns how much to read if the next batch is not complete in the buffer. */
function nextSize(buffer: Buffer, readBytes: number): number {
  const size = validBatchSizeAt(buffer, 0);
  if (typeof size === 'number') return size;
  return buffer.length >= 12 ? 12 + buffer.readInt32BE(8) : readBytes * 2;
}
