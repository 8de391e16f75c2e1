import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { startCluster } from '../../src/testing/index.ts';
import { run } from '../support/command_line.ts';

test('a cancelled plan leaves the reassignments of other plans alone', async context => {
  const cluster = await startCluster({ brokers: 3 });
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-plans-'));
  context.after(async () => {
    await cluster.stop();
    fs.rmSync(folder, { recursive: true });
  });
  const cli = async (line: string) => {
    const { code, stderr, stdout } = await run([...line.split(' '), '-B', cluster.bootstrap[0]!]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  const plan = (topic: string, more = {}) => {
    const file = path.join(folder, topic);
    fs.writeFileSync(
      file,
      JSON.stringify({ partitions: [{ topic, partition: 0, replicas: [1, 3], ...more }] }),
    );
    return `kafka-reassign-partitions --reassignment-json-file ${file}`;
  };
  await cli('topic create orders payments --assignment 1:2');
  // The new replicas can't catch up.
  await cluster.broker(3).stop();
  for (const topic of ['orders', 'payments']) await cli(`${plan(topic)} --execute`);
  await cli(`${plan('orders', { log_dirs: ['any', '/data'] })} --cancel`);
  const moves = await cli('cluster reassign --list');
  assert.match(moves, /payments/);
  assert.doesNotMatch(moves, /orders/);
});
