import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Errors } from '../../src/model/error_codes.ts';
import { failed } from '../../src/model/failure.ts';
import { RecordBatch } from '../../src/records/record_batch.ts';
import { append, batchOf, LogWorld, ok } from '../support/log_world.ts';

/** A log of three segments with one batch each. `replace` swaps the second for a copy, as a compaction does. */
async function compactable(world: LogWorld) {
  const config = { segmentBytes: 30_000, fileDeleteDelayMs: 0 };
  const written = await world.open({ config });
  for (let index = 0; index < 3; index++) {
    append(written, batchOf('x'.repeat(20_000)));
    await world.durable(written);
  }
  const log = await world.reopen(written, { config, highWatermark: written.endOffset });
  const old = log.segments[1]!;
  const content = old.file.readNow(0, old.sizeBytes);
  const { lastOffset, maxTimestamp, sizeBytes } = new RecordBatch(content);
  const cleaned = log.replacement.createSegment(old.baseOffset);
  cleaned.append(content, [{ lastOffset, maxTimestamp, sizeBytes, position: 0 }]);
  const replace = () => log.replacement.replace([old], [cleaned], { truncations: log.truncationCount });
  const read = async () => log.read(old.baseOffset, { maxBytes: 1, upTo: log.endOffset, minOneBatch: true });
  return { content, log, old, read, replace };
}

for (const [name, times] of Object.entries({ reads: { readMs: 100 }, fsyncs: { syncMs: 10 } })) {
  test(`a read survives the replacement of its segment, with slow ${name}`, async () => {
    const world = new LogWorld({ tailCacheBytes: 0, ...times });
    const { content, log, old, read, replace } = await compactable(world);
    const replacing = replace();
    while (log.segments.includes(old)) assert.deepEqual(ok(await world.run(read())).chunks, [content]);
    ok(await world.run(replacing));
    assert.deepEqual(world.diskErrors, []);
  });
}

test('a scrub survives the replacement of its segment', async context => {
  const world = new LogWorld({ readMs: 100 });
  const { log, old, replace } = await compactable(world);
  const read = old.file.readStored.bind(old.file);
  // The read waits in a queue until its file is gone.
  context.mock.method(old.file, 'readStored', async (position: number, length: number) => {
    ok(await replace());
    return read(position, length);
  });
  await world.run(log.damage.inspect(old));
  assert.deepEqual(log.damage.places, []);
  assert.ok(old.isDeleted);
});

test('a log fails if the file of a segment is missing', async () => {
  const world = new LogWorld({ tailCacheBytes: 0 });
  const { old, read } = await compactable(world);
  old.file.close();
  world.disk.remove(old.file.path);
  const result = await world.run(read());
  assert.equal(failed(result) && result.code, Errors.KAFKA_STORAGE_ERROR);
});
