import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { layOut, writeSettings } from '../../src/cluster/local_layout.ts';
import { clusterPort } from '../support/cluster_port.ts';
import { Workplace } from '../support/node_process.ts';
import { S3_ENVIRONMENT, skipWithout, startS3Server } from '../support/s3_servers.ts';
import { SMALL_CLUSTER, surviveDisaster } from './bank_disaster.ts';

const place = await Workplace.make();

async function startNodes(name: string, settings: readonly string[]) {
  const folder = place.path(name);
  fs.mkdirSync(folder);
  const layout = {
    brokers: 3,
    port: await clusterPort(3),
    folder,
    httpPorts: [0, 0, 0],
    overrides: [...SMALL_CLUSTER, ...settings],
  };
  const nodes = layOut(layout);
  writeSettings(nodes, layout);
  const processes = nodes.map(({ configFile }) =>
    place.run(['serve', '-c', configFile], { env: S3_ENVIRONMENT }),
  );
  await Promise.all(processes.map(each => each.ready()));
  const destroy = async () => {
    await Promise.all(processes.map(each => each.kill()));
    fs.rmSync(folder, { recursive: true });
  };
  return { address: nodes.map(({ port }) => `127.0.0.1:${port}`).join(), destroy };
}

test('a bank goes on exactly once from SeaweedFS after the loss of all nodes and disks', {
  skip: skipWithout('weed'),
}, async t => {
  const s3 = await startS3Server('weed');
  t.after(s3.stop);
  const lost = await startNodes('lost', [`backup.url=${s3.url}`]);
  await surviveDisaster(lost.address, {
    destroy: lost.destroy,
    async restore() {
      const { address } = await startNodes('new', []);
      const command = place.run(['backup', 'restore', s3.url, '--execute', '-B', address], {
        env: S3_ENVIRONMENT,
      });
      assert.equal(await command.ended(120_000), 0, command.stderr);
      return address;
    },
  });
});
