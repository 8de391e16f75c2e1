import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runsFor } from '../../../src/log/journal/read_journal.ts';
import { append, batchOf, LOG_DIRECTORY, LogWorld, refused, shown } from '../../support/log_world.ts';
import { JournalWorld } from './journal_world.ts';

test('no frame is replayed into the middle of another valid batch', async () => {
  const world = new LogWorld();
  const log = await world.open();
  append(log, batchOf('compacted', { valueBytes: 500 }));
  await world.durable(log);
  const frame = { ticket: 0, position: 100, bytes: batchOf('old') };
  assert.equal(
    await world.run(runsFor(world.disk, `${LOG_DIRECTORY}/${'0'.repeat(20)}.log`, [frame])),
    undefined,
  );
});

test('a topic that is named like the journal gets its folder at the next start, and keeps its records', async () => {
  const world = await JournalWorld.start(1);
  await world.writeAll();
  assert.match(refused(await world.tryLog({ topic: '.journal' })).message, /Restart this broker/);
  for (let starts = 0; starts < 3; starts++) {
    const before = await world.contents();
    world.crash();
    await world.startWith();
    const log = await world.log({ topic: '.journal' });
    await world.register();
    assert.deepEqual(await world.contents(), before);
    assert.equal(shown(await world.batches(log)).length, starts);
    world.appendTo(log);
    await world.durable(log);
    for (let writes = 0; writes < 5; writes++) await world.writeAll();
    assert.deepEqual(world.failures, []);
  }
});
