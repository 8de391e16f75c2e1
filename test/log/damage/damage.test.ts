import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fillerOf, openGapsIn } from '../../../src/log/files/holes.ts';
import { storedTopicId } from '../../../src/log/files/partition_metadata.ts';
import type { PartitionLog } from '../../../src/log/partition_log.ts';
import { Errors } from '../../../src/model/error_codes.ts';
import { failed } from '../../../src/model/failure.ts';
import { asLeaderEpoch, asOffset, asUuid } from '../../../src/model/ids.ts';
import type { RecordBatch } from '../../../src/records/record_batch.ts';
import { splitBatches } from '../../../src/records/split_batches.ts';
import {
  append,
  batchOf,
  from,
  LOG_DIRECTORY,
  LogWorld,
  markerOf,
  ok,
  refused,
  shown,
} from '../../support/log_world.ts';
import { PartitionWorld, producerBatch, stateOf } from '../../support/partition_world.ts';

const config = { segmentBytes: 700, indexIntervalBytes: 100 };
const FIRST = '00000000000000000000.log';

/** A stopped log with 12 batches in several segments and three leader epochs. */
async function stopped(isClean: boolean, { segmentBytes } = config) {
  const world = new LogWorld();
  const log = await world.open({ config: { ...config, segmentBytes } });
  for (let index = 0; index < 12; index++) {
    append(log, batchOf(`v${index}`, { count: 2, valueBytes: 30 }), asLeaderEpoch(Math.floor(index / 5)));
    await world.durable(log);
  }
  await world.time.advance(1_000);
  const batches = await world.batches(log);
  if (isClean) world.recoveryPoint = ok(await world.run(log.close()));
  world.kill();
  return { world, batches, epochs: log.leaderEpochs };
}

function flip(world: LogWorld, { buffer }: RecordBatch, byte: number): void {
  const name = world.names().find(each => each.endsWith('.log') && world.content(each).includes(buffer))!;
  world.device.flipBit(
    `${LOG_DIRECTORY}/${name}`,
    world.content(name).indexOf(buffer) + byte,
    (byte + 1) % 8,
  );
}

/** Reads as a consumer does, until the log ends or refuses. */
async function readable(world: LogWorld, log: PartitionLog, start = 0n): Promise<Buffer[]> {
  const found: Buffer[] = [];
  for (let offset = asOffset(start); offset < log.endOffset; ) {
    const bounds = { maxBytes: 400, upTo: log.endOffset, minOneBatch: true };
    const read = await world.run(Promise.resolve(log.read(offset, bounds)));
    if (failed(read)) {
      assert.equal(read.code, Errors.REPLICA_NOT_AVAILABLE);
      break;
    }
    assert.ok(read.nextOffset > offset);
    found.push(...read.chunks.flatMap(chunk => bytesOf(splitBatches(chunk).batches)));
    offset = read.nextOffset;
  }
  return found;
}

const bytesOf = (batches: readonly RecordBatch[]) => batches.map(({ buffer }) => Buffer.from(buffer));

for (const isClean of [true, false]) {
  test(`a flipped bit costs no other batch after ${isClean ? 'a clean stop' : 'a kill'}, and can be repaired`, async () => {
    for (const index of [0, 5, 10, 11]) {
      for (const byte of [0, 5, 7, 8, 10, 11, 12, 15, 16, 18, 23, 26, 50, 70]) {
        const { world, batches, epochs } = await stopped(isClean);
        const batch = batches[index]!;
        const what = `batch ${index}, byte ${byte}`;
        flip(world, batch, byte);
        const log = await world.open({ config, isClean });
        assert.deepEqual([log.endOffset, log.leaderEpochs], [24n, epochs], what);
        assert.deepEqual(await readable(world, log), bytesOf(batches.slice(0, index)), what);
        assert.deepEqual(
          await readable(world, log, batch.nextOffset),
          bytesOf(batches.slice(index + 1)),
          what,
        );
        const place = log.damage.places[0]!;
        const own = await world.run(log.repair.ownBatches(place));
        assert.deepEqual(bytesOf(own), byte <= 16 ? bytesOf([batch]) : [], what);
        assert.ok(await world.run(log.repair.overwrite(place, [batch])), what);
        assert.deepEqual(await readable(world, log), bytesOf(batches), what);
      }
    }
  });
}

