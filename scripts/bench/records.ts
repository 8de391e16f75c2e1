/*
 * The cost of record batches: the leader's checks, splitting, building and reading, and each codec in its native and
 * its portable form. The best of many short rounds: other work on the machine only makes it slower.
 */

import { gunzipSync, gzipSync } from 'node:zlib';
import { buildBatch, type RecordInput } from '../../src/records/build_batch.ts';
import {
  checkProducedBytes,
  checkProducedHeader,
  checkProducedRecords,
} from '../../src/records/check_produced.ts';
import {
  compressLz4,
  decompressLz4,
  fastLz4,
  type Lz4Blocks,
  portableLz4,
} from '../../src/records/compression/lz4.ts';
import {
  compressSnappy,
  decompressSnappy,
  nativeSnappy,
  portableSnappy,
  type SnappyBlocks,
} from '../../src/records/compression/snappy.ts';
import { decompressZstd, nativeZstd, type ZstdCodec } from '../../src/records/compression/zstd.ts';
import { WebAssemblyZstd } from '../../src/records/compression/zstd_wasm.ts';
import { crc32c, portableCrc32c } from '../../src/records/crc32c.ts';
import { eachRecord, readRecords } from '../../src/records/read_records.ts';
import type { RecordBatch } from '../../src/records/record_batch.ts';
import { splitBatches } from '../../src/records/split_batches.ts';
import { type RecordRules, validateRecords } from '../../src/records/validate_records.ts';
import { describeMachine } from './runner/machine.ts';
import { benchmark } from './runner/options.ts';
import { rowPrinter } from './runner/table.ts';
import { bestNanoseconds } from './runner/timing.ts';

const ROUNDS = { warmUpMs: 200, roundMs: 5, rounds: 200, callsAtOnce: 1 };
const MAX_BYTES = 1 << 24;
const BATCH_BYTES = 128 * 1024;

const RULES: RecordRules = {
  needsKeys: false,
  compression: undefined,
  compressionLevel: undefined,
  earliestTimestamp: undefined,
  latestTimestamp: 1_800_000_000_000n,
  maxRecordBytes: MAX_BYTES,
};

/** Microseconds of one call, in the best round. */
const measure = (run: () => unknown): number => bestNanoseconds(run, ROUNDS) / 1000;

const WORDS =
  'order customer shipped pending amount address street 2026 Berlin Paris invoice total items'.split(' ');

/** Values as many logs hold them: JSON whose names repeat and whose contents differ. */
function value(index: number, sizeBytes: number): Buffer {
  let state = index + 1;
  const next = (below: number) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
  let text = `{"id":${index * 7919},"status":"${WORDS[next(6)]}"`;
  while (text.length < sizeBytes)
    text += `,"${WORDS[next(WORDS.length)]}":"${WORDS[next(WORDS.length)]} ${next(1e6)}"`;
  return Buffer.from(text.slice(0, sizeBytes));
}

function batchOf(recordBytes: number, batchBytes: number): RecordBatch {
  const count = Math.max(1, Math.floor(batchBytes / recordBytes));
  const records = Array.from({ length: count }, (_, index): RecordInput => {
    const key = Buffer.from(`key-${index}`);
    return { timestamp: 1_700_000_000_000n + BigInt(index), key, value: value(index, recordBytes - 18) };
  });
  return buildBatch(records);
}

const row = rowPrinter();

function digits(number: number): string {
  return number >= 100 ? number.toFixed(0) : number.toPrecision(2);
}

