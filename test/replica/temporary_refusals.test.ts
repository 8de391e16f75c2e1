import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Appended } from '../../src/log/log_types.ts';
import { type ErrorCode, Errors } from '../../src/model/error_codes.ts';
import { Failure, failed } from '../../src/model/failure.ts';
import type { BatchThread } from '../../src/records/batch_thread.ts';
import type { RecordBatch } from '../../src/records/record_batch.ts';
import { ProduceQueue } from '../../src/replica/produce_queue.ts';

const { NONE, NOT_ENOUGH_REPLICAS: RETRY, NOT_LEADER_OR_FOLLOWER: ISOLATED } = Errors;
const GAP = Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;

/** The codes that producers get when the log gives these results. */
function answers(results: readonly ErrorCode[], producerIds: readonly bigint[] = []): ErrorCode[] {
  const outcomes = results.map(code => (code === NONE ? ({} as Appended) : new Failure(code, 'refused')));
  const queue = new ProduceQueue(() => outcomes.shift()!, {} as BatchThread);
  return results.map((_, index) => {
    const answer = queue.append({ producerId: producerIds[index] ?? 1n } as RecordBatch, {
      requiredAcks: -1,
    });
    return failed(answer) ? answer.code : NONE;
  });
}

test('the batches in flight behind a refused one get a retriable error, and no others', () => {
  assert.deepEqual(answers([ISOLATED, GAP, GAP, GAP, GAP, GAP]), [ISOLATED, RETRY, RETRY, RETRY, RETRY, GAP]);
  assert.equal(answers([ISOLATED, NONE, GAP]).at(-1), GAP);
  assert.equal(answers([ISOLATED, GAP], [1n, 2n]).at(-1), GAP);
  assert.equal(answers([Errors.MESSAGE_TOO_LARGE, GAP]).at(-1), GAP);
});
