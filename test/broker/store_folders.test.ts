import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClusterWorld } from '../support/cluster_world.ts';

const TIER = 'remote.log.storage.system.enable=true';

test('a broker does not start with its backup or its tier in a log directory', async () => {
  for (const settings of [
    ['backup.url=file:///data'],
    ['backup.url=file:///data//backup/'],
    ['backup.url=file:///second/backup', 'log.dirs=/data,second/'],
    ['backup.url=file:///metadata/backup', 'metadata.log.dir=/metadata'],
    ['remote.log.storage.url=file:///data/tier', TIER],
    ['rsm.config.storage.root=./data/tier', TIER],
  ]) {
    const world = new ClusterWorld({ combined: 1, settings });
    const refusal = new RegExp(`${settings[0]!.split('=')[0]} names .* in the log directory /`);
    assert.match(String(await world.time.run(world.machine(1).tryToStart())), refusal);
  }
});

test('a folder with a similar name is accepted, and so is that of a tier that is off', async () => {
  const settings = ['backup.url=file:///data-backup', 'rsm.config.storage.root=/data/tier'];
  await assert.doesNotReject(new ClusterWorld({ combined: 1, settings }).start());
});
