import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EntryBuffer } from '../../src/log/indexes/entry_buffer.ts';
import { IndexCache } from '../../src/log/indexes/index_cache.ts';
import { IndexPages, PAGE_ENTRIES } from '../../src/log/indexes/index_pages.ts';

test('a repeated search reads one page without a cache, and skips it if it was damaged since', () => {
  const count = 100 * PAGE_ENTRIES;
  const file = Buffer.from(Int32Array.from({ length: count + 1 }, (_, at) => at).buffer);
  const wanted = 37 * PAGE_ENTRIES + 9;
  let [reads, isDamaged] = [0, false];
  const pages = new IndexPages(new IndexCache(0), 4, (from, to) => {
    reads++;
    return isDamaged && from <= wanted && wanted < to ? undefined : file.subarray(4 * from, 4 * to);
  });
  const entries = new EntryBuffer(4, file.subarray(-4));
  entries.prepend(count, pages);
  const search = () => entries.floor((bytes, at) => bytes.readInt32LE(at) <= wanted)?.number;
  assert.equal(search(), wanted);
  reads = 0;
  assert.deepEqual([search(), reads], [wanted, 1]);
  isDamaged = true;
  assert.deepEqual([search(), entries.isDamaged], [37 * PAGE_ENTRIES - 1, true]);
});