test('a raised offset right after a damaged batch does not cost the rest of the log', async () => {
  const oneSegment = { ...config, segmentBytes: 10_000 };
  for (const byte of [0, 70]) {
    const { world, batches } = await stopped(false, oneSegment);
    flip(world, batches[2]!, byte);
    flip(world, batches[3]!, 6);
    const log = await world.open({ config: oneSegment });
    assert.equal(log.endOffset, 24n, `byte ${byte}`);
    const holes = log.damage.places.map(({ hole }) => [hole.offset, hole.endOffset]);
    assert.deepEqual(holes, [[4n, 10n]], 'the batch that the raised one overlaps is in doubt too');
    assert.deepEqual(await readable(world, log, 10n), bytesOf(batches.slice(5)));
  }
});

test('lost batches are kept in a file and skipped, and stay known after a restart', async () => {
  const { world, batches } = await stopped(false);
  const damaged = world.content(FIRST).fill(0, 150, 400);
  world.put(FIRST, damaged);
  let log = await world.open({ config });
  assert.equal(append(log, batchOf('new'), asLeaderEpoch(3)).firstOffset, 24n);
  await world.run(log.repair.updateFiles());
  log = await world.reopen(log, { config });
  const place = log.damage.places[0]!;
  assert.ok(await world.run(log.repair.skip(place)));
  const lost = '00000000000000000002-00000000000000000006.lost';
  assert.deepEqual(world.content(lost), damaged.subarray(place.hole.position, place.hole.endPosition));
  assert.deepEqual(world.content(FIRST), damaged);
  assert.deepEqual(log.replacement.closedSegments, []);
  const served = await world.batches(log);
  assert.deepEqual(shown(served.filter(batch => batch.recordCount === 2)), shown(batches.toSpliced(1, 2)));
  assert.ok(await world.run(log.repair.rewrite(place.segment, new Map())));
  assert.deepEqual(log.damage.places, []);
  const [open] = served.flatMap(({ buffer }) => openGapsIn(buffer));
  assert.deepEqual(open, { offset: 2n, endOffset: 6n });
  const bounds = { maxBytes: 1, upTo: log.endOffset, minOneBatch: true, needsRecords: true };
  const atGap = ok(await world.run(Promise.resolve(log.read(asOffset(2n), bounds))));
  assert.equal(atGap.nextOffset, 8n, 'a consumer gets the next records');
  const accepted = fillerOf({ ...open!, leaderEpoch: served[1]!.partitionLeaderEpoch });
  assert.deepEqual(bytesOf(await world.batches(log)), bytesOf(served.with(1, accepted)));
});

test('a producer whose last batch is damaged goes on after the repair', async () => {
  const world = new PartitionWorld();
  let log = await world.open();
  for (const sequence of [0, 1]) append(log, batchOf('a', from(1n, sequence)));
  await world.time.advance(100);
  const last = (await world.batches(log))[1]!;
  world.kill();
  flip(world, last, 65);
  log = await world.open();
  const partition = world.newPartition();
  partition.apply(stateOf({ leaderEpoch: log.latestLeaderEpoch! }));
  partition.opened(log);
  const refused = await partition.produce(producerBatch(from(1n, 2)), { requiredAcks: -1 });
  assert.equal(failed(refused) && refused.code, Errors.KAFKA_STORAGE_ERROR);
  await world.run(log.repair.overwrite(log.damage.places[0]!, [last]));
  assert.equal(append(log, batchOf('a', from(1n, 2))).firstOffset, 2n);
});

test('a log start inside a batch of an epoch that was never stored is no damage', async () => {
  const world = new LogWorld();
  let log = await world.open();
  append(log, batchOf('a'), asLeaderEpoch(1));
  world.recoveryPoint = ok(await world.run(log.close()));
  world.kill();
  log = await world.open();
  append(log, batchOf('b', { count: 2 }), asLeaderEpoch(2));
  append(log, batchOf('c'), asLeaderEpoch(3));
  await world.durable(log);
  log.setHighWatermark(log.endOffset);
  assert.equal(log.incrementLogStartOffset(asOffset(2n), 'DeleteRecords'), undefined);
  world.recoveryPoint = log.recoveryPoint;
  world.kill();
  log = await world.open({ logStartOffset: asOffset(2n), highWatermark: asOffset(4n) });
  assert.deepEqual([log.damage.foundCount, log.endOffset], [0, 4n]);
});

