import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readLogs } from '../../../src/disaster_recovery/read_logs.ts';
import type { SurvivingDirectory } from '../../../src/disaster_recovery/survivor.ts';
import { TICKET_FILE } from '../../../src/log/journal/journal_format.ts';
import { asBrokerEpoch, asOffset, asUuid } from '../../../src/model/ids.ts';
import { batchOf, EPOCH, ok } from '../../support/log_world.ts';
import { JOURNAL, JournalWorld } from './journal_world.ts';

const SEGMENT = '/data/events-0/00000000000000000000.log';
const isSegment = (path: string) => path.endsWith('.log');
const marksOf = (world: JournalWorld, folder = '/data/events-0') =>
  world.disk
    .list(folder)
    .flatMap(name => (name === TICKET_FILE ? 'ticket' : name === '.write-caching' ? 'write-caching' : []))
    .sort();

test('small appends of all logs share one sync, and survive a power cut', async () => {
  const world = await JournalWorld.start(30);
  assert.deepEqual(await world.syncsDuring(() => world.writeAll()), [JOURNAL[0]]);
  const before = await world.contents();
  world.crash();
  await world.startWith();
  assert.deepEqual([await world.contents(), world.wholeCount], [before, 30]);
  assert.deepEqual([marksOf(world), JOURNAL.some(path => world.disk.exists(path))], [[], false]);
});

test('a large append syncs its own segment, and a small one behind it waits for both', async () => {
  const world = await JournalWorld.start(1);
  const log = world.opened[0]!;
  assert.deepEqual(await world.syncsDuring(() => world.writeAll(40_000)), [SEGMENT]);
  let release = () => {};
  world.device.faults = ({ kind, path }) =>
    kind === 'sync' && isSegment(path) ? { hold: go => (release = go) } : undefined;
  const { durableOffset } = log;
  // A full commit leaves an append to its segment too.
  world.configure({ 'log.journal.bytes': '1' });
  world.appendTo(log);
  await world.time.advance(10);
  world.configure({});
  world.appendTo(log);
  await world.time.advance(100);
  assert.equal(log.durableOffset, durableOffset);
  world.device.faults = undefined;
  release();
  await world.durable(log);
});

test('a busy log syncs its segment in small portions, and its appends do not wait for that', async () => {
  const world = await JournalWorld.start(1);
  const held: (() => void)[] = [];
  world.device.faults = ({ kind, path }) =>
    kind === 'sync' && isSegment(path) ? { hold: go => held.push(go) } : undefined;
  for (let round = 0; round < 20; round++) await world.writeAll(10_000);
  assert.equal(held.length, 0);
  for (let round = 0; round < 10; round++) await world.writeAll(10_000);
  assert.equal(held.length, 1);
  const before = await world.contents();
  world.device.faults = undefined;
  world.crash();
  await world.startWith();
  assert.deepEqual([await world.contents(), world.wholeCount], [before, 1]);
});

test('segments are synced later, one after the other, and then the journal is idle', async () => {
  const world = await JournalWorld.start(100);
  await world.writeAll();
  const times: number[] = [];
  world.device.faults = ({ kind, path }) =>
    void (kind === 'sync' && isSegment(path) && times.push(world.time.nowMs));
  await world.time.advance(45_000);
  assert.equal(times.length, 100);
  assert.ok(times.at(-1)! - times[0]! > 3_000);
  const idle = await world.syncsDuring(() => world.time.advance(120_000));
  assert.deepEqual(
    idle.filter(path => path.includes('journal') || isSegment(path)),
    [],
  );
});

test('the journal stays within its size, and uses its files again', async () => {
  const world = await JournalWorld.start(5, { settings: { 'log.journal.bytes': '400000' } });
  const syncs = await world.syncsDuring(async () => {
    for (let round = 0; round < 1_000; round++) {
      await world.writeAll();
      await world.time.advance(50);
    }
  });
  assert.ok(world.journalBytes <= 400_000);
  assert.ok(syncs.filter(isSegment).length < 300, `${syncs.filter(isSegment).length} syncs of segments`);
  const before = await world.contents();
  world.crash();
  await world.startWith();
  assert.deepEqual([await world.contents(), world.wholeCount], [before, 5]);
});