function benchChecks(): void {
  row('leader’s checks of a batch', 'form', 'checksum', 'header', 'records', 'all');
  for (const [what, recordBytes, batchBytes] of [
    ['128 KB, 128 records', 1024, BATCH_BYTES],
    ['128 KB, 1310 records', 100, BATCH_BYTES],
    ['1 KB, 1 record', 1024, 1024],
  ] as const) {
    const batch = batchOf(recordBytes, batchBytes);
    const steps = [
      () => checkProducedRecords(batch.buffer, 13),
      () => checkProducedBytes(batch, MAX_BYTES),
      () => checkProducedHeader(batch),
      () => validateRecords(batch, RULES),
    ];
    const all = () => steps.every(step => step() !== null);
    row(what, ...[...steps, all].map(step => `${digits(measure(step))} µs`));
  }
}

function benchBatches(): void {
  const batch = batchOf(1024, BATCH_BYTES);
  const small = batchOf(1024, 1024);
  const run = Buffer.concat(new Array<Buffer>(1000).fill(small.buffer));
  const records = readRecords(batch, MAX_BYTES) as RecordInput[];
  row('operation', 'per batch or record');
  row('split a run of 1 KB batches', `${digits(measure(() => splitBatches(run)))} ns a batch`);
  const perRecord = (run: () => unknown) =>
    `${digits((measure(run) * 1000) / batch.recordCount)} ns a record`;
  row(
    'build',
    perRecord(() => buildBatch(records)),
  );
  row(
    'read, as views',
    perRecord(() => eachRecord(batch, MAX_BYTES, () => true)),
  );
  row(
    'read, as objects',
    perRecord(() => readRecords(batch, MAX_BYTES)),
  );
  const { buffer } = batch;
  const checksums = {
    'as in a node': crc32c,
    portable: portableCrc32c,
  };
  for (const [name, checksum] of Object.entries(checksums))
    row(`CRC-32C, ${name}`, speed(measure(() => checksum(buffer))));
}

function speed(microseconds: number): string {
  return `${digits(BATCH_BYTES / microseconds)} MB/s`;
}

interface Codec {
  compress(bytes: Buffer): Buffer;
  decompress(bytes: Buffer): Buffer;
}

function snappyForm(blocks: SnappyBlocks): Codec {
  return {
    compress: bytes => compressSnappy(bytes, blocks),
    decompress: bytes => decompressSnappy(bytes, MAX_BYTES, blocks),
  };
}

function lz4Form(blocks: Lz4Blocks): Codec {
  return {
    compress: compressLz4,
    decompress: bytes => decompressLz4(bytes, MAX_BYTES, blocks),
  };
}

function benchCodecs(): void {
  const [snappy, lz4, zstd] = [nativeSnappy(), fastLz4(), nativeZstd()];
  const zstdForm = (codec: ZstdCodec): Codec => ({
    compress: bytes => codec.compress(bytes, undefined),
    decompress: bytes => decompressZstd(bytes, MAX_BYTES, { codec }),
  });
  const codecs: readonly (readonly [string, Codec | undefined])[] = [
    ['gzip, Node', { compress: bytes => gzipSync(bytes), decompress: bytes => gunzipSync(bytes) }],
    ['snappy, native', snappy && snappyForm(snappy)],
    ['snappy, portable', snappyForm(portableSnappy)],
    ['lz4, WebAssembly', lz4 && lz4Form(lz4)],
    ['lz4, portable', lz4Form(portableLz4)],
    ['zstd, Node', zstd && zstdForm(zstd)],
    ['zstd, WebAssembly', zstdForm(new WebAssemblyZstd())],
  ];
  const plain = batchOf(1024, BATCH_BYTES).payload.subarray(0, BATCH_BYTES);
  row('codec', 'compress', 'decompress', 'size left');
  for (const [name, codec] of codecs) {
    if (codec === undefined) continue;
    const compressed = codec.compress(plain);
    row(
      name,
      speed(measure(() => codec.compress(plain))),
      speed(measure(() => codec.decompress(compressed))),
      `${((compressed.length / plain.length) * 100).toFixed(0)} %`,
    );
  }
}

benchmark('records').parse();
console.log(describeMachine());
for (const bench of [benchChecks, benchBatches, benchCodecs]) {
  console.log();
  bench();
}
