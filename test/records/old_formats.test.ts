import assert from 'node:assert/strict';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import { Errors } from '../../src/model/error_codes.ts';
import { failed, orThrow } from '../../src/model/failure.ts';
import { asOffset } from '../../src/model/ids.ts';
import { buildBatch } from '../../src/records/build_batch.ts';
import { compress } from '../../src/records/compression/compression.ts';
import { intactBatches } from '../../src/records/intact_batches.ts';
import { convertOldFormats } from '../../src/records/old_formats.ts';
import { readRecords } from '../../src/records/read_records.ts';
import { CompressionType } from '../../src/records/record_batch.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';

const LOG_APPEND_TIME = 8;

function sealed(bytes: Buffer): Buffer {
  bytes.writeUInt32BE(crc32(bytes.subarray(16)), 12);
  return bytes;
}

function message(
  magic: number,
  offset: number,
  value: Buffer | null,
  { attributes = 0, timestamp = 100 + offset } = {},
): Buffer {
  const head = Buffer.alloc(18 + 8 * magic);
  const fields = [Buffer.from('k'), value].flatMap(field => {
    const length = Buffer.alloc(4);
    length.writeInt32BE(field?.length ?? -1);
    return [length, field ?? Buffer.alloc(0)];
  });
  const bytes = Buffer.concat([head, ...fields]);
  bytes.writeBigInt64BE(BigInt(offset));
  bytes.writeInt32BE(bytes.length - 12, 8);
  [bytes[16], bytes[17]] = [magic, attributes];
  if (magic === 1) bytes.writeBigInt64BE(BigInt(timestamp), 18);
  return sealed(bytes);
}

function converted(bytes: Buffer, maxBytes = Infinity): string[] {
  return orThrow(intactBatches([orThrow(convertOldFormats(bytes, maxBytes))])).flatMap(batch =>
    orThrow(readRecords(batch, 1024 ** 2)).map(
      ({ key, offset, timestamp, value }) => `${offset} ${timestamp} ${key}=${value}`,
    ),
  );
}

const value = Buffer.from('v');

test('single messages keep their offsets, times and tombstones, beside batches', () => {
  const batch = buildBatch([{ timestamp: 7n, key: null, value }], { baseOffset: asOffset(9n) }).buffer;
  const bytes = Buffer.concat([
    message(0, 3, value),
    message(1, 5, null),
    batch,
    message(1, 10, value).subarray(0, 30),
  ]);
  assert.deepEqual(converted(bytes), ['3 -1 k=v', '5 105 k=null', '9 7 null=v']);
  assert.deepEqual(converted(bytes, 1), ['3 -1 k=v']);
});

for (const codec of ['gzip', 'snappy', 'lz4'] as const) {
  test(`messages in ${codec} get absolute offsets, also after a compaction`, () => {
    const attributes = CompressionType[codec];
    const wrapped = (magic: number, offsets: number[]) =>
      Buffer.from(compress(attributes, Buffer.concat(offsets.map(offset => message(magic, offset, value)))));
    const oldest = wrapped(0, [20, 23]);
    // The checksum of the header was wrong in format 0.
    if (codec === 'lz4') oldest[6]! ^= 1;
    assert.deepEqual(converted(message(0, 23, oldest, { attributes })), ['20 -1 k=v', '23 -1 k=v']);
    assert.deepEqual(converted(message(1, 23, wrapped(1, [1, 4]), { attributes })), [
      '20 101 k=v',
      '23 104 k=v',
    ]);
    const appended = message(1, 23, wrapped(1, [0, 1]), {
      attributes: attributes | LOG_APPEND_TIME,
      timestamp: 9,
    });
    assert.deepEqual(converted(appended), ['22 9 k=v', '23 9 k=v']);
  });
}

test('a damaged message is refused, and no bytes cause an exception', () => {
  const damaged = message(1, 0, value);
  damaged[damaged.length - 1]! ^= 1;
  const result = convertOldFormats(damaged, Infinity);
  assert.ok(failed(result) && result.code === Errors.CORRUPT_MESSAGE);
  const random = new SeededRandom(1);
  let refused = 0;
  for (let count = 0; count < 2_000; count++) {
    const magic = random.below(2);
    const inner = message(magic, 1, value);
    inner[random.below(inner.length)] = random.below(256);
    const plain = Buffer.concat([message(magic, 0, value), sealed(inner)]);
    const wrapper = message(magic, 5, Buffer.from(compress(CompressionType.gzip, plain)), {
      attributes: CompressionType.gzip,
    });
    refused += [sealed(inner), wrapper].filter(bytes => failed(convertOldFormats(bytes, Infinity))).length;
  }
  assert.ok(refused > 500);
});
