import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { LogConfig } from '../../src/log/log_config.ts';
import { type ErrorCode, Errors } from '../../src/model/error_codes.ts';
import { Failure, failed } from '../../src/model/failure.ts';
import { checkProducedRecords } from '../../src/records/check_produced.ts';
import { CompressionType } from '../../src/records/record_batch.ts';
import { InvalidRecordsFailure } from '../../src/records/validate_records.ts';
import { batchByHand, type HandMadeBatch, type RecordFields, recordOf } from '../records/hand_made_batch.ts';
import { DAY_MS, EPOCH, LogWorld, NOW, ok } from '../support/log_world.ts';

/*
 * Sends batches with one wrong field to a leader, with each codec. The expected error codes are those of Kafka 4.3.1,
 * whose LogValidator was given the same batches, except where a comment says otherwise.
 */

const HOUR = 3_600_000n;

interface Case {
  readonly records?: readonly RecordFields[];
  /** Bytes after the last record. */
  readonly trailing?: Buffer;
  readonly header?: HandMadeBatch;
  readonly config?: Partial<LogConfig>;
  readonly expected: ErrorCode;
  /** The records that the response names. */
  readonly named?: readonly number[];
}

const compacted: Partial<LogConfig> = { cleanupPolicy: { compact: true, delete: false } };
const appendTime: Partial<LogConfig> = { messageTimestampType: 'LogAppendTime' };
const lastRecord = (fields: RecordFields): readonly RecordFields[] => [{}, {}, fields];
const firstRecord = (fields: RecordFields): readonly RecordFields[] => [fields, {}, {}];
const { INVALID_RECORD, INVALID_TIMESTAMP, NONE, UNSUPPORTED_COMPRESSION_TYPE } = Errors;

const CASES: Readonly<Record<string, Case>> = {
  'a good batch': { expected: NONE },
  'a base offset above 0': { header: { baseOffset: 5n }, expected: INVALID_RECORD },
  'a record count above that of the records': { header: { recordCount: 4 }, expected: INVALID_RECORD },
  'a record count below that of the records': { header: { recordCount: 2 }, expected: INVALID_RECORD },
  'a record count of 0': { header: { recordCount: 0 }, expected: INVALID_RECORD },
  'a negative record count': { header: { recordCount: -1 }, expected: INVALID_RECORD },
  'a last offset that does not match the count': { header: { lastOffsetDelta: 5 }, expected: INVALID_RECORD },
  'no largest timestamp': { header: { maxTimestamp: -1n }, expected: NONE },
  'the largest timestamp of the first record': { header: { maxTimestamp: NOW }, expected: NONE },
  'a largest timestamp in the future': { header: { maxTimestamp: NOW + 1000n * HOUR }, expected: NONE },
  'a control batch': { header: { attributes: 0x20 }, expected: INVALID_RECORD },
  'LogAppendTime set by the producer': { header: { attributes: 8 }, expected: NONE },
  'LogAppendTime set by the producer, without a timestamp': {
    header: { attributes: 8, maxTimestamp: -1n },
    expected: INVALID_TIMESTAMP,
    named: [0, 1, 2],
  },
  'LogAppendTime set by the producer, in a topic with LogAppendTime': {
    header: { attributes: 8 },
    config: appendTime,
    expected: INVALID_TIMESTAMP,
    named: [0, 1, 2],
  },
  'a delete horizon': { header: { attributes: 0x40 }, expected: NONE },
  'unknown attributes': { header: { attributes: 0x4080 }, expected: NONE },
  'a producer id without a sequence': {
    header: { producerId: 7n, producerEpoch: 0, baseSequence: -1 },
    expected: INVALID_RECORD,
  },
  'a record from the future, with a header that hides it': {
    records: lastRecord({ timestampDelta: 2n * HOUR }),
    expected: INVALID_TIMESTAMP,
    named: [2],
  },
  'a record that is too old, with a header that hides it': {
    records: lastRecord({ timestampDelta: -2n * HOUR }),
    config: { messageTimestampBeforeMaxMs: Number(HOUR) },
    expected: INVALID_TIMESTAMP,
    named: [2],
  },
  'timestamps out of bounds, in a topic with LogAppendTime': {
    records: lastRecord({ timestampDelta: 2n * HOUR }),
    config: appendTime,
    expected: NONE,
  },
  'records without a key in a compacted topic': {
    records: [{}, { key: null }, { key: null }],
    config: compacted,
    expected: INVALID_RECORD,
    named: [1, 2],
  },
  'a missing key and a timestamp out of bounds': {
    records: [{ key: null, timestampDelta: 2n * HOUR }, {}, {}],
    config: compacted,
    expected: INVALID_RECORD,
    named: [0],
  },
  'bytes after the last record': { trailing: Buffer.from([0, 0, 0]), expected: INVALID_RECORD },
  'a value that ends early': { trailing: recordOf(3).subarray(0, -2), expected: INVALID_RECORD },
  'a varint that ends early': { trailing: Buffer.from([0x20, 0, 0x80]), expected: INVALID_RECORD },
  // Kafka accepts these three if they are compressed, and its consumers fail.
  'a record length above its fields': { records: firstRecord({ length: 40 }), expected: INVALID_RECORD },
  'a record length below its fields': { records: firstRecord({ length: 4 }), expected: INVALID_RECORD },
  'a negative record length': { records: firstRecord({ length: -3 }), expected: INVALID_RECORD },
  'bytes after the fields of a record': {
    records: firstRecord({ tail: Buffer.from('abc') }),
    expected: INVALID_RECORD,
  },
  'a header without a key': {
    records: lastRecord({ headers: [[null, Buffer.from('x')]] }),
    expected: INVALID_RECORD,
  },
  'a negative number of headers': { records: lastRecord({ headerCount: -1 }), expected: INVALID_RECORD },
  'more headers than there are': { records: lastRecord({ headerCount: 9 }), expected: INVALID_RECORD },
  'attributes of a record': { records: firstRecord({ attributes: 1 }), expected: NONE },
  'records without timestamps': {
    records: [{ timestampDelta: 0n }, { timestampDelta: 0n }, { timestampDelta: 0n }],
    header: { baseTimestamp: -1n, maxTimestamp: NOW },
    expected: NONE,
  },
  'timestamps below -1': { header: { baseTimestamp: -50n, maxTimestamp: NOW }, expected: NONE },
  // Without compression Kafka keeps these offsets, and otherwise it answers UNKNOWN_SERVER_ERROR.
  'offsets with gaps': { records: [{}, { offsetDelta: 2 }, { offsetDelta: 4 }], expected: NONE },
  'offsets that fall': { records: [{ offsetDelta: 2 }, {}, { offsetDelta: 0 }], expected: NONE },
};

