import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LogFile } from '../../src/log/files/open_files.ts';
import type { LogRead } from '../../src/log/log_types.ts';
import type { PartitionLog } from '../../src/log/partition_log.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { type Failure, failed } from '../../src/model/failure.ts';
import { asOffset, type Offset } from '../../src/model/ids.ts';
import type { RecordBatch } from '../../src/records/record_batch.ts';
import { splitBatches } from '../../src/records/split_batches.ts';
import { SimulatedFileRange } from '../../src/simulation/simulated_file_range.ts';
import { append, batchOf, LogWorld, ok } from '../support/log_world.ts';

const MAX_BYTES = 150_000;
const SMALL_SEGMENTS = { segmentBytes: 400_000 };

async function filled(world: LogWorld, count: number): Promise<PartitionLog> {
  const log = await world.open({ config: SMALL_SEGMENTS });
  for (let index = 0; index < count; index++) {
    const size = Math.floor(world.random.fraction() ** 3 * 50_000);
    append(log, batchOf('x'.repeat(size), { count: 1 + Math.floor(world.random.fraction() * 3) }));
  }
  await world.durable(log);
  return log;
}

const boundsUpTo = (upTo: Offset) => ({
  maxBytes: MAX_BYTES,
  upTo,
  minOneBatch: true,
  isTrusting: true,
  maxRangeBytes: MAX_BYTES,
});

function read(world: LogWorld, log: PartitionLog, start: Offset, upTo = log.endOffset): Promise<LogRead> {
  return world.run(Promise.resolve(log.read(start, boundsUpTo(upTo)))).then(ok);
}

/** The batches that a connection would send. */
function sent({ chunks, range }: LogRead): RecordBatch[] {
  if (range === undefined) return chunks.flatMap(chunk => [...splitBatches(chunk).batches]);
  assert.ok(range instanceof SimulatedFileRange);
  assert.equal(chunks.length, 0);
  const { batches, endPosition, failure } = splitBatches(range.bytes(0, range.byteLength)!);
  assert.equal(failure, undefined);
  assert.equal(endPosition, range.byteLength, 'whole batches');
  range.release();
  return [...batches];
}

for (const seed of [1, 2, 3, 4]) {
  test(`parts of files have the same batches as reads, seed ${seed}`, async () => {
    const world = new LogWorld({ seed, tailCacheBytes: 0 });
    const log = await filled(world, 200);
    const all = await world.batches(log);
    for (const upTo of [log.endOffset, asOffset(log.endOffset / 2n), asOffset(3n)]) {
      const expected = all.filter(({ lastOffset }) => lastOffset < upTo).map(batch => batch.baseOffset);
      const found: bigint[] = [];
      let ranges = 0;
      for (let next = asOffset(0n), hasMore = true; hasMore; ) {
        const result = await read(world, log, next, upTo);
        if (result.range !== undefined) ranges++;
        const batches = sent(result);
        assert.ok(result.sizeBytes <= MAX_BYTES || batches.length === 1);
        if (batches.length === 0) break;
        found.push(...batches.map(batch => batch.baseOffset));
        next = asOffset(batches.at(-1)!.lastOffset + 1n);
        assert.ok(result.nextOffset >= next);
        hasMore = result.hasMore;
        assert.equal(hasMore, next < upTo);
      }
      assert.deepEqual(found, expected);
      if (upTo > 100n) assert.ok(ranges > 5, `${ranges} parts of files`);
    }
  });
}

test('the batch in the middle of which a read starts comes first', async () => {
  const world = new LogWorld({ tailCacheBytes: 0 });
  const log = await filled(world, 100);
  for (const batch of await world.batches(log)) {
    const [first] = sent(await read(world, log, asOffset(batch.lastOffset)));
    assert.equal(first?.baseOffset, batch.baseOffset);
  }
});

test('a consumer of large batches needs one read of the file for each part', async () => {
  const world = new LogWorld({ tailCacheBytes: 0 });
  const log = await world.open();
  for (let index = 0; index < 40; index++) append(log, batchOf('x'.repeat(10_000), { count: 3 }));
  await world.durable(log);
  let next = asOffset(sent(await read(world, log, asOffset(0n))).at(-1)!.lastOffset + 1n);
  let reads = 0;
  world.device.faults = ({ kind }) => {
    if (kind === 'read') reads++;
    return undefined;
  };
  for (let part = 0; part < 5; part++) {
    reads = 0;
    const result = await read(world, log, next);
    assert.equal(reads, 1);
    const batches = sent(result);
    assert.equal(batches[0]!.baseOffset, next);
    next = batches.at(-1)!.nextOffset;
  }
});

test('a log fails if its disk fails while a part of it is sent', async () => {
  const world = new LogWorld({ tailCacheBytes: 0 });
  const log = await filled(world, 100);
  const { range } = await read(world, log, asOffset(0n));
  assert.ok(range instanceof SimulatedFileRange);
  world.device.faults = ({ kind }) => (kind === 'read' ? { code: 'EIO' } : undefined);
  assert.equal(range.bytes(0, 10), undefined);
  assert.deepEqual(
    world.diskErrors.map(error => error.code),
    ['EIO'],
  );
  range.release();
});

/** A log whose batches all start at even positions, where the simulated disk has them in its cache. */
async function cachedLog(world: LogWorld): Promise<PartitionLog> {
  const log = await world.open({ config: SMALL_SEGMENTS });
  for (let index = 0; index < 60; index++) append(log, batchOf('x'.repeat(10_001)));
  await world.durable(log);
  assert.ok((await world.batches(log)).every(({ sizeBytes }) => sizeBytes % 2 === 0));
  return log;
}

function readAtOnce(log: PartitionLog, start: bigint): LogRead | Failure {
  const result = log.read(asOffset(start), boundsUpTo(log.endOffset));
  assert.ok(!(result instanceof Promise), `the read of offset ${start} waits`);
  return result;
}

test('a part of an old or the active segment is found at once if the cache has its start', async () => {
  const log = await cachedLog(new LogWorld({ tailCacheBytes: 0 }));
  for (const start of [5n, 42n]) {
    const batches = sent(ok(readAtOnce(log, start)));
    assert.deepEqual([batches[0]!.baseOffset, batches.length], [start, 14]);
  }
});

test('a log fails if its disk fails while a part of it is found', async () => {
  const world = new LogWorld({ tailCacheBytes: 0 });
  const log = await cachedLog(world);
  world.device.faults = ({ kind }) => (kind === 'read' ? { code: 'EIO' } : undefined);
  const result = readAtOnce(log, 5n);
  assert.equal(failed(result) && result.code, Errors.KAFKA_STORAGE_ERROR);
  assert.equal(world.diskErrors.length, 1);
});

test('all reads of the file for an urgent reader are urgent', async context => {
  const world = new LogWorld({ tailCacheBytes: 0 });
  const log = await filled(world, 100);
  const mocks = [
    context.mock.method(LogFile.prototype, 'read'),
    context.mock.method(LogFile.prototype, 'range'),
  ];
  for (const maxRangeBytes of [0, MAX_BYTES]) {
    const bounds = { ...boundsUpTo(log.endOffset), maxRangeBytes, isUrgent: true };
    sent(ok(await world.run(Promise.resolve(log.read(asOffset(0n), bounds)))));
  }
  for (const { mock } of mocks)
    assert.deepEqual([...new Set(mock.calls.map(call => call.arguments.at(-1)))], [true]);
});
