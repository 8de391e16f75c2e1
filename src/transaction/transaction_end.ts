import type { TransactionProtocol } from '../log/producers/transaction_guards.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { asProducerEpoch, NO_PRODUCER_ID, type ProducerId } from '../model/ids.ts';
import { fenced, NEEDS_PRODUCER_ID, type ProducerIdAndEpoch } from './producer_start.ts';
import { isEnding, isExhausted, LAST_CLIENT_EPOCH, NO_PARTITIONS, type Transaction } from './transaction.ts';

export interface EndRequest extends ProducerIdAndEpoch {
  readonly isCommit: boolean;
}

type EndDecision =
  /** The open transaction ends. */
  | 'end'
  /** The request is a retry: the transaction has already ended as requested. */
  | 'ended'
  | Failure;

/**
 * Decides on an EndTxn request. In protocol v1 the epoch stays the same from one transaction to the next, so a late
 * request can end the wrong one; in v2 each transaction has its own epoch.
 */
export function decideEnd(
  present: Transaction,
  request: EndRequest,
  protocol: TransactionProtocol,
): EndDecision {
  return protocol === 'v1' ? decideEndV1(present, request) : decideEndV2(present, request);
}

function decideEndV1(present: Transaction, request: EndRequest): EndDecision {
  if (present.producerId !== request.producerId) return wrongProducer(present, request);
  if (present.producerEpoch !== request.producerEpoch) return fenced(request, present);
  switch (present.state) {
    case 'Ongoing':
      return 'end';
    case 'Empty':
      return wrongState(present, request);
    case 'CompleteCommit':
    case 'CompleteAbort':
      return endsAsAsked(present, request) ? 'ended' : wrongState(present, request);
    case 'PrepareCommit':
    case 'PrepareAbort':
      return endsAsAsked(present, request) ? stillEnding(present) : wrongState(present, request);
  }
}

function decideEndV2(present: Transaction, request: EndRequest): EndDecision {
  if (isEndingBefore(present, request)) return stillEnding(present);
  const { producerEpoch, producerId, state } = present;
  // After the last epoch of a producer id the transactional id gets a new one, with epoch 0.
  const isRetryOfLast =
    present.previousProducerId === request.producerId &&
    request.producerEpoch === LAST_CLIENT_EPOCH &&
    producerEpoch === 0;
  const isRetry =
    isRetryOfLast || (producerId === request.producerId && producerEpoch === request.producerEpoch + 1);
  if (producerId !== request.producerId && !isRetryOfLast) return wrongProducer(present, request);
  const isCurrent = producerId === request.producerId && producerEpoch === request.producerEpoch;
  switch (state) {
    case 'Ongoing':
      return isCurrent ? 'end' : fenced(request, present);
    case 'Empty':
      if (!isCurrent) return fenced(request, present);
      return request.isCommit ? wrongState(present, request) : 'end';
    case 'CompleteCommit':
    case 'CompleteAbort':
      if (isRetry) return endsAsAsked(present, request) ? 'ended' : wrongState(present, request);
      if (!isCurrent) return fenced(request, present);
      // No transaction is open. Kafka refuses a commit, and raises the epoch for an abort.
      return request.isCommit ? wrongState(present, request) : 'end';
    case 'PrepareCommit':
    case 'PrepareAbort':
      if (!isRetry) return fenced(request, present);
      return endsAsAsked(present, request) ? stillEnding(present) : wrongState(present, request);
  }
}

const endsAsAsked = ({ state }: Transaction, { isCommit }: EndRequest): boolean =>
  isCommit === (state === 'PrepareCommit' || state === 'CompleteCommit');

interface EndOptions {
  readonly isCommit: boolean;
  readonly protocol: TransactionProtocol;
  readonly nowMs: number;
  /** Whether the coordinator aborts the transaction by itself, which fences the producer. */
  readonly isFence: boolean;
  readonly freshId: ProducerId | undefined;
}

/** @returns the Prepare state of the transaction; the markers have its epoch */
export function beginEnd(
  present: Transaction,
  { freshId, isCommit, isFence, nowMs, protocol }: EndOptions,
): Transaction | typeof NEEDS_PRODUCER_ID {
  const raisesEpoch = protocol === 'v2' || isFence;
  // A client of v1 gets a new producer id when it initializes its producer again.
  const needsId = protocol === 'v2' && isExhausted(present.producerEpoch);
  if (needsId && freshId === undefined) return NEEDS_PRODUCER_ID;
  return {
    ...present,
    previousProducerId: present.producerId,
    nextProducerId: needsId ? freshId! : NO_PRODUCER_ID,
    producerEpoch: raisesEpoch ? nextEpoch(present) : present.producerEpoch,
    state: isCommit ? 'PrepareCommit' : 'PrepareAbort',
    startedMs: present.state === 'Ongoing' ? present.startedMs : nowMs,
    updatedMs: nowMs,
    protocol,
  };
}

const MAX_EPOCH = 0x7fff;

const nextEpoch = ({ producerEpoch }: Transaction) => asProducerEpoch(Math.min(producerEpoch + 1, MAX_EPOCH));

/** @returns the Complete state of the transaction */
export function completeEnd(present: Transaction, nowMs: number): Transaction {
  return {
    ...present,
    ...nextIdentity(present),
    previousProducerId: present.producerId,
    nextProducerId: NO_PRODUCER_ID,
    state: present.state === 'PrepareCommit' ? 'CompleteCommit' : 'CompleteAbort',
    partitions: NO_PARTITIONS,
    updatedMs: nowMs,
  };
}

/** The id and epoch that a producer of v2 uses for its next transaction. */
export function nextIdentity({ nextProducerId, producerEpoch, producerId }: Transaction): ProducerIdAndEpoch {
  return nextProducerId === NO_PRODUCER_ID
    ? { producerId, producerEpoch }
    : { producerId: nextProducerId, producerEpoch: asProducerEpoch(0) };
}

/** Whether the producer has gone on to its next transaction while the last one still lacks markers. */
export function isEndingBefore(present: Transaction, producer: ProducerIdAndEpoch): boolean {
  if (!isEnding(present)) return false;
  const { producerEpoch, producerId } = nextIdentity(present);
  return producer.producerId === producerId && producer.producerEpoch === producerEpoch;
}

export function wrongProducer(present: Transaction, { producerId }: ProducerIdAndEpoch): Failure {
  return new Failure(
    Errors.INVALID_PRODUCER_ID_MAPPING,
    `The transactional id belongs to producer id ${present.producerId}, not to ${producerId}`,
  );
}

export function stillEnding({ state }: Transaction): Failure {
  return new Failure(
    Errors.CONCURRENT_TRANSACTIONS,
    `The last transaction is still being ${state === 'PrepareCommit' ? 'committed' : 'aborted'}: try again`,
  );
}

function wrongState({ state }: Transaction, { isCommit }: EndRequest): Failure {
  return new Failure(
    Errors.INVALID_TXN_STATE,
    `Cannot ${isCommit ? 'commit' : 'abort'} a transaction in state ${state}`,
  );
}