test('without room for the journal, logs sync their own segments', async () => {
  const world = await JournalWorld.start(3);
  world.device.faults = ({ kind, path }) =>
    kind === 'write' && path.includes('.journal') ? { code: 'ENOSPC' } : undefined;
  await world.writeAll();
  await world.time.advance(2_000);
  world.device.faults = undefined;
  await world.writeAll();
  const before = await world.contents();
  assert.deepEqual(world.failures, []);
  world.crash();
  await world.startWith();
  assert.deepEqual([await world.contents(), world.wholeCount], [before, 3]);
});

test('only as many logs use the journal as may keep their files open', async () => {
  const world = await JournalWorld.start(40, { maxOpenFiles: 16 });
  for (let round = 0; round < 3; round++) await world.writeAll();
  assert.ok(world.services.files.openCount <= 16);
});

test('a clean stop leaves nothing of the journal, and the setting turns it off', async () => {
  const world = await JournalWorld.start(2);
  await world.writeAll();
  assert.deepEqual(marksOf(world), ['ticket', 'write-caching']);
  const before = await world.contents();
  await world.shutDown();
  world.crash();
  assert.deepEqual([marksOf(world), world.list('/data').filter(name => name.includes('journal'))], [[], []]);
  world.configure({ 'log.journal.bytes': '0' });
  await world.startWith();
  assert.deepEqual(await world.contents(), before);
  await world.register();
  for (let round = 0; round < 3; round++) await world.writeAll();
  assert.deepEqual(marksOf(world), []);
});

test('a log that begins to cache its writes counts as incomplete after a power cut', async () => {
  const world = await JournalWorld.start(1);
  const log = world.opened[0]!;
  await world.writeAll();
  log.updateConfig({ ...log.config, writeCaching: true });
  for (let round = 0; round < 4; round++) {
    await world.writeAll();
    await world.time.advance(50);
  }
  assert.deepEqual(await world.syncsDuring(() => world.writeAll()), []);
  world.crash();
  await world.startWith();
  assert.equal(world.wholeCount, 0);
});

test('a replay writes bytes again whose sync has failed, although they read correctly', async () => {
  const world = await JournalWorld.start(1);
  await world.writeAll();
  const before = await world.contents();
  world.device.faults = ({ kind, path }) =>
    kind === 'sync' && isSegment(path) ? { code: 'EIO' } : undefined;
  await world.time.advance(40_000);
  assert.equal(world.failures.length, 1);
  world.device.faults = undefined;
  world.kill();
  await world.start();
  world.crash();
  await world.startWith();
  assert.deepEqual(await world.contents(), before);
});

const DAMAGES: Readonly<Record<string, (world: JournalWorld) => void>> = {
  'a flipped bit in a commit': ({ device }) => device.flipBit(JOURNAL[0]!, 4096 + 60, 1),
  'a flipped bit in the last commit': ({ device, disk }) =>
    device.flipBit(JOURNAL[0]!, disk.fileSizeBytes(JOURNAL[0]!) - 4096 + 60, 1),
  'a short file': ({ disk }) => disk.open(JOURNAL[0]!, 'write').truncate(4096),
  'a missing file': ({ disk }) => disk.remove(JOURNAL[0]!),
  'a damaged head': ({ device }) => [9, 512 + 9].map(at => device.flipBit('/data/.journal-head', at, 0)),
  'empty tickets': ({ disk }) =>
    [0, 1, 2].map(index => disk.open(`/data/events-${index}/${TICKET_FILE}`, 'write').truncate(0)),
  'no journal': ({ disk }) => [...JOURNAL, '/data/.journal-head'].map(path => disk.remove(path)),
};

