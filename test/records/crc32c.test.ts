import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32c, nativeCrc32c, portableCrc32c } from '../../src/records/crc32c.ts';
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
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.nat(300), (bytes, splitAt) => {
      const whole = native!(bytes);
      const [one, two] = [bytes.subarray(0, splitAt), bytes.subarray(splitAt)];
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