test('a log start at the end of a gap does not make the batch after it look misplaced', async () => {
  const world = new LogWorld();
  const log = await world.open();
  const leaderEpoch = asLeaderEpoch(0);
  const one = asOffset(1n);
  ok(log.appendAsFollower(batchOf('a', { baseOffset: one, leaderEpoch }), { leaderEpoch }));
  await world.durable(log);
  world.crash();
  // The recovery point follows the log start.
  const again = await world.open({ logStartOffset: one, recoveryPoint: one });
  assert.deepEqual([again.endOffset, again.damage.foundCount], [2n, 0]);
});

test('a wrong offset of the last batch is damage also if all records are deleted', async () => {
  const { world, batches } = await stopped(false);
  flip(world, batches.at(-1)!, 6);
  const end = asOffset(24n);
  const log = await world.open({ config, logStartOffset: end, recoveryPoint: end });
  assert.equal(log.endOffset, end);
});

test('a flipped epoch of a deleted batch does not become that of the records after it', async () => {
  for (const deleted of [0, 1, 2]) {
    const world = new LogWorld();
    const log = await world.open();
    for (const epoch of [0, 0, 1, 1, 2]) append(log, batchOf('a'), asLeaderEpoch(epoch));
    const batches = await world.batches(log);
    const logStartOffset = asOffset(3n);
    log.setHighWatermark(log.endOffset);
    log.incrementLogStartOffset(logStartOffset, 'DeleteRecords');
    await world.durable(log);
    await world.time.advance(1_000);
    world.kill();
    flip(world, batches[deleted]!, 14);
    const again = await world.open({ logStartOffset });
    assert.deepEqual(again.leaderEpochs, log.leaderEpochs, `batch ${deleted}`);
  }
});

test('a lowered epoch of a live batch does not refute that of the batch before it', async () => {
  const world = new LogWorld();
  const log = await world.open();
  for (const [index, epoch] of [4, 5, 5].entries()) append(log, batchOf(`v${index}`), asLeaderEpoch(epoch));
  const { buffer } = (await world.batches(log))[2]!;
  world.kill();
  world.device.flipBit(`${LOG_DIRECTORY}/${FIRST}`, world.content(FIRST).indexOf(buffer) + 15, 0);
  assert.deepEqual((await world.open()).leaderEpochs, log.leaderEpochs);
});

test('a lowered epoch does not refute that of a deleted batch which the synced mark confirms', async () => {
  const world = new LogWorld();
  const log = await world.open();
  for (const [index, epoch] of [4, 5].entries()) append(log, batchOf(`v${index}`), asLeaderEpoch(epoch));
  await world.durable(log);
  await world.time.advance(1_000);
  append(log, batchOf('v2'), asLeaderEpoch(5));
  const { buffer } = (await world.batches(log))[2]!;
  const logStartOffset = asOffset(2n);
  world.kill();
  world.device.flipBit(`${LOG_DIRECTORY}/${FIRST}`, world.content(FIRST).indexOf(buffer) + 15, 0);
  const again = await world.open({ logStartOffset });
  assert.deepEqual(again.leaderEpochs, [{ leaderEpoch: 5, startOffset: 2n }]);
});

test('a large hole is repaired in steps', async () => {
  const { world, batches } = await stopped(false);
  world.put(FIRST, world.content(FIRST).fill(0, 0, 400));
  const log = await world.open({ config });
  for (const batch of batches.slice(0, 3))
    assert.ok(await world.run(log.repair.overwrite(log.damage.places[0]!, [batch])));
  assert.deepEqual(await readable(world, log), bytesOf(batches));
});

