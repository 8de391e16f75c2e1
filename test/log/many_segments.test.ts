import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TRANSACTION_INDEX_ENTRY_BYTES } from '../../src/log/indexes/abort_digest.ts';
import { DamagedIndex } from '../../src/log/indexes/damaged_index.ts';
import { PAGE_ENTRIES } from '../../src/log/indexes/index_pages.ts';
import type { PartitionLog } from '../../src/log/partition_log.ts';
import { Segment } from '../../src/log/segments/segment.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { asOffset } from '../../src/model/ids.ts';
import { DiskError } from '../../src/model/ports.ts';
import { append, batchOf, EPOCH, from, LogWorld, markerOf, NOW, ok, refused } from '../support/log_world.ts';

const TRANSACTION_INDEX = '00000000000000000000.txnindex';
const at = (offset: number) => asOffset(BigInt(offset));

/** Appends a record and its abort marker. */
function abort(log: PartitionLog, timestamp = NOW): void {
  const epoch = Number(log.endOffset);
  append(log, batchOf('t', { isTransactional: true, timestamp, ...from(1n, 0, epoch) }));
  ok(
    log.appendAsLeader(markerOf('ABORT', 1n, { epoch, timestamp }), {
      leaderEpoch: EPOCH,
      origin: 'coordinator',
    }),
  );
}

async function roll(world: LogWorld, log: PartitionLog): Promise<void> {
  await world.durable(log);
  ok(log.roll());
  ok(await world.run(log.checkpoint()));
}

/** The first offsets of the aborted transactions in a range. */
async function aborted(world: LogWorld, log: PartitionLog, start: number, end: number): Promise<number[]> {
  const found = ok(await world.run(log.reads.abortedTransactions(at(start), at(end))));
  return found.map(({ firstOffset }) => Number(firstOffset));
}

/** A log after a clean restart, with `count` aborts in its first segment. */
async function withAborts(count: number, { isClosed = true } = {}) {
  const world = new LogWorld();
  const log = await world.open();
  for (let left = count; left > 0; left--) abort(log);
  if (isClosed) await roll(world, log);
  return { world, log: await world.reopen(log) };
}

test('a request visits few of many segments', async t => {
  const world = new LogWorld();
  const log = await world.open();
  for (let index = 0n; index < 200n; index++) {
    append(log, batchOf('a', { timestamp: NOW + index }));
    await roll(world, log);
  }
  const ask = async () => {
    assert.equal(ok(await world.run(log.reads.offsetForTimestamp(NOW + 190n)))?.offset, 190n);
    assert.equal(await world.run(log.reads.offsetForTimestamp(NOW + 200n)), undefined);
    assert.equal(ok(await world.run(log.reads.maxTimestamp()))?.offset, 199n);
    assert.deepEqual(await aborted(world, log, 0, 1), []);
    assert.equal(log.sizeBytes, 200 * batchOf('a').length);
  };
  await ask();
  const names = ['sizeBytes', 'mayHaveAborts', 'knownLargestTimestamp'] as const;
  const getters = names.map(name => t.mock.getter(Segment.prototype, name));
  await ask();
  for (const { mock } of getters) assert.ok(mock.callCount() < 20, `${mock.callCount()} visits`);
});

test('lookups agree with a model through rolls, truncations, deletions and restarts', async () => {
  const world = new LogWorld();
  const below = (limit: number) => Buffer.from(world.random.bytes(2)).readUInt16BE() % limit;
  let log = await world.open();
  /** Each entry stands for two offsets. */
  const pairs: { timestamp: bigint; isAborted: boolean }[] = [];
  for (let step = 0; step < 400; step++) {
    const pair = { timestamp: NOW + BigInt(step + below(60)), isAborted: below(5) === 0 };
    if (pair.isAborted) abort(log, pair.timestamp);
    else append(log, batchOf('a', { count: 2, timestamp: pair.timestamp }));
    pairs.push(pair);
    await world.durable(log);
    const choice = below(20);
    let first = Number(log.logStartOffset) / 2;
    if (choice < 9) await roll(world, log);
    else if (choice === 9) log = await world.reopen(log, { logStartOffset: log.logStartOffset });
    else if (choice === 10) {
      pairs.length = Math.max(first + 1, pairs.length - below(6));
      ok(await world.run(log.truncateTo(at(2 * pairs.length))));
    } else if (choice === 11) {
      first = Math.min(pairs.length - 1, first + below(6));
      log.setHighWatermark(at(2 * first));
      ok(log.incrementLogStartOffset(at(2 * first), 'DeleteRecords'));
      if (below(2) === 0) ok(await world.run(log.deleteOldSegments()));
    }
    const start = first + below(pairs.length - first);
    const wanted = pairs[start]!.timestamp;
    const expected = pairs.findIndex(({ timestamp }, index) => index >= first && timestamp >= wanted);
    assert.equal(ok(await world.run(log.reads.offsetForTimestamp(wanted)))?.offset, at(2 * expected));
    const latest = ok(await world.run(log.reads.maxTimestamp()))!;
    assert.ok(pairs.slice(first).every(({ timestamp }) => timestamp <= latest.timestamp));
    assert.deepEqual(
      await aborted(world, log, 2 * start, 2 * pairs.length),
      pairs.flatMap(({ isAborted }, index) => (isAborted && index >= start ? [2 * index] : [])),
    );
    assert.equal(
      log.sizeBytes,
      log.segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
    );
  }
});

