import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { startCluster } from '../../src/testing/index.ts';
import { run } from '../support/command_line.ts';

test('an unclean election names accept-loss while the only replica waits for its lost log', async context => {
  const data = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-lost-'));
  const cluster = await startCluster({ data, topics: ['orders'] });
  context.after(async () => {
    await cluster.stop();
    fs.rmSync(data, { recursive: true });
  });
  const cli = (line: string) => run([...line.split(' '), '-B', cluster.bootstrap[0]!]);
  await cluster.produce('orders', [{ value: 'one', partition: 0 }]);
  await cluster.broker(1).stop();
  const names = fs.readdirSync(data, { recursive: true, encoding: 'utf8' });
  fs.rmSync(path.join(data, names.find(name => path.basename(name) === 'orders-0')!), { recursive: true });
  await cluster.broker(1).start();

  const elect = () => cli('cluster elect --unclean -t orders:0 --execute');
  assert.match((await elect()).stderr, /only replica of orders-0 has lost .*accept-loss -t orders:0/);
  assert.equal((await cli('cluster accept-loss -t orders:0 --execute')).code, 0);
  assert.doesNotMatch((await elect()).stderr, /accept-loss/);
});
