import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readLinks } from '../../scripts/check/imports.ts';
import { globSync, readFileSync } from '../../scripts/files.ts';

const FORBIDDEN: Readonly<Record<string, readonly string[]>> = {
  harness: ['conformance', 'chaos', 'scripts', 'test'],
  conformance: ['chaos', 'scripts'],
  chaos: ['scripts'],
  scripts: ['chaos'],
};

test('the harness imports none of its users, and they import each other one way', () => {
  const wrong = Object.entries(FORBIDDEN).flatMap(([folder, others]) =>
    globSync(folder, '.ts')
      .filter(path => !path.includes('/node_modules/'))
      .flatMap(path =>
        readLinks(path, readFileSync(path))
          .imports.filter(({ from }) => others.includes(from.split('/')[0]!))
          .map(({ from }) => `${path} imports ${from}`),
      ),
  );
  assert.deepEqual(wrong, []);
});