test('a repaired marker aborts its transaction, also if the process ends during the repair', async () => {
  for (const isInterrupted of [false, true]) {
    const world = new LogWorld();
    let log = await world.open({ config });
    for (const [sequence, type] of (['ABORT', 'COMMIT', 'COMMIT'] as const).entries()) {
      append(log, batchOf('t', { valueBytes: 300, isTransactional: true, ...from(1n, sequence) }));
      ok(
        log.appendAsLeader(markerOf(type, 1n), {
          leaderEpoch: log.latestLeaderEpoch!,
          origin: 'coordinator',
        }),
      );
      await world.durable(log);
    }
    await world.time.advance(1_000);
    const aborted = () => world.run(log.reads.abortedTransactions(asOffset(0n), log.endOffset));
    const [before, marker, intact] = [await aborted(), (await world.batches(log))[1]!, world.content(FIRST)];
    world.kill();
    flip(world, marker, 65);
    log = await world.open({ config });
    assert.ok(failed(await aborted()));
    await world.run(log.repair.updateFiles());
    if (isInterrupted) world.put(FIRST, intact);
    else {
      await world.run(log.repair.overwrite(log.damage.places[0]!, [marker]));
      await world.run(log.repair.updateFiles());
      assert.deepEqual(await aborted(), before);
    }
    log = await world.reopen(log, { config });
    assert.deepEqual(await aborted(), before);
  }
});

test('a file that lacks synced records is reported, and a torn write is not', async () => {
  for (const isTorn of [true, false]) {
    const { world } = await stopped(false);
    const name = world.names().findLast(each => each.endsWith('.log'))!;
    const content = world.content(name);
    world.put(name, isTorn ? Buffer.concat([content, content.subarray(0, 90)]) : content.subarray(0, -9));
    const { endOffset, damage } = await world.open({ config });
    assert.deepEqual(
      [endOffset, damage.losses],
      isTorn ? [24n, []] : [22n, [{ offset: 22n, endOffset: 24n }]],
    );
  }
});

test('a truncation by a release that does not know the mark is no loss', async () => {
  const { world } = await stopped(true);
  const mark = world.content('.synced');
  const log = await world.open({ config, isClean: true });
  ok(await world.run(log.truncateTo(asOffset(4n))));
  world.put('.synced', mark);
  assert.equal((await world.reopen(log, { config })).damage.needsCare, false);
});

test('a torn write after a truncation is not damage', async () => {
  const { world } = await stopped(false);
  const log = await world.open({ config });
  ok(await world.run(log.truncateTo(asOffset(5n))));
  world.crash();
  world.put(FIRST, Buffer.concat([world.content(FIRST), Buffer.alloc(200)]));
  const { endOffset, damage } = await world.open({ config });
  assert.deepEqual([endOffset, damage.needsCare], [4n, false]);
});

test('a truncation ends at its offset although a header before it is damaged', async () => {
  const world = new LogWorld();
  const log = await world.open();
  for (let index = 0; index < 5; index++) append(log, batchOf(`v${index}`));
  await world.durable(log);
  const batches = await world.batches(log);
  flip(world, batches[0]!, 16);
  ok(await world.run(log.truncateTo(asOffset(4n))));
  assert.equal(world.content(FIRST).length, 4 * batches[0]!.sizeBytes);
});

test('records whose fsync failed without a mark are on the disk after the next start', async () => {
  const world = new LogWorld();
  let log = await world.open();
  append(log, batchOf('synced'));
  await world.durable(log);
  world.device.faults = ({ kind }) => (kind === 'sync' ? { code: 'EIO' } : undefined);
  append(log, batchOf('failed', { valueBytes: 100_000 }));
  assert.ok(failed(await world.run(log.awaitSynced())));
  world.device.faults = undefined;
  world.kill();
  world.disk.remove(`${LOG_DIRECTORY}/.failed-sync`);
  await world.durable(await world.open());
  world.crash();
  log = await world.open();
  assert.equal((await readable(world, log)).length, 2);
});

