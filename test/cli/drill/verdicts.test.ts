import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tallyRecords } from '../../../src/cli/drill/record_tally.ts';
import { type ClusterLayout, judgeSingleLosses } from '../../../src/cli/drill/single_losses.ts';

const ALL = [1, 2, 3];
const PARTITION = { name: 'a-0', replicas: ALL, isr: ALL, minIsr: 2 };
const HEALTHY: ClusterLayout = {
  brokers: ALL.map(id => ({ id, machine: null, rack: null })),
  voters: ALL.map(id => ({ id, isUp: true })),
  partitions: [PARTITION],
};

function needed(changes: Partial<ClusterLayout>, reason: RegExp): string[] {
  const losses = judgeSingleLosses({ ...HEALTHY, ...changes }).filter(({ canBeLost }) => !canBeLost);
  for (const { reasons } of losses) assert.match(reasons.join(), reason);
  return losses.map(({ name }) => name);
}

test('records that were acknowledged must be read once, and others may be', () => {
  assert.deepEqual(tallyRecords([0, 1], [1, 0, 2]), { lost: 0, duplicated: 0 });
  assert.deepEqual(tallyRecords([0, 1, 2], [0, 0, 2, 0]), { lost: 1, duplicated: 2 });
});

test('each machine of a healthy cluster can be lost', () => {
  assert.deepEqual(
    judgeSingleLosses(HEALTHY).map(({ canBeLost }) => canBeLost),
    [true, true, true],
  );
});

test('replicas count only while they are in sync', () => {
  const withIsr = (isr: number[]) => ({ partitions: [{ ...PARTITION, isr }] });
  assert.deepEqual(needed(withIsr([1, 3]), /below min.insync.replicas.*a-0/), ['node 1', 'node 3']);
  assert.deepEqual(needed(withIsr([2]), /last in-sync replica: a-0/), ['node 2']);
  assert.equal(needed(withIsr([]), /without a leader/).length, 3);
});

test('the brokers of a machine or a rack are lost together', () => {
  const place = (id: number) => (id < 3 ? 'left' : 'right');
  for (const label of ['machine', 'rack']) {
    const brokers = HEALTHY.brokers.map(broker => ({ ...broker, [label]: place(broker.id) }));
    assert.deepEqual(needed({ brokers }, /min.insync.replicas.*majority/), ['left']);
  }
});

test('the quorum needs a majority of all voters, also of separate controllers', () => {
  const voters = [7, 8, 9].map(id => ({ id, isUp: id !== 9 }));
  assert.deepEqual(needed({ voters }, /majority, with 1 of 3/), ['node 7', 'node 8']);
});
