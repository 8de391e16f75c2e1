import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BufferPool } from '../../src/model/buffer_pool.ts';

const MIB = 1 << 20;

test('memory that was given back is used for reads of about the same size', () => {
  const buffers = new BufferPool(2);
  const first = buffers.take(MIB + 100);
  assert.equal(first.length, MIB + 100);
  const other = buffers.take(MIB + 100);
  assert.notEqual(other.buffer, first.buffer);
  buffers.give(first.subarray(5, 50));
  assert.notEqual(buffers.take(MIB / 4).buffer, first.buffer, 'a small read would waste it');
  assert.notEqual(buffers.take(3 * MIB).buffer, first.buffer, 'a large one does not fit');
  const again = buffers.take(MIB);
  assert.equal(again.buffer, first.buffer);
  assert.equal(again.length, MIB);
  assert.notEqual(buffers.take(MIB).buffer, first.buffer, 'it is in use');
});

test('memory is not used twice at once, although it was given back twice', () => {
  const buffers = new BufferPool();
  const buffer = buffers.take(MIB);
  buffers.give(buffer);
  buffers.give(buffer);
  assert.notEqual(buffers.take(MIB).buffer, buffers.take(MIB).buffer);
});

test('only some memory is kept', () => {
  const buffers = new BufferPool();
  const taken = Array.from({ length: 20 }, () => buffers.take(MIB));
  for (const buffer of taken) buffers.give(buffer);
  const old = new Set(taken.map(({ buffer }) => buffer));
  const kept = taken.filter(() => old.has(buffers.take(MIB).buffer));
  assert.ok(kept.length <= 8, `${kept.length} MB`);
});

test('memory that was used last stays, when the sizes change', () => {
  const buffers = new BufferPool();
  for (const small of Array.from({ length: 16 }, () => buffers.take(MIB / 2))) buffers.give(small);
  const large = buffers.take(4 * MIB);
  buffers.give(large);
  assert.equal(buffers.take(MIB / 2).buffer, large.buffer);
});

test('memory of others is never used', () => {
  const buffers = new BufferPool();
  for (const foreign of [Buffer.alloc(MIB), new BufferPool().take(MIB)]) {
    assert.equal(buffers.owns(foreign), false);
    buffers.give(foreign);
    assert.notEqual(buffers.take(MIB).buffer, foreign.buffer);
  }
});
