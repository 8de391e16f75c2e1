import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { buildBatch } from '../../src/records/build_batch.ts';
import { freePort } from '../support/cluster_port.ts';
import { run } from '../support/command_line.ts';

/** Two stopped nodes without metadata, with one log each. */
async function survivors(context: TestContext) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-recover-')).replaceAll('\\', '/');
  context.after(() => fs.rmSync(folder, { recursive: true, force: true }));
  const port = await freePort([1, 2]);
  const batch = buildBatch([{ timestamp: 1n, key: null, value: Buffer.from('one') }], {});
  for (const id of [1, 2]) {
    fs.mkdirSync(`${folder}/data${id}/orders-${id - 1}`, { recursive: true });
    fs.writeFileSync(`${folder}/data${id}/orders-${id - 1}/00000000000000000000.log`, batch.buffer);
    fs.writeFileSync(`${folder}/data${id}/meta.properties`, `version=1\nnode.id=${id}\ncluster.id=old\n`);
    const settings = [
      `node.id=${id}`,
      `log.dirs=${folder}/data${id}`,
      `listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:${port + id}`,
      `controller.quorum.bootstrap.servers=127.0.0.1:${port + 1},127.0.0.1:${port + 2}`,
    ];
    fs.writeFileSync(`${folder}/${id}.properties`, settings.join('\n'));
  }
  return {
    folder,
    recover: (id: number, ...args: string[]) =>
      run(['cluster', 'recover', '-c', `${folder}/${id}.properties`, ...args]),
    clusterId: (directory: string) =>
      /cluster.id=(.*)/.exec(fs.readFileSync(`${folder}/${directory}/meta.properties`, 'utf8'))![1],
  };
}

test('survivors on several machines become one cluster through their saved files', async context => {
  const { clusterId, folder, recover } = await survivors(context);
  const [one, two] = [`${folder}/1.state`, `${folder}/2.state`];
  assert.match((await recover(1, '--save', one)).stdout, /Saved/);
  await recover(2, '--save', two);
  assert.match((await recover(2, '--save', two)).stderr, /Cannot create .*EEXIST/);
  assert.match((await recover(1, '--with', two, '--execute')).stderr, /Node 1 is not among the survivors/);
  const text = fs.readFileSync(two, 'utf8');
  fs.writeFileSync(two, text.slice(0, -20));
  assert.match((await recover(1, '--with', one, two)).stderr, /incomplete or was changed/);
  fs.writeFileSync(two, `\ufeff${text.replaceAll('\n', '\r\n')}`);
  assert.match((await recover(1, '--with', one, two)).stdout, /orders:0-1 +no metadata.*--execute does it/s);
  assert.equal(clusterId('data1'), 'old');
  const report = JSON.parse((await recover(1, '--with', one, two, '--execute', '-o', 'json')).stdout);
  await recover(2, '--with', two, one, '--execute');
  assert.deepEqual([clusterId('data1'), clusterId('data2')], [report.clusterId, report.clusterId]);
  assert.deepEqual(report.voters, [1, 2]);
});

test('one command covers several files and the brokers of num.brokers', async context => {
  const { clusterId, folder, recover } = await survivors(context);
  fs.appendFileSync(`${folder}/1.properties`, '\nnum.brokers=2');
  const both = () => recover(1, '-c', `${folder}/2.properties`, '--execute');
  assert.match((await both()).stderr, /Node 1001 has no directory .*Mount its disk/);
  fs.mkdirSync(`${folder}/data1/brokers/1001`, { recursive: true });
  assert.match((await both()).stdout, /Recovered/);
  assert.equal(new Set(['data1', 'data2', 'data1/brokers/1001'].map(clusterId)).size, 1);
  assert.match((await both()).stdout, /has finished/);
});

test('wrong input is refused', async context => {
  const { folder, recover } = await survivors(context);
  assert.equal((await recover(1, '--save', `${folder}/x`, '--execute')).code, 2);
  assert.match((await recover(3)).stderr, /Cannot read the settings/);
  assert.match((await recover(1, '-c', `${folder}/1.properties`)).stderr, /named twice/);
  assert.match((await recover(1, '--with', `${folder}/2.properties`)).stderr, /was not written by/);
  fs.appendFileSync(`${folder}/data2/meta.properties`, 'cluster.id=other');
  assert.match((await recover(1, '-c', `${folder}/2.properties`)).stderr, /only nodes of one cluster/);
  fs.rmSync(`${folder}/data1/orders-0`, { recursive: true });
  assert.match((await recover(1)).stderr, /neither metadata nor logs/);
});
