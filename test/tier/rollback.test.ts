import assert from 'node:assert/strict';
import { test } from 'node:test';
import { writeFileDurably } from '../../src/log/files/durable_file.ts';
import { asNodeId } from '../../src/model/ids.ts';
import { numbered } from '../trash/trash_world.ts';
import { TierWorld } from './tier_world.ts';

/* A release without tiered storage takes the first local record for the log start. */

for (const [whose, stored] of [
  ['its own', 28],
  ["its leader's", 30],
] as const) {
  test(`the tier survives an older release that has stored ${whose} local start`, async () => {
    const world = await TierWorld.tiered(1);
    await world.write('orders', 0, 35);
    await world.offload();
    await world.trim('orders', 5n);
    await world.kill(1);
    await world.time.run(
      writeFileDurably(world.files(1), '/data/log-start-offset-checkpoint', `0\n1\norders 0 ${stored}\n`),
    );
    await world.start();
    await world.write('orders', 35, 50);
    await world.offload();
    await world.cutPower();
    assert.deepEqual(await world.read('orders'), numbered(5, 50));
    await world.trim('orders', 45n);
    await world.cutPower();
    assert.deepEqual(await world.read('orders'), numbered(45, 50));
  });
}

test('records that are deleted while the first mark is written stay deleted after a crash', async () => {
  const world = await TierWorld.tiered(1);
  const { disk } = world.machine(1);
  let isMarking = false;
  disk.faults = ({ kind, path }) => {
    if (kind !== 'sync' || !path.includes('.tiered')) return undefined;
    isMarking = true;
    return { delayMs: 1_000 };
  };
  await world.write('orders', 0, 20);
  await world.until(() => isMarking);
  await world.trim('orders', 17n);
  await world.offload();
  disk.faults = () => undefined;
  await world.cutPower();
  assert.deepEqual(await world.read('orders'), numbered(17, 20));
});

/** Broker 3 forgets the release of its leader, which then takes its first local record for the log start. */
async function raiseLeaderStart(world: TierWorld, { isOlder }: { readonly isOlder: boolean }): Promise<void> {
  Object.assign(world.machine(3).services!.metadata.image.cluster.brokers.get(asNodeId(2))!, {
    release: null,
  });
  const services = world.machine(2).services!;
  Object.defineProperty(services, 'settings', {
    value: { ...services.settings, remoteLogStorageSystemEnable: !isOlder },
  });
  // A fetch that is waiting still has the earlier settings.
  await world.time.advance(1_000);
  const log = world.replica(2).log!;
  log.incrementLogStartOffset(log.localLogStartOffset, 'DeleteRecords');
}

for (const isOlder of [true, false]) {
  test(`a follower ${isOlder ? 'ignores the start of an older leader' : 'takes the start of a leader whose release was dropped'}`, async () => {
    const world = await TierWorld.tiered(3);
    await world.write('orders', 0, 35);
    await world.offload();
    await raiseLeaderStart(world, { isOlder });
    await world.write('orders', 35, 36);
    assert.equal(world.replica(3).log!.logStartOffset, isOlder ? 0n : 28n);
  });
}

test('a follower does not start over behind an older leader, and continues once the leader is current', async () => {
  const world = await TierWorld.tiered(3, ['replica.lag.time.max.ms=2000']);
  await world.write('orders', 0, 5);
  world.network.partition([world.machine(2).host], [world.machine(3).host]);
  await world.write('orders', 5, 35);
  await world.until(() => world.replica(2).log!.localLogStartOffset === 28n);
  await raiseLeaderStart(world, { isOlder: true });
  world.network.heal();
  const log = world.replica(3).log!;
  const hasWarned = () =>
    world.machine(3).logger.lines.some(({ fields }) => /without tiered storage/.test(`${fields.error}`));
  await world.until(() => hasWarned() || log.endOffset >= 28n);
  assert.equal(log.logStartOffset, 0n);
  Object.assign(world.machine(2).services!.settings, { remoteLogStorageSystemEnable: true });
  await world.until(() => log.endOffset === 35n);
});
