import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LogConfig } from '../../../src/log/log_config.ts';
import type { PartitionLog } from '../../../src/log/partition_log.ts';
import { Errors } from '../../../src/model/error_codes.ts';
import {
  asLeaderEpoch,
  asOffset,
  asPartitionIndex,
  asProducerEpoch,
  asProducerId,
} from '../../../src/model/ids.ts';
import { wait } from '../../../src/model/wait.ts';
import { SeededRandom } from '../../../src/simulation/seeded_random.ts';
import { DirectoriesWorld } from '../../support/directories_world.ts';
import { append, batchOf, EPOCH, from, markerOf, ok } from '../../support/log_world.ts';

const CONFIG = { segmentBytes: 4_000, fileDeleteDelayMs: 100 };
const LARGE_SEGMENTS = { ...CONFIG, segmentBytes: 100_000_000 };
/** After the first piece, the copy waits for a long time. */
const SLOW = { 'replica.alter.log.dirs.io.max.bytes.per.second': '1' };
const FIRST = asPartitionIndex(0);

/** A log in `/a` with records, on a broker that is registered. */
async function begin(
  records: number,
  properties: Readonly<Record<string, string>> = {},
  config: Partial<LogConfig> = CONFIG,
): Promise<{ world: DirectoriesWorld; log: PartitionLog }> {
  const world = new DirectoriesWorld({ 'log.dirs': '/a,/b', ...properties });
  await world.start();
  const log = await world.log({}, config);
  assert.equal(log.directory, '/a/events-0');
  await world.run(world.directories.registered());
  for (let index = 0; index < records; index++) await write(world, log, `v${index}`);
  return { world, log };
}

/** Appends a record. It is acknowledged when this resolves. */
async function write(world: DirectoriesWorld, log: PartitionLog, value: string, epoch = EPOCH) {
  append(log, batchOf(value, { valueBytes: 200 }), epoch);
  await world.durable(log);
  log.setHighWatermark(log.endOffset);
}

async function move(world: DirectoriesWorld, path: string) {
  return world.run(world.directories.moveLog('events', FIRST, path));
}

async function values(
  world: DirectoriesWorld,
  log: PartitionLog,
  start = log.logStartOffset,
): Promise<string[]> {
  const batches = await world.batches(log, start);
  return batches.map(({ payload }) => /v\d+/.exec(payload.toString('latin1'))![0]);
}

const numbered = (from: number, to: number): string[] =>
  Array.from({ length: to - from }, (_, index) => `v${from + index}`);

async function moved(world: DirectoriesWorld): Promise<void> {
  await world.time.runUntil(() => world.moved.length > 0);
}

test('a log moves to another directory while records are appended, and its old files are removed', async () => {
  const { world, log } = await begin(100);
  assert.equal(await move(world, '/b'), undefined);
  let written = 100;
  while (world.moved.length === 0) {
    await write(world, log, `v${written++}`);
    assert.ok(written < 1_000, 'the move ends');
  }
  assert.equal(log.directory, '/b/events-0');
  assert.deepEqual(world.moved, [log]);
  await write(world, log, `v${written++}`);
  assert.deepEqual(await values(world, log), numbered(0, written));
  assert.ok(!world.list('/a').includes('events-0'));
  await world.time.advance(1_000);
  assert.deepEqual(
    world.list('/a').filter(name => name.startsWith('events')),
    [],
  );
  assert.equal((await world.shutDown()).isClean, true);
  await world.start();
  const reopened = await world.log({}, CONFIG);
  assert.equal(reopened.directory, '/b/events-0');
  assert.deepEqual(await values(world, reopened), numbered(0, written));
});

test('a move shows its lag, follows truncations, and ends when the log is moved back', async () => {
  const { world, log } = await begin(100, SLOW, LARGE_SEGMENTS);
  for (let index = 0; index < 5; index++) {
    append(log, batchOf('large', { valueBytes: 500_000 }), EPOCH);
    await world.durable(log);
  }
  assert.equal(await move(world, '/b'), undefined);
  await world.time.advance(10);
  const [copy] = world.directories.describe()[1]!.futureLogs;
  assert.ok(copy !== undefined && copy.lag > 0n && copy.lag < log.endOffset);
  assert.equal(copy.lag, log.endOffset - copy.log.endOffset);
  assert.match(copy.log.directory, /^\/b\/events-0\.[0-9a-f]{32}-future$/);
  ok(await world.run(log.truncateTo(asOffset(50n))));
  assert.equal(copy.log.endOffset, 50n);
  assert.equal(await move(world, '/a'), undefined);
  assert.deepEqual(world.directories.describe()[1]!.futureLogs, []);
  await world.time.advance(1_000);
  assert.deepEqual(
    world.list('/b').filter(name => name.startsWith('events')),
    [],
  );
  assert.equal(log.directory, '/a/events-0');
  assert.deepEqual(await values(world, log), numbered(0, 50));
  assert.deepEqual(world.moved, []);
});

