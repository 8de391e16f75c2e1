import type { PartitionLog } from '../log/partition_log.ts';
import { type Failure, failed } from '../model/failure.ts';
import { offsetAfter } from '../model/ids.ts';
import { RecordBatch } from '../records/record_batch.ts';

/** The batch at the end of a log; undefined if that was deleted. */
export async function lastBatchOf(log: PartitionLog): Promise<RecordBatch | Failure | undefined> {
  const { endOffset, logStartOffset } = log;
  if (logStartOffset === endOffset) return undefined;
  const read = await log.read(offsetAfter(endOffset, -1), {
    upTo: endOffset,
    maxBytes: 1,
    minOneBatch: true,
  });
  if (failed(read)) return read;
  return read.sizeBytes === 0 ? undefined : new RecordBatch(Buffer.concat(read.chunks));
}