test('a transaction index is read by page, also after a rebuild, a truncation and a crash', async () => {
  const { world, log } = await withAborts(16 * PAGE_ENTRIES);
  assert.deepEqual(await aborted(world, log, 1021, 1025), [1020, 1022, 1024]);
  assert.ok(world.services.indexCache.sizeBytes < world.content(TRANSACTION_INDEX).length / 2);
  await world.run(log.segments[0]!.rebuildIndexes());
  ok(await world.run(log.truncateTo(at(3000))));
  abort(log);
  await world.durable(log);
  const all = Array.from({ length: 1501 }, (_, index) => 2 * index);
  assert.deepEqual(await aborted(world, log, 0, 4000), all);
  world.crash();
  assert.deepEqual(await aborted(world, await world.open(), 0, 4000), all);
});

test('a damaged page of a transaction index is never skipped, and the next start rebuilds it', async () => {
  const { world, log } = await withAborts(10 * PAGE_ENTRIES);
  const position = 4096 * TRANSACTION_INDEX_ENTRY_BYTES;
  world.put(
    TRANSACTION_INDEX,
    world.content(TRANSACTION_INDEX).fill(0, position, position + TRANSACTION_INDEX_ENTRY_BYTES),
  );
  const result = await world.run(log.reads.abortedTransactions(at(8192), at(8194)));
  assert.equal(refused(result).code, Errors.KAFKA_STORAGE_ERROR);
  world.kill();
  assert.deepEqual(await aborted(world, await world.open({ isClean: true }), 8192, 8194), [8192]);
});

test('a failed write after a recovery loses no aborts from below the recovery point', async () => {
  const { world } = await withAborts(100, { isClosed: false });
  world.kill();
  const log = await world.open();
  abort(log);
  world.device.faults = ({ kind, path }) =>
    kind === 'write' && path.endsWith('.txnindex') ? { code: 'EIO' } : undefined;
  refused(await world.run(log.close()));
  world.device.faults = undefined;
  world.kill();
  assert.equal((await aborted(world, await world.open(), 0, 1000)).length, 101);
});

test('a failing disk does not pass for a segment without aborts', async t => {
  const { world, log } = await withAborts(1);
  const sizeOf = world.disk.fileSizeBytes.bind(world.disk);
  t.mock.method(world.disk, 'exists', () => false);
  t.mock.method(world.disk, 'fileSizeBytes', (path: string) => {
    if (path.endsWith(TRANSACTION_INDEX)) throw new DiskError('EIO', path, 'input/output error');
    return sizeOf(path);
  });
  const open = world.disk.open.bind(world.disk);
  t.mock.method(world.disk, 'open', (...[path, mode]: Parameters<typeof open>) => {
    if (path.endsWith(TRANSACTION_INDEX)) throw new DiskError('EIO', path, 'input/output error');
    return open(path, mode);
  });
  assert.equal(
    refused(await world.run(log.reads.abortedTransactions(at(0), at(2)))).code,
    Errors.KAFKA_STORAGE_ERROR,
  );
});

test('a removed segment does not pass for one without aborts', async () => {
  const segment = (await withAborts(1)).log.segments[0]!;
  segment.remove();
  assert.throws(() => segment.transactionIndex(), DamagedIndex);
});

test('a rebuild that a truncation overtakes leaves the index files alone', async t => {
  const { world, log } = await withAborts(200);
  const segment = log.segments[0]!;
  const before = Buffer.from(world.content('00000000000000000000.log'));
  let finishRead = () => {};
  const held = new Promise<Buffer>(resolve => {
    finishRead = () => resolve(before);
  });
  t.mock.method(segment.file, 'read', () => held, { times: 1 });
  const rebuilt = segment.rebuildIndexes();
  ok(await world.run(log.truncateTo(at(100))));
  await roll(world, log);
  const files = () => world.names().map(name => world.content(name).toString('hex'));
  const truncated = files();
  finishRead();
  await world.run(rebuilt);
  assert.deepEqual(files(), truncated);
});

for (const isClean of [true, false]) {
  test(`aborts are found again after all index files were deleted, ${isClean ? 'with' : 'without'} a clean stop`, async () => {
    const { world, log } = await withAborts(100);
    const recoveryPoint = log.endOffset;
    await world.run(log.close());
    for (const name of world.names())
      if (name.endsWith('index')) world.disk.remove(`${log.directory}/${name}`);
    world.kill();
    assert.equal((await aborted(world, await world.open({ isClean, recoveryPoint }), 0, 1000)).length, 100);
  });
}
