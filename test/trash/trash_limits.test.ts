import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Producer } from '../../src/client/producer/producer.ts';
import { NO_OFFSETS } from '../../src/controller/trash/trash_changes.ts';
import type { MetadataRecord } from '../../src/metadata/metadata_record.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { ok, TrashWorld } from './trash_world.ts';

const MIB = 1024 ** 2;

async function fill(world: TrashWorld, topic: string, sizeBytes: number): Promise<void> {
  await world.create(topic, { 'internal.segment.bytes': String(MIB) });
  await world.use(async client => {
    const producer = new Producer(client, { lingerMs: 0 });
    const record = { topic, partition: asPartitionIndex(0), key: null, value: Buffer.alloc(MIB / 8) };
    for (let sent = 0; sent < sizeBytes; sent += record.value.length) ok(await producer.send(record));
  });
}

/** A disk of 16 MiB, of which the topics `older` and `newer` take 6 and 2 MiB in the trash. */
async function withSmallDisk(): Promise<TrashWorld> {
  const world = await TrashWorld.start(1);
  world.machine(1).disk.capacityBytes = 16 * MIB;
  for (const [topic, size] of [
    ['older', 6],
    ['newer', 2],
  ] as const) {
    await fill(world, topic, size * MIB);
    await world.delete(topic);
  }
  return world;
}

test('the trash counts as free space, and its oldest logs give way before a write is refused', async () => {
  const world = await withSmallDisk();
  const { logger, services } = world.machine(1);
  assert.ok(services!.directories.describe()[0]!.space!.usableBytes > 15 * MIB);
  await fill(world, 'live', 9 * MIB);
  assert.deepEqual(
    logger.lines.filter(({ message }) => /disk is full/.test(message)),
    [],
  );
  assert.match(String(await world.undelete('older')), /no copy is left/);
  ok(await world.undelete('newer'));
});

test('the trash gives way at a start on a full disk', async () => {
  const world = await withSmallDisk();
  await world.kill(1);
  const { disk } = world.machine(1);
  disk.capacityBytes = disk.usedBytes;
  await world.start();
  await fill(world, 'live', MIB);
  ok(await world.undelete('newer'));
});

test('deleted ranges are not copied to a disk without room, and stay in the trash', async () => {
  const world = await TrashWorld.start(1);
  const { disk } = world.machine(1);
  disk.capacityBytes = 8 * MIB;
  await fill(world, 'orders', 4 * MIB);
  await world.trim('orders', 32n);
  await world.applyRetention();
  assert.match(
    String(await world.undelete('orders', { as: 'saved', allowsIncomplete: true })),
    /no room for a copy/,
  );
  disk.capacityBytes = 16 * MIB;
  assert.equal(ok(await world.undelete('orders', { as: 'saved' })).partitions[0]!.endOffset, 32n);
});

test('a clock that jumps ahead expires nothing', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.delete('orders');
  await world.until(() => world.machine(1).services!.clock.trustedNowMs() !== undefined);
  world.machine(1).clock.jumpWall(30 * 86_400_000);
  await world.time.advance(5_000);
  ok(await world.undelete('orders'));
});

test('an entry with 10,000 partitions spans several settings, and leaves none behind', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.delete('orders');
  const image = world.machine(1).services!.metadata.image.clone();
  const { trash } = image.configs;
  const apply = (records: readonly MetadataRecord[]) => {
    for (const record of records)
      if (record.type === 'ConfigRecord') image.configs.change(record.value, undefined);
  };
  const small = trash.entries[0]!;
  const partitions = Array.from({ length: 10_000 }, (_, index) => ({
    index,
    replicas: [1, 2, 3],
    inSync: [1, 2, 3],
    ...NO_OFFSETS,
  }));
  apply(trash.recordsToStore({ ...small, partitions })!);
  assert.equal(trash.byId(small.id)!.partitions.length, 10_000);
  apply(trash.recordsToStore(small)!);
  assert.deepEqual(trash.entries, [small]);
  apply(trash.recordsToRemove(small));
  assert.deepEqual(
    [...image.configs.resources()].filter(({ name }) => name.startsWith('-')),
    [],
  );
});
