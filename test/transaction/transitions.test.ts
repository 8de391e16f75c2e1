import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { failed } from '../../src/model/failure.ts';
import {
  asOffset,
  asProducerEpoch,
  asProducerId,
  NO_PRODUCER_EPOCH,
  NO_PRODUCER_ID,
} from '../../src/model/ids.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { NEEDS_PRODUCER_ID } from '../../src/transaction/producer_start.ts';
import {
  isEnding,
  LAST_CLIENT_EPOCH,
  NO_PARTITIONS,
  TRANSACTION_STATES,
  type Transaction,
} from '../../src/transaction/transaction.ts';
import { transactionRecord } from '../../src/transaction/transaction_records.ts';
import { TransactionShard } from '../../src/transaction/transaction_shard.ts';
import { assertTransition } from '../../src/transaction/transitions.ts';

const ID = 'payments';
const ORIGIN = {
  writtenMs: 0,
  offset: asOffset(0n),
  producerId: NO_PRODUCER_ID,
  producerEpoch: NO_PRODUCER_EPOCH,
};
const OPEN: Transaction = {
  producerId: asProducerId(7n),
  producerEpoch: asProducerEpoch(3),
  previousProducerId: NO_PRODUCER_ID,
  nextProducerId: NO_PRODUCER_ID,
  timeoutMs: 1000,
  state: 'Ongoing',
  partitions: new Map([['events', new Set([0])]]),
  startedMs: 0,
  updatedMs: 0,
  protocol: 'v1',
};

test('a transition that would tear a transaction or unfence a producer is a broken invariant', () => {
  const cases: [Transaction | undefined, Partial<Transaction>, RegExp][] = [
    [undefined, {}, /starts in state Ongoing/],
    [OPEN, { state: 'Empty' }, /from Ongoing to Empty/],
    [{ ...OPEN, state: 'PrepareCommit' }, { state: 'CompleteAbort' }, /from PrepareCommit to CompleteAbort/],
    [OPEN, { state: 'PrepareCommit', partitions: NO_PARTITIONS }, /loses partitions/],
    [OPEN, { producerId: asProducerId(8n) }, /changes its producer id/],
    [OPEN, { producerEpoch: asProducerEpoch(2) }, /lowers its producer epoch/],
  ];
  for (const [present, change, message] of cases) {
    assert.throws(() => assertTransition(ID, present, { ...OPEN, ...change }), message);
  }
});

function newShard(feature: number): TransactionShard {
  const clock = new SimulatedClock(new SimulatedTime());
  const ignore = () => {};
  return new TransactionShard({
    clock,
    logger: new SimulatedLogger(clock),
    timers: { schedule: ignore, cancel: ignore, isScheduled: () => false },
    settings: () => assert.fail('no timer runs'),
    feature: () => feature,
    ending: ignore,
    settled: ignore,
    dismissed: ignore,
    timedOut: ignore,
  });
}

const request = fc.record({
  kind: fc.constantFrom('start', 'resume', 'add', 'commit', 'abort', 'timeout', 'complete'),
  protocol: fc.constantFrom('v1', 'v2'),
  epochShift: fc.constantFrom(0, 0, 0, -1, 1, LAST_CLIENT_EPOCH),
  id: fc.constantFrom('producerId', 'producerId', 'previousProducerId', 'nextProducerId'),
  partition: fc.nat(2),
});

test('no sequence of requests reaches an assertion, also when epochs run out', () => {
  const seen = new Set<string>();
  const requests = fc.array(request, { minLength: 40, maxLength: 60 });
  const epochs = fc.constantFrom(0, LAST_CLIENT_EPOCH - 2, LAST_CLIENT_EPOCH);
  const property = fc.property(fc.nat(2), epochs, requests, (feature, epoch, steps) => {
    const shard = newShard(feature);
    shard.replay(transactionRecord(ID, { ...OPEN, producerEpoch: asProducerEpoch(epoch) }, feature), ORIGIN);
    for (const [index, { kind, protocol, epochShift, id, partition }] of steps.entries()) {
      const present = shard.transactions.get(ID)!;
      seen.add(present.state);
      const known = {
        producerId: present[id],
        producerEpoch: asProducerEpoch(present.producerEpoch + epochShift),
      };
      const freshId = asProducerId(BigInt(100 + index));
      const result = {
        start: () => shard.start(ID, { known: undefined, nowMs: 0, timeoutMs: 1000 }, freshId),
        resume: () => shard.start(ID, { known, nowMs: 0, timeoutMs: 1000 }, freshId),
        add: () => shard.add(ID, known, new Map([['events', new Set([partition])]]), protocol),
        commit: () => shard.end(ID, { isCommit: true, ...known }, protocol, freshId),
        abort: () => shard.end(ID, { isCommit: false, ...known }, protocol, freshId),
        timeout: () => shard.fence(ID, freshId),
        complete: () => (isEnding(present) ? shard.complete(ID, present) : undefined),
      }[kind]();
      if (result === undefined || result === NEEDS_PRODUCER_ID || failed(result)) continue;
      for (const record of result.records) shard.replay(record, ORIGIN);
    }
  });
  fc.assert(property, { seed: 1, numRuns: 300 });
  assert.deepEqual(seen, new Set(TRANSACTION_STATES));
});
