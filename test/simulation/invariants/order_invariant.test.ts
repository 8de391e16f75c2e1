import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Errors } from '../../../src/model/error_codes.ts';
import { SentBatches } from '../../../src/simulation/invariants/order_invariant.ts';

const ANSWERS = {
  written: { errorCode: Errors.NONE, baseOffset: 5n },
  refused: { errorCode: Errors.NOT_LEADER_OR_FOLLOWER, baseOffset: -1n },
  uncommitted: { errorCode: Errors.NOT_LEADER_OR_FOLLOWER, baseOffset: 4n },
  invalid: { errorCode: Errors.INVALID_RECORD, baseOffset: -1n },
  lost: undefined,
};

/** Whether the invariant fails for events such as `0 sent, 0 refused`. */
function fails(events: string): boolean {
  let hasFailed = false;
  const batches = new SentBatches(() => {
    hasFailed = true;
  });
  for (const event of events.split(', ')) {
    const [sequence, what] = event.split(' ');
    if (what === 'sent') batches.sent(Number(sequence));
    else batches.answered(Number(sequence), ANSWERS[what as keyof typeof ANSWERS]);
  }
  return hasFailed;
}

test('a batch that is acknowledged behind a refused one fails the run, whichever answer comes first', () => {
  assert.ok(fails('0 sent, 1 sent, 0 refused, 1 written'));
  assert.ok(fails('0 sent, 1 sent, 1 written, 0 refused'));
  assert.ok(fails('0 sent, 1 sent, 0 refused, 1 refused, 0 sent, 0 refused, 1 sent, 1 written'));
  assert.ok(fails('0 sent, 1 sent, 0 refused, 1 refused, 1 sent, 1 written, 0 sent, 0 invalid'));
});

test('a batch that may be written, or that its producer has given up, is not overtaken', () => {
  assert.ok(!fails('0 sent, 1 sent, 0 refused, 1 refused, 0 sent, 0 written, 1 sent, 1 written'));
  assert.ok(!fails('0 sent, 0 lost, 0 sent, 0 refused, 1 sent, 1 written'));
  assert.ok(!fails('0 sent, 1 sent, 0 uncommitted, 1 written'));
  assert.ok(!fails('0 sent, 1 sent, 0 invalid, 1 written'));
  assert.ok(!fails('0 sent, 1 sent, 0 refused, 1 refused, 1 sent, 1 written'));
});
