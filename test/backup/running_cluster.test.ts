import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readGroupOffsets } from '../../src/backup/read/group_offsets.ts';
import type { BackupParts } from '../../src/backup/write/backup_parts.ts';
import { ask } from '../../src/backup/write/take_cut.ts';
import { asNodeId } from '../../src/model/ids.ts';
import { ZERO_UUID } from '../../src/model/uuid.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { TierWorld } from '../tier/tier_world.ts';
import { numbered, ok } from '../trash/trash_world.ts';
import { BACKUP_URL, BackupWorld } from './backup_world.ts';

const DAY_MS = 86_400_000;

test('an offset that is committed after a transaction is never restored without it', async () => {
  const world = await BackupWorld.start(1);
  await world.create('orders');
  await world.transact('orders', 'abort');
  await world.commit('orders', 0n);
  await world.saved();
  const { backup, clock } = world.machine(1).services!;
  const handle = backup!.handle.bind(backup);
  let isCutting = false;
  backup!.handle = async request => {
    if (request.operation === 'cut offsets' && !isCutting) {
      isCutting = true;
      await new Promise<void>(resolve => clock.startTimer(800, resolve));
    }
    return await handle(request);
  };
  await world.until(() => isCutting);
  const sequence = world.status.points[0]!.sequence + 1;
  await world.transact('orders', 'commit');
  await world.commit('orders', 1n);
  await world.saved();
  const [committed] = ok(
    await world.time.run(readGroupOffsets(world.backup, await world.point({ sequence }))),
  );
  assert.deepEqual([await world.savedRecords('orders', { sequence }), committed?.offset], [[], 0n]);
});

test('followers of a tiered topic free their disks too', async () => {
  const world = await TierWorld.tiered(3, [`backup.url=${BACKUP_URL}`]);
  await world.write('orders', 0, 50);
  await world.offload();
  assert.deepEqual(await world.read('orders'), numbered(0, 50));
});

test('a long interval delays neither the repetition of a failed round, nor the status of a restarted broker', async () => {
  const world = new BackupWorld(3, ['backup.interval.ms=3600000']);
  world.store.faults = { refusal: 'ExpiredToken' };
  await world.start();
  await world.time.advance(3_000);
  world.store.faults = {};
  await world.saved();
  await world.kill(4);
  await world.start();
  await world.until(() => world.machine(4).services!.backup!.status.points.length > 0);
});

test('failed rounds never make the backup younger, even if the clock is set back', async () => {
  const world = await BackupWorld.start(1);
  await world.create('orders');
  await world.saved();
  const { objects } = world.store;
  const set = objects.set.bind(objects);
  objects.set = (url, object) => (url.includes('manifests') ? objects : set(url, object));
  await world.write('orders', 0, 1);
  world.machine(1).clock.jumpWall(-20_000);
  const { ageMs } = world.status;
  await world.time.advance(15_000);
  assert.ok(world.status.ageMs >= ageMs + 14_999, String(world.status.ageMs));
});

test('a clock in doubt dates no restore point too early, and its correction counts at once', async () => {
  const world = await BackupWorld.start(1);
  const { clock } = world.machine(1);
  await world.create('orders');
  await world.write('orders', 0, 1);
  await world.saved();
  clock.jumpWall(DAY_MS);
  const atMs = clock.nowMs() - 1;
  await world.write('orders', 1, 2);
  await world.saved();
  assert.deepEqual(await world.savedRecords('orders', { atMs }), numbered(0, 1));
  clock.jumpWall(-DAY_MS);
  await world.write('orders', 2, 3);
  const correctedMs = await world.saved();
  await world.write('orders', 3, 4);
  assert.ok((await world.saved()) <= clock.nowMs());
  assert.deepEqual(await world.savedRecords('orders', { atMs: correctedMs }), numbered(0, 3));
});

test('the status names restore points that a trusted clock has dated in the future', async () => {
  const world = await BackupWorld.start(1, ['clock.doubt.ms=1000', 'backup.retention.ms=8000']);
  await world.saved();
  world.machine(1).clock.jumpWall(-DAY_MS);
  await world.until(() => /in the future.*new prefix/.test(world.status.cleanupProblem));
});

test('a cluster from an old copy of the disks never continues the backup', async () => {
  const world = await BackupWorld.start(1);
  const machine = world.machine(1);
  await world.create('orders');
  await world.saved();
  const copy = machine.disk.copy();
  for (const name of ['a', 'b', 'c', 'd', 'e']) await world.create(name);
  await world.write('orders', 0, 5);
  await world.saved();
  await world.kill(1);
  machine.disk = copy;
  await world.start();
  await world.createTopic(1, 'wide', { partitions: 60 });
  await world.time.advance(5_000);
  assert.deepEqual(await world.savedRecords('orders'), numbered(0, 5));
  assert.match(world.status.problem, /copies/);
});

test('after a rolling change of backup.url, the status is that of the new backup', async () => {
  const world = await BackupWorld.start(3);
  await world.saved();
  for (const id of [4, 3, 2]) {
    await world.kill(id);
    world.machine(id).settings = ['backup.url=s3://bucket/new'];
    await world.start();
    await world.time.advance(3_000);
  }
  for (const { services } of world.brokers) {
    const { lostMs, problem, url } = services!.backup!.status;
    assert.deepEqual([url, problem, lostMs], ['s3://bucket/new', '', 0]);
  }
});

test('a round stops waiting for a broker that has restarted, also if it never saw it fenced', async () => {
  const time = new SimulatedTime();
  const broker = { fenced: false, incarnationId: 'first' };
  const parts = {
    clock: new SimulatedClock(time),
    image: () => ({ cluster: { brokers: new Map([[2, broker]]) } }),
    askBroker: () => new Promise(() => {}),
  } as unknown as BackupParts;
  const answer = ask(parts, asNodeId(2), { operation: 'copy', roundId: ZERO_UUID });
  await time.advance(5_000);
  broker.incarnationId = 'second';
  assert.match(String(await time.run(answer, { limitMs: 1_000 })), /Broker 2 has restarted/);
});
