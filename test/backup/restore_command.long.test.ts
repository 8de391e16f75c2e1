import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { startCluster } from '../../src/testing/index.ts';
import { run } from '../support/command_line.ts';
import { SMALL_CLUSTER, surviveDisaster } from './bank_disaster.ts';

function backupFolder(t: TestContext): string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-backup-'));
  t.after(() => fs.rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
  return pathToFileURL(folder).href;
}

async function start(t: TestContext, brokers: number, url = '') {
  const settings = { ...Object.fromEntries(SMALL_CLUSTER.map(line => line.split('='))), 'backup.url': url };
  const cluster = await startCluster({ brokers, settings });
  t.after(() => cluster.stop());
  const command = (line: string) =>
    run([...line.split(' '), '-B', cluster.bootstrapServers], { columns: 500 });
  return { cluster, command };
}

test('a bank goes on exactly once on one node, from the folder of three that were lost', async t => {
  const url = backupFolder(t);
  const lost = await start(t, 3, url);
  await surviveDisaster(lost.cluster.bootstrapServers, {
    destroy: () => lost.cluster.stop(),
    async restore() {
      const { cluster, command } = await start(t, 1);
      const plan = await command(`backup restore ${url}`);
      assert.match(plan.stdout, /transfers +3 +1 .* new\n.*would restore 3 topics, 1 group.*--execute/s);
      assert.match(plan.stderr, /fewer replicas/);
      assert.doesNotMatch((await command('topic list')).stdout, /transfers/);
      const done = await command(`backup restore ${url} --execute`);
      assert.equal(done.code, 0, done.stderr);
      assert.match((await command(`backup restore ${url} --execute`)).stdout, /nothing left/);
      assert.match((await command(`backup restore ${url} --at -1d`)).stderr, /the oldest is from/);
      assert.match((await command(`backup restore ${url} --topic other`)).stderr, /has no topic other/);
      assert.match((await command(`backup restore ${url} --as other`)).stderr, /needs exactly one --topic/);
      return cluster.bootstrapServers;
    },
  });
});

test('the commands show a restore that has stopped, the space of a plan, and a comparison with the cluster', async t => {
  const url = backupFolder(t);
  const source = await start(t, 1, url);
  await source.command('topic create orders');
  const written = await run(['produce', 'orders', '-B', source.cluster.bootstrapServers], {
    input: 'one\ntwo\n',
  });
  assert.equal(written.code, 0, written.stderr);
  const agrees = async () =>
    /agrees with the cluster/.test((await source.command(`backup verify ${url} --compare`)).stdout);
  for (let tries = 0; !(await agrees()); tries++) {
    assert.ok(tries < 150, 'the backup does not get the records');
    await setTimeout(200);
  }
  await source.cluster.stop();

  const { command } = await start(t, 1);
  const apart = await command(`backup verify ${url} --compare`);
  assert.deepEqual([apart.code, /nothing was compared.*lacks orders/s.test(apart.stdout)], [1, true]);
  assert.match(
    (await command(`backup restore ${url}`)).stdout,
    /Space +needs \d+ B of the .* that the disks can spare/,
  );
  const packs = path.join(fileURLToPath(url), 'packs');
  fs.renameSync(packs, `${packs}-away`);
  assert.equal((await command(`backup restore ${url} --execute`)).code, 1);
  assert.match((await command('topic list')).stdout, /orders .* restore unfinished/);
  assert.match((await command('topic describe orders')).stdout, /State +restore unfinished/);
  fs.renameSync(`${packs}-away`, packs);
  assert.equal((await command(`backup restore ${url} --execute`)).code, 0);
  assert.match((await command('topic list')).stdout, /orders .* ok/);
  assert.equal((await command(`backup verify ${url} --compare`)).code, 0);
});