test('a move ends, whenever the log is truncated to before its start', async () => {
  for (let delayMs = 0; ; delayMs += 0.1) {
    const { world, log } = await begin(3);
    ok(log.incrementLogStartOffset(asOffset(2n), 'DeleteRecords'));
    ok(await world.run(world.directories.storeLogStart(log)));
    await move(world, '/b');
    await world.time.advance(delayMs);
    if (world.moved.length > 0) return;
    ok(await world.run(log.truncateTo(asOffset(0n))));
    await world.time.runUntil(() => world.moved.length > 0, { limitMs: 2_000 });
    assert.deepEqual([log.directory, log.logStartOffset, log.endOffset], ['/b/events-0', 0n, 0n]);
  }
});

test('a log moves again and again while it is read, compacted and scrubbed', async () => {
  const properties = { 'log.cleaner.io.buffer.size': '1000', 'log.cleaner.backoff.ms': '10' };
  const compact = { compact: true, delete: false };
  const config = { ...CONFIG, cleanupPolicy: compact, minCleanableDirtyRatio: 0 };
  const { world, log } = await begin(0, properties, config);
  let written = 0;
  let isOver = false;
  const again = async (task: () => Promise<unknown>): Promise<void> => {
    while (!isOver) {
      await task();
      await wait(world.clock, 1);
    }
  };
  const bounds = { maxBytes: 3_000, minOneBatch: true };
  const work = Promise.all([
    again(async () => ok(await log.read(asOffset(0n), { ...bounds, upTo: log.endOffset }))),
    again(async () => ok(await log.reads.offsetForTimestamp(1n))),
    again(async () => {
      const { damage, segments } = log;
      for (const segment of [...segments]) await damage.inspect(segment);
      assert.equal(damage.foundCount, 0);
    }),
    again(async () => {
      append(log, batchOf(`v${written++}`, { key: `k${written % 7}`, valueBytes: 300 }));
      assert.equal(await log.awaitDurable(log.endOffset), undefined);
      log.setHighWatermark(log.endOffset);
    }),
  ]);
  for (let moves = 1; moves <= 12; moves++) {
    await world.time.advance(moves % 3 === 0 ? 200 : 20);
    assert.equal(await move(world, moves % 2 === 1 ? '/b' : '/a'), undefined);
    await world.time.runUntil(() => world.moved.length === moves);
  }
  isOver = true;
  await world.run(work);
  assert.notEqual(world.said('compacted a log').length, 0);
  assert.notEqual(world.said('a compaction was stopped').length, 0);
  assert.deepEqual(world.failures, []);
  const latest = await values(world, log, asOffset(BigInt(written - 7)));
  assert.deepEqual(latest, numbered(written - 7, written));
});

test('producers and their transactions continue after a move', async () => {
  const { world, log } = await begin(3);
  const opened = () => batchOf('v3', { ...from(7n, 0), isTransactional: true });
  append(log, opened());
  // The first batch of another producer is on its way while the log moves.
  const first = { producerId: asProducerId(8n), producerEpoch: asProducerEpoch(0), baseSequence: 0 };
  const transaction = ok(log.producerGate.beginTransaction(first, 'v2'));
  await world.durable(log);
  log.setHighWatermark(log.endOffset);
  assert.equal(await move(world, '/b'), undefined);
  await moved(world);
  assert.equal(log.lastStableOffset, 3n);
  assert.equal(append(log, opened()).isDuplicate, true);
  const batch = batchOf('v4', { ...from(8n, 0), isTransactional: true });
  ok(log.appendAsLeader(batch, { leaderEpoch: EPOCH, origin: 'client', transaction }));
  for (const producer of [7n, 8n]) {
    ok(log.appendAsLeader(markerOf('ABORT', producer), { leaderEpoch: EPOCH, origin: 'coordinator' }));
  }
  await world.durable(log);
  log.setHighWatermark(log.endOffset);
  assert.equal(log.lastStableOffset, log.endOffset);
  const aborted = ok(await world.run(log.reads.abortedTransactions(asOffset(0n), log.endOffset)));
  assert.deepEqual(
    aborted.map(({ producerId, firstOffset }) => [producerId, firstOffset]),
    [
      [7n, 3n],
      [8n, 4n],
    ],
  );
});

