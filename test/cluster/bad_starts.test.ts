import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterWorld, type Machine } from '../support/cluster_world.ts';

const alertsOf = ({ logger }: Machine) =>
  logger.lines
    .filter(line => line.message.startsWith('Alert ') && line.fields['alertname'] === 'NoActiveController')
    .map(({ message }) => message);

test('a node that starts without a quorum alerts once, and resolves the alert when it serves', async () => {
  const world = new ClusterWorld({ combined: 3, settings: ['alerts.group.interval.ms=1000'] });
  await world.start();
  await world.time.advance(6_000);
  for (const machine of world.all) machine.kill();
  const first = world.machine(1);
  const started = first.start();
  await world.time.advance(30_000);
  assert.deepEqual(alertsOf(first), ['Alert firing']);
  await world.start();
  await world.time.run(started);
  await world.time.advance(15_000);
  assert.deepEqual(world.all.map(alertsOf), [['Alert firing', 'Alert resolved'], [], []]);
});

for (const [aheadMs, state] of [
  [0, 'trusted'],
  [365 * 86_400_000, 'unconfirmed'],
] as const) {
  test(`a clock that is ${aheadMs} ms ahead at the first start after an upgrade is ${state}`, async () => {
    const world = new ClusterWorld({ combined: 1 });
    await world.start();
    await world.time.advance(2_000);
    const machine = world.machine(1);
    machine.disk.mount(machine.clock).remove('/data/.trusted-time');
    machine.kill();
    await world.time.advance(aheadMs);
    await world.start();
    await world.time.advance(2_000);
    assert.equal(machine.broker!.parts.guardedClock!.state, state);
  });
}

test('the doubt of a single node outlasts a restart, and ends after clock.doubt.ms', async () => {
  const world = new ClusterWorld({ combined: 1, settings: ['clock.doubt.ms=10000'] });
  await world.start();
  const machine = world.machine(1);
  const restartLater = async () => {
    machine.kill();
    await world.time.advance(86_400_000);
    await world.start();
    await world.time.advance(2_000);
    return machine.broker!.parts.guardedClock!.state;
  };
  await world.time.advance(2_000);
  machine.clock.jumpWall(86_400_000);
  await world.time.advance(2_000);
  assert.equal(await restartLater(), 'jumped');
  await world.time.advance(11_000);
  assert.equal(await restartLater(), 'unconfirmed');
});
