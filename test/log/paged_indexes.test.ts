import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EntryBuffer } from '../../src/log/indexes/entry_buffer.ts';
import { IndexCache } from '../../src/log/indexes/index_cache.ts';
import { IndexPages, PAGE_ENTRIES } from '../../src/log/indexes/index_pages.ts';
import type { PartitionLog } from '../../src/log/partition_log.ts';
import { asOffset } from '../../src/model/ids.ts';
import { append, batchOf, LOG_DIRECTORY, LogWorld, NOW, ok } from '../support/log_world.ts';
import fc from '../support/properties.ts';

const config = { indexIntervalBytes: 0 };
const FILES = ['00000000000000000000.index', '00000000000000000000.timeindex'];
const RECORDS = 4 * PAGE_ENTRIES;

/** Appends batches of one record. `times` is the model: the timestamp at each offset. */
async function grow(world: LogWorld, log: PartitionLog, times: bigint[], count: number): Promise<void> {
  for (let left = count; left > 0; left--) {
    const timestamp = NOW - 100_000n + BigInt(10 * times.length + (world.random.bytes(1)[0]! % 16));
    append(log, batchOf('a', { timestamp }));
    times.push(timestamp);
  }
  await world.durable(log);
}

async function compare(world: LogWorld, log: PartitionLog, times: readonly bigint[]): Promise<void> {
  assert.equal(log.endOffset, BigInt(times.length));
  for (let offset = times.length - 1; offset >= 0; offset -= 171) {
    const found = ok(await world.run(log.reads.offsetForTimestamp(times[offset]!)));
    assert.equal(found?.offset, BigInt(times.findIndex(time => time >= times[offset]!)));
    const bounds = { maxBytes: 1, upTo: log.endOffset, minOneBatch: true };
    const read = ok(await world.run(Promise.resolve(log.read(asOffset(BigInt(offset)), bounds))));
    assert.equal(read.chunks[0]?.readBigInt64BE(0), BigInt(offset));
  }
}

test('a search by page finds the last intact entry, with few reads and without a cache', () => {
  const count = 64 * PAGE_ENTRIES + 7;
  const file = Buffer.alloc(4 * count);
  for (let entry = 0; entry < count; entry++) file.writeInt32BE(entry, 4 * entry);
  fc.assert(
    fc.property(fc.array(fc.nat(62)), fc.integer({ min: -1, max: count - 1 }), (damaged, wanted) => {
      const isDamaged = (entry: number) => damaged.includes(Math.floor(entry / PAGE_ENTRIES));
      let reads = 0;
      const pages = new IndexPages(new IndexCache(0), 4, (from, to) => {
        reads++;
        return isDamaged(from + 1) ? undefined : file.subarray(4 * from, 4 * to);
      });
      const entries = new EntryBuffer(4, file);
      entries.release(count, pages);
      let expected = wanted;
      while (isDamaged(expected)) expected--;
      entries.truncateAfter(entries.floor((bytes, at) => bytes.readInt32BE(at) <= wanted));
      assert.equal(entries.count, expected + 1);
      assert.equal(entries.last?.bytes.readInt32BE(entries.last.at) ?? -1, expected);
      assert.ok(reads <= 7 + damaged.length);
    }),
  );
});

for (const [seed, damage] of ['none', 'zeros', 'garbage', 'removed'].entries()) {
  test(`paged indexes agree with a model through truncation, restart and crash; damage: ${damage}`, async () => {
    const world = new LogWorld({ seed, tailCacheBytes: 0 });
    const times: bigint[] = [];
    let log = await world.open({ config });
    await grow(world, log, times, RECORDS);
    log = await world.reopen(log, { config });
    assert.ok(world.services.indexCache.sizeBytes < 12_000, 'a clean start keeps only the ends');
    await grow(world, log, times, 10);
    for (const name of FILES) {
      const fill = damage === 'zeros' ? 0 : world.random.bytes(64);
      if (damage === 'removed') world.disk.remove(`${LOG_DIRECTORY}/${name}`);
      else if (damage !== 'none') world.put(name, world.content(name).fill(fill, 7000, 7064));
    }
    await compare(world, log, times);
    log = await world.reopen(log, { config });
    await compare(world, log, times);
    times.length = 900;
    ok(await world.run(log.truncateTo(asOffset(900n))));
    await grow(world, log, times, 300);
    await compare(world, log, times);
    log = await world.reopen(log, { config });
    await grow(world, log, times, 10);
    world.crash();
    await compare(world, await world.open({ config }), times);
  });
}

test('a damaged page of a closed segment is rebuilt after a search has met it', async () => {
  const world = new LogWorld({ tailCacheBytes: 0 });
  const options = { config: { ...config, segmentBytes: (RECORDS - 10) * batchOf('a').length } };
  const times: bigint[] = [];
  let log = await world.open(options);
  await grow(world, log, times, RECORDS);
  for (const name of FILES) {
    log = await world.reopen(log, options);
    const intact = Buffer.from(world.content(name));
    world.put(name, Buffer.from(intact).fill(255, 7000, 7064));
    await compare(world, log, times);
    assert.deepEqual(world.content(name), intact);
  }
});