test('a log that starts in the middle of a batch can be moved, and so can an empty one', async () => {
  const { world, log } = await begin(0);
  append(log, batchOf('v0', { count: 10 }), EPOCH);
  await write(world, log, 'v1');
  log.beginLeaderEpoch(asLeaderEpoch(9));
  ok(log.incrementLogStartOffset(asOffset(4n), 'DeleteRecords'));
  assert.equal(await move(world, '/b'), undefined);
  await moved(world);
  assert.deepEqual([log.logStartOffset, log.endOffset, log.highWatermark], [4n, 11n, 11n]);
  assert.equal(log.latestLeaderEpoch, 9);
  world.kill();
  await world.start();
  const reopened = await world.log({}, CONFIG);
  assert.deepEqual(
    [reopened.directory, reopened.logStartOffset, reopened.endOffset],
    ['/b/events-0', 4n, 11n],
  );
  const empty = await world.log({ index: 1 }, CONFIG);
  await world.run(world.directories.registered());
  const [from, to] = empty.directory.startsWith('/a') ? ['/a', '/b'] : ['/b', '/a'];
  assert.equal(await world.run(world.directories.moveLog('events', asPartitionIndex(1), to)), undefined);
  await moved(world);
  assert.equal(empty.directory, `${to}/events-1`);
  assert.ok(!world.list(from).includes('events-1'));
});

test('impossible moves are refused, and a log that is created later goes to the requested directory', async () => {
  const { world, log } = await begin(1, { 'log.dirs': '/a,/b,/d', 'cordoned.log.dirs': '/d' });
  assert.equal((await move(world, '/d'))?.code, Errors.INVALID_REPLICA_ASSIGNMENT);
  assert.equal((await move(world, '/c'))?.code, Errors.LOG_DIR_NOT_FOUND);
  assert.equal((await move(world, 'b'))?.code, Errors.LOG_DIR_NOT_FOUND);
  const later = asPartitionIndex(7);
  const refused = await world.run(world.directories.moveLog('events', later, '/a'));
  assert.equal(refused?.code, Errors.REPLICA_NOT_AVAILABLE);
  assert.equal((await world.log({ index: 7 })).directory, '/a/events-7');
  assert.equal(await move(world, '/b'), undefined);
  assert.equal(await world.delete(), undefined);
  assert.ok(log.failure !== undefined);
  for (const directory of ['/a', '/b']) {
    const left = world.list(directory).filter(name => /^events-0(?!.*-delete$)/.test(name));
    assert.deepEqual(left, [], 'the copy goes with the log');
  }
});

test('a move that was interrupted by a restart starts over', async () => {
  for (const isClean of [true, false]) {
    const { world, log } = await begin(20, SLOW, LARGE_SEGMENTS);
    for (const value of ['v20', 'v21']) append(log, batchOf(value, { valueBytes: 900_000 }), EPOCH);
    await world.durable(log);
    assert.equal(await move(world, '/b'), undefined);
    await world.time.advance(2_000);
    if (isClean) assert.equal((await world.shutDown()).isClean, true);
    else world.kill();
    world.configure({ 'log.dirs': '/a,/b' });
    await world.start();
    const reopened = await world.log({}, CONFIG);
    assert.equal(reopened.directory, '/a/events-0');
    await world.run(world.directories.registered());
    await moved(world);
    assert.equal(reopened.directory, '/b/events-0');
    assert.deepEqual(await values(world, reopened), numbered(0, 22));
    await world.time.advance(1_000);
    const left = ['/a', '/b'].flatMap(path => world.list(path).filter(name => name.startsWith('events')));
    assert.deepEqual(left, ['events-0']);
  }
});

test('a crash at any moment of a move leaves one log, with all acknowledged records', async () => {
  const random = new SeededRandom(1);
  let hasMoved = false;
  for (let crashAt = 0; !hasMoved; crashAt += 1 + Math.floor(random.fraction() * 3)) {
    const { world, log } = await begin(30);
    // The last records are only in memory, and the log starts in the middle of a segment.
    ok(log.incrementLogStartOffset(asOffset(3n), 'DeleteRecords'));
    ok(await world.run(world.directories.storeLogStart(log)));
    let written = 30;
    world.crashAfter(crashAt, crashAt % 3 === 0 ? 'drop-unsynced' : { random });
    try {
      await move(world, '/b');
      while (world.moved.length === 0) await write(world, log, `v${written++}`);
      for (let more = 0; more < 3; more++) await write(world, log, `v${written++}`);
      hasMoved = true;
    } catch (error) {
      if (!world.disk.isDead) throw error;
      written--;
    }
    world.device.faults = undefined;
    world.kill();
    await world.start();
    const reopened = await world.log({}, CONFIG);
    assert.equal(reopened.logStartOffset, 3n);
    assert.deepEqual([...world.directories.wholeLogs()], [reopened]);
    const found = await values(world, reopened);
    // The last record was written, but perhaps not acknowledged.
    const first = Number(found[0]!.slice(1));
    assert.ok(first <= 3, `${crashAt}: ${found[0]}`);
    assert.deepEqual(found.slice(0, written - first), numbered(first, written), `crash at ${crashAt}`);
    await write(world, reopened, 'v999');
    await world.run(world.directories.registered());
    await world.time.advance(1_000);
    const logs = ['/a', '/b'].flatMap(path => world.list(path).filter(name => name === 'events-0'));
    assert.deepEqual(logs, ['events-0'], `crash at ${crashAt}`);
    assert.equal((await values(world, reopened)).at(-1), 'v999');
  }
});
