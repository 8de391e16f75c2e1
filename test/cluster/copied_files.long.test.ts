import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SimulatedMount } from '../../src/simulation/simulated_mount.ts';
import { numbered, TrashWorld } from '../trash/trash_world.ts';
import { diskOf, FOLDER, lossesIn, partitionOf, start, stateOf, stop } from './stopped_brokers.ts';

type Files = ReadonlyMap<string, Buffer>;

const COMPACTED = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01' };
const ONE_SEGMENT = { 'internal.segment.bytes': '1000000' };

function filesIn(disk: SimulatedMount, folder: string, isWanted = (_name: string) => true): Files {
  const entries = disk
    .list(folder)
    .filter(isWanted)
    .map(name => {
      const file = disk.open(`${folder}/${name}`, 'read');
      const bytes = file.readNow(0, file.sizeBytes);
      file.close();
      return [file.path, bytes] as const;
    });
  return new Map(entries);
}

/** The journal, and the marks that tie the log to it. */
const journalOf = (disk: SimulatedMount): Files =>
  new Map([
    ...filesIn(disk, '/data', name => name.startsWith('.journal')),
    ...filesIn(disk, FOLDER, name => name === '.write-caching' || name.endsWith('.deleted')),
  ]);

function put(disk: SimulatedMount, files: Files): void {
  for (const [path, bytes] of files) {
    const file = disk.open(path, 'create');
    file.truncate(0);
    file.write(0, [bytes]);
    file.close();
  }
}

function replaceFolder(disk: SimulatedMount, files: Files): void {
  for (const name of disk.list(FOLDER)) disk.remove(`${FOLDER}/${name}`);
  put(disk, files);
}

async function writeKeys(world: TrashWorld, from: number, to: number, keyOf: (at: number) => number) {
  for (let at = from; at < to; at++) await world.write('orders', at, at + 1, Buffer.from(`${keyOf(at)}`));
}

/** A folder with 20 keys is copied. Then 30 records with these keys follow, and a compaction. The brokers end stopped. */
async function withOlderFolder(ids: number[], keyOf: (at: number) => number) {
  const world = await TrashWorld.start(ids.length as 1 | 3);
  await world.create('orders', { ...COMPACTED, 'min.compaction.lag.ms': '86400000' });
  await writeKeys(world, 0, 20, at => at);
  await stop(world, ids[0]!);
  const disk = diskOf(world, ids[0]!);
  const older = filesIn(disk, FOLDER);
  await start(world, ids[0]!);
  await writeKeys(world, 20, 50, keyOf);
  await world.set({ type: 'topic', name: 'orders' }, 'internal.segment.bytes', '1000000');
  await world.set({ type: 'topic', name: 'orders' }, 'min.compaction.lag.ms', '0');
  await world.time.advance(60_000);
  const records = await world.read('orders');
  await stop(world, ...ids);
  return { disk, older, records, world };
}

test('an older folder is used although compaction has only merged its segments', async () => {
  const { disk, older, world } = await withOlderFolder([1], at => at);
  replaceFolder(disk, older);
  await start(world, 1);
  assert.deepEqual(
    [await world.read('orders'), await lossesIn(world)],
    [numbered(0, 20), ['1: offsets 20 to 49']],
  );
});

test('the latest folder can be put back after an older folder', async () => {
  const { disk, older, records, world } = await withOlderFolder([1], at => at % 10);
  const latest = filesIn(disk, FOLDER);
  replaceFolder(disk, older);
  await start(world, 1);
  await stop(world, 1);
  replaceFolder(disk, latest);
  await start(world, 1);
  assert.deepEqual([await world.read('orders'), await lossesIn(world)], [records, []]);
});

for (const [at, which] of ['first', 'second'].entries()) {
  test(`an older folder without its ${which} segment costs the other replicas nothing`, async () => {
    const { disk, older, records, world } = await withOlderFolder([2, 3, 4], at => 19 - (at % 3));
    replaceFolder(disk, older);
    disk.remove([...older.keys()].filter(path => path.endsWith('.log'))[at]!);
    await start(world, 2, 3, 4);
    await world.until(() => stateOf(world).leader === 2, 400_000);
    await world.time.advance(2_000);
    assert.equal((await world.items()).length, 1);
    const keptOf = (values: readonly string[]) => values.slice(0, 17);
    assert.deepEqual(keptOf(await world.read('orders')), keptOf(records));
  });
}

