import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { globSync } from '../../scripts/files.ts';
import { CLUSTER_RULES } from '../../src/monitor/alerts/rules/cluster_rules.ts';
import { NODE_RULES } from '../../src/monitor/alerts/rules/node_rules.ts';
import { PROBE_RULES } from '../../src/monitor/alerts/rules/probe_rules.ts';

test('the runbook has exactly one entry for each alert', () => {
  const entries = globSync('docs/runbook', '.md').flatMap(page =>
    Array.from(fs.readFileSync(page, 'utf8').matchAll(/^### (.+)$/gm), ([, name]) => name!),
  );
  const names = new Set([...CLUSTER_RULES, ...NODE_RULES, ...PROBE_RULES].map(({ name }) => name));
  assert.deepEqual(entries.sort(), [...names].sort());
});
