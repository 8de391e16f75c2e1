import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findCycles, findUnusedExports, readLinks } from '../../scripts/check/imports.ts';

const linksOf = (files: Record<string, string>) =>
  Object.entries(files).map(([path, source]) => readLinks(path, source));

test('a cycle is found through types, re-exports and dynamic imports', () => {
  const chain = { 'a.ts': "import type { C } from './x/b.ts';", 'x/b.ts': "export * from '../c.ts';" };
  assert.deepEqual(findCycles(linksOf({ ...chain, 'c.ts': '' })), []);
  const cycles = findCycles(linksOf({ ...chain, 'c.ts': "await import('./a.ts');" }));
  assert.equal(cycles.length, 1);
  for (const step of ['a.ts → x/b.ts', 'x/b.ts → c.ts', 'c.ts → a.ts'])
    assert.ok(cycles[0]!.text.includes(step));
});

test('an export is unused unless a file imports it or it belongs to an entry', () => {
  const links = linksOf({
    'main.ts': "import { used as other } from './a.ts'; import * as b from './b.ts'; export const main = 1;",
    'a.ts': 'export const used = 1;\nexport type Unused = 1;',
    'b.ts': 'export const any = 1;',
  });
  assert.deepEqual(findUnusedExports(links, new Set(['main.ts'])), [
    { path: 'a.ts', line: 2, text: 'no file imports Unused: remove the export' },
  ]);
});