test('a journal that is copied after a first start without it brings its records back', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders', ONE_SEGMENT);
  await world.write('orders', 0, 40);
  await world.time.advance(6_000);
  world.machine(1).kill();
  world.machine(1).disk.crash('drop-unsynced');
  const disk = diskOf(world, 1);
  const journal = journalOf(disk);
  for (const path of journal.keys()) if (path.includes('.journal')) disk.remove(path);
  await start(world, 1);
  assert.equal((await lossesIn(world)).length, 1);
  await stop(world, 1);
  put(disk, journal);
  await start(world, 1);
  assert.deepEqual([await world.read('orders'), await lossesIn(world)], [numbered(0, 40), []]);
});

// The first frame of the journal would fit exactly behind five records.
for (const count of [0, 5]) {
  test(`an old journal adds nothing to a topic that was created again, with ${count} records`, async () => {
    const world = await TrashWorld.start(1);
    await world.create('orders', ONE_SEGMENT);
    await world.write('orders', 0, 10);
    const disk = diskOf(world, 1);
    const journal = journalOf(disk);
    await world.delete('orders');
    await world.create('orders', ONE_SEGMENT);
    await world.write('orders', 0, count);
    await stop(world, 1);
    await start(world, 1);
    await stop(world, 1);
    put(disk, journal);
    await start(world, 1);
    assert.deepEqual(await world.read('orders'), numbered(0, count));
  });
}

test('later segments that are copied without dotfiles into an older data directory are used', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 10);
  await stop(world, 1);
  const { disk } = world.machine(1);
  const older = disk.copy();
  await start(world, 1);
  await world.write('orders', 10, 40);
  await stop(world, 1);
  const later = filesIn(diskOf(world, 1), FOLDER, name => !name.startsWith('.'));
  diskOf(world, 1).removeDirectory('/data');
  disk.fillFrom(older);
  put(diskOf(world, 1), later);
  await start(world, 1);
  assert.deepEqual(await world.read('orders'), numbered(0, 40));
});

test('a quiet log keeps its last segment through a restart, a kill and a restart', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders');
  await world.write('orders', 0, 39);
  for (const isKilled of [false, true, false]) {
    await world.time.advance(1_000);
    if (isKilled) world.machine(1).kill();
    else await stop(world, 1);
    await start(world, 1);
  }
  assert.deepEqual([await world.read('orders'), await lossesIn(world)], [numbered(0, 39), []]);
});

test('a quiet log is complete after a crash, although a first pass of rsync had left its marks', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders', ONE_SEGMENT);
  await world.write('orders', 0, 40);
  const disk = diskOf(world, 1);
  const journal = journalOf(disk);
  assert.ok(journal.has(`${FOLDER}/.write-caching`));
  await stop(world, 1);
  put(disk, new Map([...journal].filter(([path]) => !path.endsWith('.journal-head'))));
  await start(world, 1);
  await world.time.advance(1_000);
  world.machine(1).kill();
  await start(world, 1);
  assert.equal(partitionOf(world, 1).log!.completeness, 'complete');
});

test('a topic with write caching that is created again starts at offset 0, without a loss', async () => {
  const world = await TrashWorld.start(1);
  await world.create('orders', { 'write.caching': 'true' });
  await world.write('orders', 0, 10);
  await world.time.advance(6_000);
  await world.delete('orders');
  await world.create('orders', { 'write.caching': 'true' });
  await world.write('orders', 0, 1);
  assert.deepEqual([partitionOf(world, 1).log!.endOffset, await lossesIn(world)], [1n, []]);
});

for (const ids of [[1], [2, 3, 4]]) {
  test(`a lost cache does not stop a partition whose older records are deleted, on the brokers ${ids}`, async () => {
    const world = await TrashWorld.start(ids.length as 1 | 3);
    await world.create('orders', { ...ONE_SEGMENT, 'write.caching': 'true' });
    await world.write('orders', 0, 10);
    await world.trim('orders', 10n);
    await world.applyRetention();
    await world.time.advance(1_000);
    await world.write('orders', 10, 20);
    await world.time.advance(6_000);
    for (const machine of world.brokers) machine.kill();
    for (const machine of world.brokers) machine.disk.crash('drop-unsynced');
    await start(world, ...ids);
    await world.write('orders', 20, 21);
    assert.match((await lossesIn(world)).join(), /offsets 10 to 19$/);
    assert.equal(partitionOf(world, stateOf(world).leader).log!.endOffset, 21n);
  });
}
