import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { NO_PRODUCER_EPOCH, type ProducerEpoch } from '../../model/ids.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { lastSequenceOf, type ProducerEntry, type RememberedBatch } from './producer_entry.ts';
import type { TransactionProtocol } from './transaction_guards.ts';

/* Checks a new batch against the state of its producer. */

const MAX_SEQUENCE = 0x7fffffff;
/** The largest epoch. A marker can't have a higher one than the transaction that it ends. */
const MAX_EPOCH = 0x7fff;

/**
 * The relation of a batch to what a log knows of its producer.
 * - `continues`: it is the next batch, a duplicate, or one of an old epoch. The log's answer is final.
 * - `gap`: the log would refuse its sequence number.
 * - `unknown`: the log does not know the producer, and would take any sequence number.
 */
export type SequenceFit = 'continues' | 'gap' | 'unknown';

export function findDuplicate(entry: ProducerEntry, batch: RecordBatch): RememberedBatch | undefined {
  if (entry.epoch !== batch.producerEpoch) return undefined;
  const { lastSequence, lastOffsetDelta } = batch;
  return entry.batches.find(
    each => each.lastSequence === lastSequence && each.offsetDelta === lastOffsetDelta,
  );
}

export function checkEpoch(entry: ProducerEntry, epoch: ProducerEpoch): Failure | undefined {
  if (epoch >= entry.epoch) return undefined;
  return new Failure(
    Errors.INVALID_PRODUCER_EPOCH,
    `Producer ${entry.producerId} sent the epoch ${epoch}, but epoch ${entry.epoch} is in use by now`,
  );
}

/** In v2, a marker with the epoch of the open transaction belongs to the previous transaction, and comes too late. */
export function checkMarkerEpoch(
  { epoch, producerId, transactionFirstOffset }: ProducerEntry,
  { producerEpoch }: RecordBatch,
  protocol: TransactionProtocol,
): Failure | undefined {
  const isLate =
    producerEpoch === epoch && transactionFirstOffset !== undefined && producerEpoch !== MAX_EPOCH;
  if (protocol === 'v1' || !isLate) return undefined;
  return new Failure(
    Errors.INVALID_PRODUCER_EPOCH,
    `The marker for producer ${producerId} has epoch ${producerEpoch}, which is that of the open transaction: it belongs to the previous one`,
  );
}

/**
 * A new epoch starts with the sequence number 0. Within an epoch the numbers are consecutive, and start over after the
 * largest. A producer of which no batch is known may continue with any number, since its batches may be deleted.
 */
export function checkSequence(entry: ProducerEntry, batch: RecordBatch): Failure | undefined {
  const { producerId, producerEpoch, baseSequence } = batch;
  const outOfOrder = (why: string) =>
    new Failure(
      Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
      `Producer ${producerId} sent a batch with the sequence number ${baseSequence} ${why}`,
    );
  if (producerEpoch !== entry.epoch) {
    if (baseSequence === 0 || entry.epoch === NO_PRODUCER_EPOCH) return undefined;
    return outOfOrder(
      `in the new epoch ${producerEpoch} (the last one was ${entry.epoch}), which must start with 0`,
    );
  }
  const last = lastSequenceOf(entry);
  if (baseSequence === (last === MAX_SEQUENCE ? 0 : last + 1)) return undefined;
  return outOfOrder(`after ${last}: batches between them are missing`);
}