test('the topic id is on the disk after the next start, although its first fsync failed', async () => {
  const topicId = asUuid('AjOVQ7krQTGX2FvG6Prx1g');
  for (let seed = 0; seed < 16; seed++) {
    const world = new LogWorld({ seed });
    world.device.faults = ({ kind }) => (kind === 'sync' ? { code: 'EIO' } : undefined);
    const log = await world.open({ topicId });
    append(log, batchOf('failed'));
    assert.ok(failed(await world.run(log.awaitSynced())));
    world.device.faults = undefined;
    world.kill();
    if (seed % 2 === 1) world.disk.remove(`${LOG_DIRECTORY}/.failed-sync`);
    await world.durable(await world.open({ topicId }));
    world.crash();
    assert.equal(storedTopicId(world.disk, LOG_DIRECTORY), topicId, `seed ${seed}`);
  }
});

test('a log remembers write caching until its records are synced without it', async () => {
  const world = new LogWorld();
  let log = await world.open({ config: { writeCaching: true } });
  for (const expected of [true, false]) {
    append(log, batchOf('a'));
    await world.durable(log);
    world.crash();
    log = await world.open();
    assert.equal(log.completeness, expected ? 'unproven' : 'complete');
  }
});

test('records that an earlier release wrote after a truncation are no damage, also after its crash', async () => {
  const { world } = await stopped(true);
  const mark = world.content('.synced');
  const log = await world.open({ config, isClean: true });
  ok(await world.run(log.truncateTo(asOffset(20n))));
  append(log, batchOf('newer'), asLeaderEpoch(3));
  ok(await world.run(log.close()));
  world.kill();
  world.put('.synced', mark);
  const { damage, endOffset, latestLeaderEpoch } = await world.open({ config });
  assert.deepEqual([damage.needsCare, endOffset, latestLeaderEpoch], [false, 21n, 3]);
});

for (const compact of [false, true]) {
  test(`a bit that flips after its batch was read is never served${compact ? ' from a compacted log' : ''}`, async () => {
    for (const index of [0, 3, 5, 10]) {
      for (const byte of [0, 5, 7, 8, 10, 11, 12, 15, 16, 18, 23, 26, 35, 50, 70]) {
        const { world, batches } = await stopped(true);
        const log = await world.open({
          config: { ...config, cleanupPolicy: { compact, delete: true } },
          isClean: true,
        });
        for (const segment of log.segments) await world.run(log.damage.inspect(segment));
        assert.deepEqual(await readable(world, log), bytesOf(batches));
        flip(world, batches[index]!, byte);
        const what = `batch ${index}, byte ${byte}`;
        assert.deepEqual(await readable(world, log, batches[index]!.baseOffset), [], what);
        assert.deepEqual(await readable(world, log), bytesOf(batches.slice(0, index)), what);
        assert.ok(log.damage.isWaiting, what);
      }
    }
  });
}

for (const [what, byte, bit] of [
  ['a lowered offset', 7, 1],
  ['a wrong leader epoch', 15, 2],
] as const) {
  test(`${what} is not served from an inspected segment with gaps`, async () => {
    const world = new LogWorld();
    const compacted = { config: { cleanupPolicy: { compact: true, delete: false } } };
    let log = await world.open(compacted);
    const leaderEpoch = asLeaderEpoch(0);
    for (const offset of [0n, 5n, 10n, 20n])
      ok(
        log.appendAsFollower(batchOf('a', { baseOffset: asOffset(offset), count: 5, leaderEpoch }), {
          leaderEpoch,
        }),
      );
    log = await world.reopen(log, compacted);
    await world.run(log.damage.inspect(log.segments[0]!));
    const readAt = (offset: bigint) =>
      world.run(
        Promise.resolve(log.read(asOffset(offset), { maxBytes: 1, upTo: log.endOffset, minOneBatch: true })),
      );
    const [batch] = ok(await readAt(12n)).chunks;
    world.device.flipBit(`${LOG_DIRECTORY}/${FIRST}`, world.content(FIRST).indexOf(batch!) + byte, bit);
    assert.ok(failed(await readAt(10n)));
    assert.ok(log.damage.isWaiting);
  });
}

test('a lookup by time does not pass damaged records', async () => {
  const { world, batches } = await stopped(true);
  flip(world, batches[0]!, 36);
  const log = await world.open({ config, isClean: true });
  assert.equal(refused(await world.run(log.reads.offsetForTimestamp(0n))).code, Errors.REPLICA_NOT_AVAILABLE);
});
