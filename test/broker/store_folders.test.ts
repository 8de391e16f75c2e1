import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { startCluster } from '../../src/testing/start_cluster.ts';
import { ClusterWorld } from '../support/cluster_world.ts';

const TIER = { 'remote.log.storage.system.enable': 'true' };

test('a broker starts with its backup and its tier beside a log directory, but not in it', async t => {
  const data = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-stores-'));
  t.after(() => fs.rmSync(data, { recursive: true, force: true }));
  const logs = path.join(data, 'broker-1');
  const url = pathToFileURL(logs).href;
  const run = async (settings: Record<string, string>) => (await startCluster({ data, settings })).stop();
  for (const settings of [
    { 'backup.url': url },
    { 'backup.url': `${url}/../broker-1//backup/` },
    { 'remote.log.storage.url': `${url}/tier`, ...TIER },
    { 'rsm.config.storage.root': `${path.relative('.', logs)}/tier`, ...TIER },
  ]) {
    await assert.rejects(
      run(settings),
      new RegExp(`${Object.keys(settings)[0]} names .* in the log directory`),
    );
  }
  await run({ 'remote.log.storage.url': `${url}-tier`, ...TIER });
});

test('a log directory in memory contains no real folder', async () => {
  const world = new ClusterWorld({ combined: 1, settings: ['backup.url=file:///data/backup'] });
  await assert.doesNotReject(world.start());
});