for (const [name, damage] of Object.entries(DAMAGES)) {
  test(`logs count as incomplete after a power cut and ${name}, also after the next one`, async () => {
    const world = await JournalWorld.start(3);
    for (let round = 0; round < 4; round++) await world.writeAll();
    await world.time.advance(600);
    world.crash();
    damage(world);
    for (let start = 0; start < 2; start++) {
      await world.startWith();
      assert.equal(world.wholeCount, 0);
      if (start === 0) assert.equal(world.directories.damagedFiles.length, 1);
      await world.time.advance(1_000);
      world.crash();
    }
  });
}

test('logs are whole after a write of the head that failed halfway', async () => {
  const world = await JournalWorld.start(3);
  for (let round = 0; round < 4; round++) await world.writeAll();
  await world.time.advance(600);
  world.crash();
  const head = world.disk.open('/data/.journal-head', 'write');
  head.write(0, [Buffer.from('torn')]);
  await world.startWith();
  assert.deepEqual([world.wholeCount, world.directories.damagedFiles.length], [3, 0]);
});

test('a ticket that a power cut brings back after the journal is gone is no damage', async () => {
  const path = `/data/events-0/${TICKET_FILE}`;
  const world = await JournalWorld.start(1);
  await world.writeAll();
  world.crash();
  const ticket = Buffer.from(world.disk.open(path, 'read').readNow(0, 4096));
  await world.start();
  assert.equal(world.disk.exists(JOURNAL[0]!), false);
  world.crash();
  world.disk.open(path, 'create').write(0, [ticket]);
  await world.startWith();
  assert.deepEqual([world.opened[0]!.endOffset, world.wholeCount], [3n, 1]);
  assert.deepEqual(world.directories.damagedFiles, []);
});

test('a head from an earlier start is named, and the records are replayed without it', async () => {
  const path = '/data/.journal-head';
  const world = await JournalWorld.start(1);
  await world.writeAll();
  await world.time.advance(600);
  const earlier = Buffer.from(world.disk.open(path, 'read').readNow(0, 4096));
  world.crash();
  await world.startWith();
  await world.register();
  for (let round = 0; round < 4; round++) {
    await world.writeAll();
    await world.time.advance(100);
  }
  const { endOffset } = world.opened[0]!;
  world.crash();
  world.disk.open(path, 'write').write(0, [earlier]);
  await world.startWith();
  assert.deepEqual([world.wholeCount, world.opened[0]!.endOffset], [0, endOffset]);
  assert.equal(world.directories.damagedFiles[0]?.path, path);
});

test('damage is told from a torn end by the commit after it, before the head knows either', async () => {
  for (const [damaged, wholeCount] of [
    [0, 0],
    [1, 1],
  ]) {
    const world = await JournalWorld.start(1);
    for (let round = 0; round < 2; round++) await world.writeAll();
    world.crash();
    world.device.flipBit(JOURNAL[0]!, 4096 * damaged! + 60, 1);
    await world.startWith();
    assert.equal(world.wholeCount, wholeCount);
  }
});

test('frames are dropped if another release has opened the log since', async () => {
  const world = await JournalWorld.start(1);
  await world.writeAll();
  world.crash();
  // Such a release opens a log without a replay.
  await world.open({ directory: '/data/events-0' });
  world.kill();
  await world.startWith();
  assert.equal(world.opened[0]!.endOffset, 2n);
});

test('a node that never sees the metadata replays its journal, also from an old snapshot of its disk', async () => {
  const world = await JournalWorld.start(1);
  await world.writeAll();
  const sizeBytes = world.disk.fileSizeBytes(SEGMENT);
  world.crash();
  world.registered = { incarnationId: asUuid('O0000000000000000000AA'), epoch: asBrokerEpoch(9n) };
  await world.tryStart();
  await world.shutDown();
  world.crash();
  assert.deepEqual([world.disk.fileSizeBytes(SEGMENT), marksOf(world)], [sizeBytes, []]);
});

