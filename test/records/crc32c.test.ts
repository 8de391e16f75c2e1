import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32c, folding, nativeCrc32c, portableCrc32c } from '../../src/records/crc32c.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import fc from '../support/properties.ts';

const native = nativeCrc32c();

test('all implementations give the published values', () => {
  const values: readonly [Buffer, number][] = [
    [Buffer.alloc(0), 0],
    [Buffer.from('123456789'), 0xe3069283],
    [Buffer.alloc(32), 0x8a9136aa],
    [Buffer.alloc(32, 0xff), 0x62a8ab43],
    [Buffer.from(Array.from({ length: 32 }, (_, index) => index)), 0x46dd794e],
  ];
  for (const [bytes, checksum] of values) {
    assert.equal(crc32c(bytes), checksum);
    assert.equal(portableCrc32c(bytes), checksum);
    if (native !== undefined) assert.equal(native(bytes), checksum);
  }
});

test('both implementations agree, in one call and in two', {
  skip: native === undefined && 'no native module',
}, () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.nat(300), (bytes, cut) => {
      const whole = native!(bytes);
      const [one, two] = [bytes.subarray(0, cut), bytes.subarray(cut)];
      return (
        portableCrc32c(bytes) === whole &&
        portableCrc32c(two, portableCrc32c(one)) === whole &&
        native!(two, native!(one)) === whole
      );
    }),
  );
});

test('the checksum stays the same when the implementation changes', () => {
  const bytes = Buffer.alloc(20 * 1024, 'batch');
  for (let time = 0; time < 10; time++) assert.equal(crc32c(bytes), portableCrc32c(bytes));
});

test('folding keeps the checksum of any part of a buffer, and leaves few bytes', () => {
  const all = new SeededRandom(1).bytes(300_000);
  let mostBytes = 0;
  const folded = folding((bytes, initial) => {
    mostBytes = Math.max(mostBytes, bytes.length);
    return portableCrc32c(bytes, initial);
  });
  const nearPieceEnd = fc.tuple(fc.integer({ min: 1, max: 5 }), fc.integer({ min: -40, max: 40 }));
  const length = fc.oneof(
    fc.integer({ min: 0, max: 280_000 }),
    nearPieceEnd.map(([pieces, more]) => pieces * 48 * 1024 + more),
  );
  fc.assert(
    fc.property(fc.nat(20_000), length, fc.integer({ min: 0, max: 2 ** 32 - 1 }), (at, count, initial) => {
      const bytes = all.subarray(at, at + count);
      return folded(bytes, initial) === portableCrc32c(bytes, initial);
    }),
  );
  assert.ok(mostBytes < 24 * 1024, `${mostBytes} bytes were not folded`);
});

test('only a large batch starts WebAssembly, and a process without it does not fold', context => {
  const start = context.mock.method(Reflect.get(globalThis, 'WebAssembly'), 'Instance', () => {
    throw new RangeError('Out of memory');
  });
  const bytes = new SeededRandom(1).bytes(100_000);
  const folded = folding(portableCrc32c);
  folded(bytes.subarray(0, 16_384));
  assert.equal(start.mock.callCount(), 0);
  for (let round = 0; round < 2; round++) assert.equal(folded(bytes), portableCrc32c(bytes));
  assert.equal(start.mock.callCount(), 1);
});
