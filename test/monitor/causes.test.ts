import assert from 'node:assert/strict';
import { test } from 'node:test';
import { asNodeId } from '../../src/model/ids.ts';
import { type Attributed, causesFirst } from '../../src/monitor/causes.ts';
import { Survival } from '../../src/monitor/survival.ts';

const reason = (what: string, nodes: number[], status: Attributed['status'] = 'yellow') => ({
  what,
  nodes,
  status,
});
const explained = (...reasons: Attributed[]) =>
  causesFirst(reasons).map(({ causedBy, what }) => (causedBy === undefined ? what : `${what} < ${causedBy}`));

test('effects follow their cause, and the worst group comes first', () => {
  const found = explained(
    reason('ClockInDoubt', [1]),
    reason('UnderMinIsr', [3], 'red'),
    reason('BrokerDown', [3]),
  );
  assert.deepEqual(found, ['BrokerDown', 'UnderMinIsr < BrokerDown', 'ClockInDoubt']);
});

test('a reason stands alone if one of its nodes has no known problem', () => {
  const found = explained(reason('BrokerDown', [3]), reason('UnderReplicatedPartitions', [2, 3]));
  assert.deepEqual(found, ['BrokerDown', 'UnderReplicatedPartitions']);
});

test('the effect of an effect belongs to the first cause', () => {
  const found = explained(
    reason('UnderReplicatedPartitions', [2]),
    reason('BrokerDemoted', [2]),
    reason('DiskSlow', [2]),
  );
  assert.deepEqual(found, ['DiskSlow', 'UnderReplicatedPartitions < DiskSlow', 'BrokerDemoted < DiskSlow']);
});

test('a cluster survives as many machines as its weakest need allows', () => {
  const survives = (machines: readonly (string | null)[], ...needs: [count: number, nodes: number[]][]) => {
    const survival = new Survival(machines.map((machine, at) => ({ id: asNodeId(at + 1), machine })));
    for (const [count, nodes] of needs) survival.needs(count, nodes);
    return survival.machines;
  };
  const five = Array<null>(5).fill(null);
  assert.equal(survives(five, [3, [1, 2, 3, 4, 5]]), 2);
  assert.equal(survives(five, [3, [1, 2, 3, 4, 5]], [2, [1, 2, 3]]), 1);
  assert.equal(survives(five, [2, [1]]), 0);
  assert.equal(survives(['a', 'a', 'b'], [2, [1, 2, 3]]), 0);
});