function batchOfCase({ records = [{}, {}, {}], trailing, header }: Case, compression: CompressionType) {
  const bytes = records.map((fields, index) => recordOf(index, fields));
  return batchByHand(trailing === undefined ? bytes : [...bytes, trailing], {
    baseTimestamp: NOW,
    maxTimestamp: NOW + 2n,
    compression,
    ...header,
  });
}

async function produce(buffer: Buffer, config: Partial<LogConfig> = {}) {
  const world = new LogWorld();
  const log = await world.open({ config });
  const batch = checkProducedRecords(buffer, 9);
  const result = failed(batch)
    ? batch
    : log.appendAsLeader(batch.buffer, { leaderEpoch: EPOCH, origin: 'client' });
  return { log, result, batches: await world.batches(log) };
}

for (const [codec, compression] of Object.entries(CompressionType)) {
  describe(`a produced batch with ${codec}`, () => {
    for (const [what, each] of Object.entries(CASES)) {
      test(`${what}: ${Object.entries(Errors).find(([, code]) => code === each.expected)![0]}`, async () => {
        const { result, batches } = await produce(batchOfCase(each, compression).buffer, each.config);
        if (each.expected !== NONE) {
          assert.ok(result instanceof Failure);
          assert.equal(result.code, each.expected, result.message);
          const named = result instanceof InvalidRecordsFailure ? result.recordErrors : [];
          assert.deepEqual(
            named.map(error => error.batchIndex),
            each.named ?? [],
          );
          assert.deepEqual(batches, []);
          return;
        }
        assert.ok(!failed(result), String(result));
        const [batch] = batches;
        assert.equal(batch!.isCrcValid(), true);
        assert.equal(batch!.lastOffsetDelta, 2);
        assert.equal(batch!.recordCount, 3);
        const isAppendTime = each.config?.messageTimestampType === 'LogAppendTime';
        assert.equal(batch!.attributes, isAppendTime ? compression | 8 : compression);
        const hasTimes = (each.header?.baseTimestamp ?? NOW) >= 0n;
        const { maxTimestamp } = batch!;
        if (isAppendTime) assert.ok(maxTimestamp >= NOW && maxTimestamp < NOW + HOUR);
        else assert.equal(maxTimestamp, hasTimes ? NOW + 2n : -1n);
      });
    }

    if (compression !== CompressionType.none) {
      // Kafka answers UNKNOWN_SERVER_ERROR. Producers retry neither of the two errors.
      for (const [what, payload] of [
        ['bytes that the codec did not write', Buffer.from('garbage and more garbage')],
        ['no bytes', Buffer.alloc(0)],
      ] as const) {
        test(`${what} instead of the records`, async () => {
          const { result } = await produce(
            batchOfCase({ header: { payload }, expected: NONE }, compression).buffer,
          );
          assert.ok(result instanceof Failure);
          assert.equal(result.code, INVALID_RECORD);
        });
      }
    }
  });
}

