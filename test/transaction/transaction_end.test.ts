import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ERROR_NAMES } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { asProducerEpoch, asProducerId, NO_PRODUCER_ID } from '../../src/model/ids.ts';
import { NEEDS_PRODUCER_ID } from '../../src/transaction/producer_start.ts';
import { NO_PARTITIONS, type Transaction, type TransactionState } from '../../src/transaction/transaction.ts';
import { beginEnd, completeEnd, decideEnd, nextIdentity } from '../../src/transaction/transaction_end.ts';

const ID = asProducerId(7n);
const EPOCH = 5;

const transaction = (state: TransactionState, fields: Partial<Transaction> = {}): Transaction => ({
  producerId: ID,
  producerEpoch: asProducerEpoch(EPOCH),
  previousProducerId: ID,
  nextProducerId: NO_PRODUCER_ID,
  timeoutMs: 60_000,
  state,
  partitions: NO_PARTITIONS,
  startedMs: 1,
  updatedMs: 1,
  protocol: 'v2',
  ...fields,
});

function decided(
  state: TransactionState,
  protocol: 'v1' | 'v2',
  { isCommit, epoch }: { readonly isCommit: boolean; readonly epoch: number },
): string {
  const request = { producerId: ID, producerEpoch: asProducerEpoch(epoch), isCommit };
  const decision = decideEnd(transaction(state), request, protocol);
  return failed(decision) ? ERROR_NAMES.get(decision.code)! : decision;
}

/** Kafka's answers to a commit and to an abort, by state. */
const V1: Readonly<Record<TransactionState, readonly [commit: string, abort: string]>> = {
  Empty: ['INVALID_TXN_STATE', 'INVALID_TXN_STATE'],
  Ongoing: ['end', 'end'],
  PrepareCommit: ['CONCURRENT_TRANSACTIONS', 'INVALID_TXN_STATE'],
  PrepareAbort: ['INVALID_TXN_STATE', 'CONCURRENT_TRANSACTIONS'],
  CompleteCommit: ['ended', 'INVALID_TXN_STATE'],
  CompleteAbort: ['INVALID_TXN_STATE', 'ended'],
};

/** Kafka's answers to requests with the present epoch, and to retries, which have the epoch before. */
const V2: Readonly<
  Record<TransactionState, readonly [commit: string, abort: string, commitAgain: string, abortAgain: string]>
> = {
  Empty: ['INVALID_TXN_STATE', 'end', 'PRODUCER_FENCED', 'PRODUCER_FENCED'],
  Ongoing: ['end', 'end', 'PRODUCER_FENCED', 'PRODUCER_FENCED'],
  PrepareCommit: [
    'CONCURRENT_TRANSACTIONS',
    'CONCURRENT_TRANSACTIONS',
    'CONCURRENT_TRANSACTIONS',
    'INVALID_TXN_STATE',
  ],
  PrepareAbort: [
    'CONCURRENT_TRANSACTIONS',
    'CONCURRENT_TRANSACTIONS',
    'INVALID_TXN_STATE',
    'CONCURRENT_TRANSACTIONS',
  ],
  CompleteCommit: ['INVALID_TXN_STATE', 'end', 'ended', 'INVALID_TXN_STATE'],
  CompleteAbort: ['INVALID_TXN_STATE', 'end', 'INVALID_TXN_STATE', 'ended'],
};

describe('EndTxn gets the same answers as in Kafka', () => {
  for (const [state, [commit, abort]] of Object.entries(V1)) {
    test(`protocol v1, ${state}`, () => {
      const answer = (isCommit: boolean, epoch = EPOCH) =>
        decided(state as TransactionState, 'v1', { isCommit, epoch });
      assert.deepEqual([answer(true), answer(false)], [commit, abort]);
      assert.deepEqual(
        [answer(true, EPOCH - 1), answer(true, EPOCH + 1)],
        ['PRODUCER_FENCED', 'PRODUCER_FENCED'],
      );
    });
  }
  for (const [state, answers] of Object.entries(V2)) {
    test(`protocol v2, ${state}`, () => {
      const answer = (isCommit: boolean, epoch = EPOCH) =>
        decided(state as TransactionState, 'v2', { isCommit, epoch });
      assert.deepEqual(
        [answer(true), answer(false), answer(true, EPOCH - 1), answer(false, EPOCH - 1)],
        answers,
      );
      assert.deepEqual(
        [answer(false, EPOCH - 2), answer(false, EPOCH + 1)],
        ['PRODUCER_FENCED', 'PRODUCER_FENCED'],
      );
    });
  }
});

describe('the producer epoch at the end of a transaction', () => {
  const end = (epoch: number, options: { protocol: 'v1' | 'v2'; isFence?: boolean; freshId?: bigint }) =>
    beginEnd(transaction('Ongoing', { producerEpoch: asProducerEpoch(epoch) }), {
      isCommit: false,
      isFence: options.isFence ?? false,
      protocol: options.protocol,
      nowMs: 2,
      freshId: options.freshId === undefined ? undefined : asProducerId(options.freshId),
    }) as Transaction;

  test('rises in v2, and in v1 only to fence the producer', () => {
    assert.equal(end(5, { protocol: 'v1' }).producerEpoch, 5);
    assert.equal(end(5, { protocol: 'v1', isFence: true }).producerEpoch, 6);
    assert.equal(end(5, { protocol: 'v2' }).producerEpoch, 6);
    assert.equal(end(5, { protocol: 'v2', isFence: true }).producerEpoch, 6);
  });

  test('is 0 with a new producer id after the last epoch', () => {
    assert.equal(end(32_766, { protocol: 'v2' }) as unknown, NEEDS_PRODUCER_ID);
    const ending = end(32_766, { protocol: 'v2', freshId: 8n });
    assert.deepEqual([ending.producerId, ending.producerEpoch, ending.nextProducerId], [7n, 32_767, 8n]);
    assert.deepEqual(nextIdentity(ending), { producerId: 8n, producerEpoch: 0 });
    const complete = completeEnd(ending, 3);
    assert.deepEqual([complete.producerId, complete.producerEpoch, complete.previousProducerId], [8n, 0, 7n]);
    // The client missed the response and repeats its request.
    const request = { producerId: ID, producerEpoch: asProducerEpoch(32_766), isCommit: false };
    assert.equal(decideEnd(complete, request, 'v2'), 'ended');
  });
});
