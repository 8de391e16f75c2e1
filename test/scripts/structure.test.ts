import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_FILE_LINES } from '../../scripts/check/modules.ts';
import { checkFile } from '../../scripts/check/structure.ts';

const textsOf = (path: string, source: string) => checkFile(path, source).map(({ text }) => text);

test('a pure module computes with dates, and reads no clock', () => {
  const allowed = [
    'new Date(timeMs).toISOString()',
    "Date.parse('2030-01-31T12:00:00Z')",
    'Date.UTC(2030, 0, 31)',
  ];
  const refused = ['Date.now()', 'new Date()', 'new Date(...parts)', 'new Date(2030, 0)', 'Date()', 'Date'];
  for (const source of allowed) assert.deepEqual(textsOf('src/log/example.ts', source), [], source);
  for (const source of refused) {
    assert.match(textsOf('src/log/example.ts', source).join(), /^the clock of Date in a pure module/, source);
    assert.deepEqual(textsOf('src/io/example.ts', source), [], source);
  }
});

test('a pure module reaches the machine through ports only', () => {
  const refused = ['Math.random()', 'setTimeout(run, 1)', 'process.pid', "import fs from 'node:fs'"];
  for (const source of refused) {
    assert.match(textsOf('src/log/example.ts', source).join(), /reach it through a port$/, source);
    assert.deepEqual(textsOf('src/io/example.ts', source), [], source);
  }
  // A member or a key may be named like a global; its value may not be the global.
  assert.deepEqual(
    textsOf('src/log/example.ts', 'const { fetch: read } = client; client.fetch({ process })'),
    ['process in a pure module: reach it through a port'],
  );
});

test('imports point to earlier modules, and to modules only', () => {
  const source = "import type { Log } from '../log/log.ts';";
  assert.deepEqual(textsOf('src/replica/example.ts', source), []);
  assert.match(textsOf('src/records/example.ts', source).join(), /^records imports the later module log/);
  assert.match(textsOf('src/log/example.ts', "import '../../test/log.ts';").join(), /outside the modules$/);
  assert.match(textsOf('src/attic/example.ts', '').join(), /^"attic" is no module/);
});

test('a file is no longer than the limit', () => {
  assert.deepEqual(textsOf('src/log/example.ts', '\n'.repeat(MAX_FILE_LINES)), []);
  assert.equal(textsOf('src/log/example.ts', '\n'.repeat(MAX_FILE_LINES + 1)).length, 1);
});
