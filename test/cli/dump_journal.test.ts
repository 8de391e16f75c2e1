import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { JournalWorld } from '../log/journal/journal_world.ts';
import { run } from '../support/command_line.ts';

test('dump-log shows the records that only the journal has, and the files of the journal', async t => {
  const world = await JournalWorld.start(1);
  await world.writeAll();
  await world.time.advance(1_000);
  world.crash();
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-dump-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  fs.mkdirSync(path.join(folder, 'events-0'));
  const names = [
    ...world.disk.list('/data/events-0').map(name => `events-0/${name}`),
    '.journal-0',
    '.journal-head',
  ];
  const files = names.map(name => {
    const file = world.disk.open(`/data/${name}`, 'read');
    fs.writeFileSync(path.join(folder, name), file.readNow(0, file.sizeBytes));
    return path.join(folder, name);
  });
  const { code, stderr, stdout } = await run([
    'dump-log',
    ...files.filter(file => /\.log$|deleted$|journal/.test(file)),
  ]);
  assert.equal(code, 0, stderr);
  assert.match(stderr, /bytes are only in the journal/);
  assert.match(stdout, /baseOffset: ?2 .*isCrcValid.*directoryId.*ticket.*endSequence/s);
});