test('an unknown codec is refused', async () => {
  for (const attributes of [5, 6, 7]) {
    const { result } = await produce(batchOfCase({ header: { attributes }, expected: NONE }, 0).buffer);
    assert.ok(result instanceof Failure);
    assert.equal(result.code, UNSUPPORTED_COMPRESSION_TYPE);
  }
});

for (const [codec, compression] of Object.entries(CompressionType)) {
  for (const maxTimestamp of [-1n, NOW - 9n * HOUR]) {
    test(`a timestamp lookup finds records with ${codec} if their header has the largest timestamp ${maxTimestamp}`, async () => {
      const world = new LogWorld();
      const log = await world.open({});
      for (let batch = 0n; batch < 3n; batch++) {
        const baseTimestamp = NOW - 1000n + batch * 10n;
        const records = Array.from({ length: 10 }, (_, index) => recordOf(index));
        const { buffer } = batchByHand(records, { compression, baseTimestamp, maxTimestamp });
        const result = log.appendAsLeader(buffer, { leaderEpoch: EPOCH, origin: 'client' });
        assert.ok(!failed(result), String(result));
      }
      const found = await world.time.run(log.reads.offsetForTimestamp(NOW - 985n));
      assert.ok(found !== undefined && !failed(found));
      assert.equal(found.offset, 15n);
      const latest = await world.time.run(log.reads.maxTimestamp());
      assert.ok(latest !== undefined && !failed(latest));
      assert.deepEqual([latest.offset, latest.timestamp], [29n, NOW - 971n]);
    });
  }
}

test('a duplicate without a timestamp in its header is recognized, even after a restart and the expiry check', async () => {
  const world = new LogWorld();
  const batch = () =>
    batchByHand([recordOf(0), recordOf(1)], {
      compression: CompressionType.lz4,
      baseTimestamp: NOW,
      maxTimestamp: -1n,
      producerId: 7n,
      producerEpoch: 0,
      baseSequence: 0,
    }).buffer;
  let log = await world.open({});
  const options = { leaderEpoch: EPOCH, origin: 'client' } as const;
  ok(log.appendAsLeader(batch(), options));
  assert.equal(log.expireProducers(), 0);
  assert.equal(ok(log.appendAsLeader(batch(), options)).isDuplicate, true);
  log = await world.reopen(log);
  assert.equal(log.expireProducers(), 0);
  assert.equal(ok(log.appendAsLeader(batch(), options)).isDuplicate, true);
});

test('records that an earlier release stored with no largest timestamp are kept as long as others', async () => {
  const world = new LogWorld();
  const log = await world.open({ config: { retentionMs: DAY_MS } });
  const stored = batchByHand([recordOf(0)], {
    compression: CompressionType.lz4,
    baseTimestamp: NOW,
    maxTimestamp: -1n,
  });
  ok(log.appendAsFollower(stored.buffer, { leaderEpoch: EPOCH })!);
  log.setHighWatermark(log.endOffset);
  await world.time.advance(DAY_MS - 1000);
  assert.equal(ok(await world.time.run(log.deleteOldSegments())), 0);
  await world.time.advance(2000);
  assert.equal(ok(await world.time.run(log.deleteOldSegments())), 1);
});