test("a ticket survives a flipped bit, and the journal stays while a ticket can't be read", async () => {
  const world = await JournalWorld.start(1);
  await world.writeAll();
  world.crash();
  const ticket = `/data/events-0/${TICKET_FILE}`;
  world.device.flipBit(ticket, 20, 0);
  world.device.faults = ({ path }) => (path === ticket ? { code: 'EACCES' } : undefined);
  assert.match(String(await world.tryStart()), /EACCES/);
  world.device.faults = undefined;
  world.kill();
  await world.startWith();
  assert.deepEqual([world.opened[0]!.endOffset, world.wholeCount], [3n, 1]);
});

test("a folder that can't be read fails no directory that has no journal", async () => {
  const world = await JournalWorld.start(2, { settings: { 'log.journal.bytes': '0' } });
  world.kill();
  world.device.faults = ({ path }) => (path.startsWith('/data/events-1/') ? { code: 'EACCES' } : undefined);
  await world.startWith(1);
  assert.deepEqual([world.opened[0]!.endOffset, world.failures], [2n, []]);
});

test('a journal is replayed although its directory has a new id', async () => {
  const world = await JournalWorld.start(1);
  await world.writeAll();
  world.crash();
  const path = '/data/meta.properties';
  await world.write(path, world.text(path).replace(/directory.id=.*\n/, ''));
  await world.startWith();
  assert.equal(world.opened[0]!.endOffset, 3n);
});

test('a log that begins to cache its writes leaves the journal, although all its appends are large', async () => {
  const world = await JournalWorld.start(1);
  const log = world.opened[0]!;
  log.updateConfig({ ...log.config, writeCaching: true });
  for (let round = 0; round < 15; round++) {
    await world.writeAll(40_000);
    await world.time.advance(1_000);
  }
  assert.deepEqual(await world.syncsDuring(() => world.writeAll(40_000)), []);
});

test('small appends to a segment that a large one has begun survive a power cut', async () => {
  const world = await JournalWorld.start(1, { config: { segmentBytes: 60_000 } });
  for (let round = 0; round < 2; round++) await world.writeAll(40_000);
  await world.time.advance(1_000);
  for (let round = 0; round < 4; round++) {
    await world.writeAll(10);
    await world.time.advance(50);
  }
  const before = await world.contents();
  world.crash();
  await world.startWith();
  assert.deepEqual([await world.contents(), world.wholeCount], [before, 1]);
});

test('committed records that are lost with a ticket are reported', async () => {
  const world = await JournalWorld.start(1);
  await world.writeAll();
  world.opened[0]!.setHighWatermark(asOffset(3n));
  await world.time.advance(6_000);
  world.crash();
  world.disk.remove(`/data/events-0/${TICKET_FILE}`);
  await world.startWith();
  assert.deepEqual(world.opened[0]!.damage.losses, [{ offset: 2n, endOffset: 3n }]);
});

test('a replay without room says how much it needs, and keeps the journal', async () => {
  const world = await JournalWorld.start(1);
  await world.writeAll();
  world.crash();
  world.device.faults = ({ kind, path }) =>
    kind === 'write' && isSegment(path) ? { code: 'ENOSPC' } : undefined;
  assert.match(String(await world.tryStart()), /ENOSPC.*need up to 1 MB/);
  world.device.faults = undefined;
  world.kill();
  await world.startWith();
  assert.deepEqual([world.opened[0]!.endOffset, world.wholeCount], [3n, 1]);
});

for (const path of [
  `/data/events-0/${TICKET_FILE}`,
  '/data/events-0/.write-caching',
  JOURNAL[0]!,
  '/data/.journal-head',
]) {
  test(`records are safe again soon after ${path} is removed under the node`, async () => {
    const world = await JournalWorld.start(1);
    await world.writeAll();
    world.disk.remove(path);
    await world.run(world.disk.syncDirectory(path.slice(0, path.lastIndexOf('/'))));
    for (let round = 0; round < 15; round++) {
      await world.time.advance(1_000);
      await world.writeAll();
    }
    assert.equal(world.directories.damagedFiles[0]?.path, path);
    const before = await world.contents();
    world.crash();
    await world.startWith();
    assert.deepEqual([await world.contents(), world.wholeCount], [before, 1]);
  });
}

