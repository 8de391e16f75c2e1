import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { FreedMemory, keepFreed } from '../../src/io/freed_memory.ts';
import { loadLibrary } from '../../src/records/load_native.ts';

const MIB = 2 ** 20;

test('freed memory is kept only after a stream of batches', () => {
  const keep = mock.fn();
  const memory = new FreedMemory(keep);
  memory.largeRead(255 * MIB);
  assert.equal(keep.mock.callCount(), 0);
  for (let read = 0; read < 600; read++) memory.largeRead(MIB);
  assert.equal(keep.mock.callCount(), 1);
});

test('glibc takes the options, and other systems go on without them', () => {
  assert.equal(keepFreed(), loadLibrary('libc.so.6') !== undefined);
});
