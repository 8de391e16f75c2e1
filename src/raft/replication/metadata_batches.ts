import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import type { RecordBatch } from '../../records/record_batch.ts';

/**
 * The batches in what was read from this node's metadata log.
 * @returns CORRUPT_MESSAGE when the log is damaged: the node must stop and use none of it
 */
export function metadataBatches(chunks: readonly Buffer[]): readonly RecordBatch[] | Failure {
  const batches = intactBatches(chunks);
  return failed(batches) ? damagedMetadata(batches.message) : batches;
}

/** The reason to stop for a node that finds damage while it runs. */
export function damagedMetadata(problem: string): Failure {
  return new Failure(
    Errors.CORRUPT_MESSAGE,
    `The metadata log is damaged. ${problem}. Start the node again: it repairs the log from its snapshot or from another controller`,
  );
}
