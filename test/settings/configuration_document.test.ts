import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { configurationDocument } from '../../src/settings/configuration_document.ts';
import {
  BROKER_SETTINGS,
  CLIENT_METRICS_SETTINGS,
  GROUP_SETTINGS,
  TOPIC_SETTINGS,
} from '../../src/settings/tables.ts';

test('docs/reference/configuration.md is up to date', () => {
  const kept = fs.readFileSync('docs/reference/configuration.md', 'utf8');
  assert.ok(kept === configurationDocument(), 'it is not: run npm run docs -- configuration');
});

test('the page has every setting', () => {
  const text = configurationDocument();
  for (const table of [BROKER_SETTINGS, TOPIC_SETTINGS, GROUP_SETTINGS, CLIENT_METRICS_SETTINGS]) {
    for (const { name, unused } of Object.values(table)) {
      // Settings of alert rules share a row.
      const row = name.replace(/^(alert\..*)\.(severity|for\.ms|threshold)$/, '$1');
      assert.ok(text.includes(unused === undefined ? `\n| \`${row}\`` : `\`${name}\``), name);
    }
  }
});
