import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { apisDocument } from '../../src/handlers/apis_document.ts';
import { API_TABLE } from '../../src/node/features/all_features.ts';

test('docs/reference/apis.md is up to date', () => {
  const written = fs.readFileSync('docs/reference/apis.md', 'utf8').replaceAll('\r\n', '\n');
  assert.equal(written, apisDocument(API_TABLE), 'Run npm run docs -- rights');
});