test('a journal that is turned off goes, although its logs are idle', async () => {
  const world = await JournalWorld.start(2);
  await world.writeAll();
  world.configure({ 'log.journal.bytes': '0' });
  await world.time.advance(15_000);
  assert.deepEqual([marksOf(world), world.disk.exists(JOURNAL[0]!)], [[], false]);
});

for (const failing of ['/data', '/other']) {
  test(`a move ends, and loses nothing, if ${failing} fails just after the exchange of files`, async () => {
    const world = await JournalWorld.start(1, { settings: { 'log.dirs': '/data,/other' } });
    const log = world.opened[0]!;
    assert.equal(log.directory, '/data/events-0');
    await world.writeAll();
    const held: (() => void)[] = [];
    const isFailing = (path: string) =>
      failing === '/data'
        ? path === JOURNAL[0]
        : log.directory.startsWith('/other') && path.startsWith('/other');
    world.device.faults = ({ kind, path }) =>
      kind === 'sync' && isFailing(path) ? { code: 'EIO', hold: go => held.push(go) } : undefined;
    void world.directories.moveLog('events', log.partition, '/other');
    let acknowledged = log.durableOffset;
    while (log.directory.startsWith('/data') || held.length === 0) {
      world.appendTo(log);
      await world.time.advance(3);
      acknowledged = log.durableOffset;
    }
    for (const go of held) go();
    await world.time.advance(1_000);
    world.device.faults = undefined;
    await world.shutDown();
    world.crash();
    await world.startWith();
    assert.ok(world.opened[0]!.endOffset >= acknowledged);
  });
}

test('frames do not replace records that another program has written', async () => {
  const world = await JournalWorld.start(1);
  await world.writeAll();
  world.crash();
  const other = batchOf('theirs');
  other.writeBigInt64BE(2n);
  other.writeInt32BE(EPOCH, 12);
  const file = world.disk.open(SEGMENT, 'write');
  file.write(file.sizeBytes, [other]);
  await world.startWith();
  assert.match((await world.contents())[0]!.at(-1)!, /theirs/);
  assert.equal(world.wholeCount, 0);
});

test('a deleted log does not give its frames to the next one of its name', async () => {
  const world = await JournalWorld.start(1);
  await world.writeAll();
  ok(await world.delete());
  world.opened = await world.logs(1);
  for (let round = 0; round < 2; round++) await world.writeAll();
  const before = await world.contents();
  world.crash();
  await world.startWith();
  assert.deepEqual(await world.contents(), before);
});

test('truncated records do not come back', async () => {
  const world = await JournalWorld.start(1);
  for (let round = 0; round < 3; round++) await world.writeAll();
  ok(await world.run(world.opened[0]!.truncateTo(asOffset(3n))));
  world.crash();
  await world.startWith();
  assert.deepEqual([world.opened[0]!.endOffset, world.wholeCount], [3n, 1]);
});

test('a disaster recovery sees the records that only the journal has, and changes no file', async () => {
  const world = await JournalWorld.start(1);
  await world.writeAll();
  const id = world.directories.onlineDirectoryIds[0];
  world.crash();
  const sizeBytes = world.disk.fileSizeBytes(SEGMENT);
  const directory = { path: '/data', id, wasCleanShutdown: false } as SurvivingDirectory;
  const [log] = await world.run(readLogs(world.disk, directory));
  assert.deepEqual([log!.end.offset, log!.wasCaching, log!.isIncomplete], [3n, false, false]);
  assert.equal(world.disk.fileSizeBytes(SEGMENT), sizeBytes);
});
