import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LogUndelete } from '../../src/log/trash/log_undelete.ts';
import { groupBy } from '../../src/model/group_by.ts';
import { ok, TrashWorld } from './trash_world.ts';

const PARTITIONS = 100;

for (const isAway of [false, true]) {
  test(`a broker moves many logs to the trash in steps${isAway ? ', after it has missed the deletion' : ''}`, async () => {
    const world = new TrashWorld({ controllers: 1, brokers: 2 });
    await world.start();
    await world.createTopic(2, 'orders', { partitions: PARTITIONS, replicas: 2 });
    await world.time.advance(1_000);
    if (isAway) await world.kill(3);
    const turnOf = new Map<string, number>();
    world.machine(3).disk.faults = ({ path }) => {
      const log = /orders-\d+(?=\/.*trash)/.exec(path)?.[0];
      if (log !== undefined && !turnOf.has(log)) turnOf.set(log, world.time.executedCount);
      return undefined;
    };
    await world.delete('orders');
    await world.start();
    await world.until(() => world.leftovers.length === 2 * PARTITIONS);
    assert.equal(turnOf.size, PARTITIONS);
    for (const { length } of groupBy([...turnOf.values()], turn => turn).values())
      assert.ok(length <= PARTITIONS / 2, `${length} logs in one turn`);
  });
}

test('an undelete counts the partitions whose logs are not open in time', async t => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 5);
  await world.delete('orders');
  assert.equal(ok(await world.undelete('orders')).unservedCount, 0);
  await world.delete('orders');
  t.mock.method(LogUndelete.prototype, 'adopt', () => new Promise(() => {}));
  assert.equal(ok(await world.undelete('orders')).unservedCount, 2);
});
