import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { sseCrc32c } from '../../src/io/sse_crc32c.ts';
import { crc32c, portableCrc32c, preferCrc32c } from '../../src/records/crc32c.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import fc from '../support/properties.ts';

const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };
const fits =
  process.arch === 'x64' &&
  header.glibcVersionRuntime !== undefined &&
  fs.readFileSync('/proc/cpuinfo', 'latin1').includes('sse4_2');

test('the binary for SSE 4.2 gives the checksum of any part of a buffer', {
  skip: !fits && 'needs Linux x64 with glibc and SSE 4.2',
}, () => {
  const fast = sseCrc32c();
  assert.ok(fast);
  const all = new SeededRandom(1).bytes(300_000);
  const length = fc.oneof(fc.nat(1_000), fc.nat(280_000));
  fc.assert(
    fc.property(fc.nat(20_000), length, fc.nat(2 ** 32 - 1), (at, count, initial) => {
      const bytes = all.subarray(at, at + count);
      return fast(bytes, initial) === portableCrc32c(bytes, initial) && fast(bytes) === portableCrc32c(bytes);
    }),
  );
});

test('the binary is not used on an unknown CPU, or on one without SSE 4.2', context => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'cpu-'));
  context.after(() => fs.rmSync(folder, { recursive: true }));
  const file = path.join(folder, 'cpuinfo');
  assert.equal(sseCrc32c(file), undefined);
  for (const line of ['', 'flags\t\t: fpu sse sse2 ssse3 sse4_1 sse4a', 'Features\t: fp asimd crc32']) {
    fs.writeFileSync(file, `processor\t: 0\n${line}\n`);
    assert.equal(sseCrc32c(file), undefined, line);
  }
});

test('a preferred checksum is loaded after the first bytes, and gets whole batches', context => {
  const preferred = context.mock.fn(portableCrc32c);
  const load = context.mock.fn(() => preferred);
  preferCrc32c(load);
  const batch = new SeededRandom(1).bytes(100_000);
  crc32c(batch.subarray(0, 1_000));
  assert.equal(load.mock.callCount(), 0);
  for (let round = 0; round < 3; round++) assert.equal(crc32c(batch), portableCrc32c(batch));
  assert.equal(load.mock.callCount(), 1);
  assert.equal(preferred.mock.calls.at(-1)?.arguments[0], batch);
});
