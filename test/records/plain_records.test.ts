import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildBatch } from '../../src/records/build_batch.ts';
import { checkPlainRecords, type PlainRecords } from '../../src/records/plain_records.ts';
import { eachRecordOf } from '../../src/records/read_records.ts';
import type { RecordBatch } from '../../src/records/record_batch.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { pick } from '../support/mutate.ts';

/** The same facts from the reader of all records; undefined if it refuses them, or offsets are not consecutive. */
function read(batch: RecordBatch, bytes: Buffer): PlainRecords | undefined {
  const deltas: number[] = [];
  let hasAllKeys = true;
  let isConsecutive = true;
  const failure = eachRecordOf(batch, bytes, ({ hasKey, index, offsetDelta, timestampDelta }) => {
    deltas.push(Number(timestampDelta));
    hasAllKeys &&= hasKey;
    isConsecutive &&= offsetDelta === index;
  });
  if (failure !== undefined || !isConsecutive) return undefined;
  return { hasAllKeys, smallestDelta: Math.min(...deltas), largestDelta: Math.max(...deltas) };
}

function randomBatch(random: SeededRandom): RecordBatch {
  const below = (limit: number) => random.below(limit);
  const field = () =>
    random.chance(0.2) ? null : Buffer.from(random.bytes(below(pick([3, 3, 3, 90, 9_000], random))));
  return buildBatch(
    Array.from({ length: 1 + below(4) }, () => ({
      timestamp: BigInt(1e12 + below(pick([2, 1_000, 1_000_000], random))),
      key: field(),
      value: field(),
      headers: Array.from({ length: below(3) }, () => ({ key: 'k'.repeat(below(3)), value: field() })),
    })),
  );
}

test('records as producers make them are plain', () => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 1_000; round++) {
    const batch = randomBatch(random);
    const plain = checkPlainRecords(batch.payload, batch.recordCount);
    assert.ok(plain !== undefined);
    assert.deepEqual(plain, read(batch, batch.payload));
  }
});

test('damaged records are plain only if the reader of all records finds the same in them', () => {
  const random = new SeededRandom(2);
  const outcomes = { plain: 0, other: 0 };
  for (let round = 0; round < 40_000; round++) {
    const batch = randomBatch(random);
    const whole = batch.payload;
    const bytes = random.chance(0.1) ? whole.subarray(0, -pick([1, 2, 3], random)) : whole;
    for (let changes = pick([1, 1, 2, 4], random); changes > 0; changes--) {
      const at = Math.floor(random.fraction() * Math.min(bytes.length, pick([12, 40, Infinity], random)));
      bytes[at] = pick([0, 1, 2, 3, 0x7f, 0x80, 0x81, 0xff, bytes[at]! + 2, bytes[at]! - 2], random);
    }
    const plain = checkPlainRecords(bytes, batch.recordCount);
    outcomes[plain === undefined ? 'other' : 'plain']++;
    if (plain !== undefined) assert.deepEqual(plain, read(batch, bytes), `round ${round}`);
  }
  assert.ok(outcomes.plain > 4_000 && outcomes.other > 4_000, JSON.stringify(outcomes));
});

test('no records, fewer or more than declared, and numbers of four bytes are not plain', () => {
  const record = { timestamp: 0n, key: null, value: null };
  const { payload } = buildBatch([record, record]);
  for (const count of [-1, 0, 1, 3, 2 ** 31 - 1]) assert.equal(checkPlainRecords(payload, count), undefined);
  assert.equal(checkPlainRecords(Buffer.alloc(0), 0), undefined);
  const late = buildBatch([record, { ...record, timestamp: 2n ** 20n }]);
  assert.equal(checkPlainRecords(late.payload, 2), undefined);
});
