import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { VERSION } from '../../src/model/version.ts';
import {
  BASE_IMAGE,
  eventually,
  exec,
  healthy,
  IMAGE,
  logsOf,
  podman,
  removeContainers,
  workPath,
  writeFolder,
} from './podman.ts';

afterEach(removeContainers);

async function started(...args: string[]): Promise<string> {
  const container = await podman('run', '--detach', ...args);
  await healthy(container);
  return container;
}

test('the checksums cover all four files of the release', async () => {
  const checked = await exec('env', '-C', workPath('release'), 'sha256sum', '--check', 'SHA256SUMS');
  assert.equal(checked.match(/: OK$/gm)?.length, 4);
});

test('a node without settings runs read-only, not as root, and stops cleanly as process 1', async () => {
  const limits = ['--read-only', '--read-only-tmpfs=false', '--cap-drop=all', '--memory=256m'];
  const node = await started(...limits, '-p=9092:9092', '-p=9080:9080', IMAGE);
  assert.match(await podman('exec', node, 'cat', '/proc/1/status'), /^Uid:\s+1000\s/m);
  assert.match(await podman('exec', node, 'cat', '/proc/1/cmdline'), /^node.*odradek.serve/);
  await exec('bin/odradek', 'topic', 'create', 'orders', '-b', '127.0.0.1:9092');
  assert.equal((await fetch('http://127.0.0.1:9080/health/caught-up')).status, 200);
  for (const check of [
    'kafka-topics --bootstrap-server localhost:PORT --list',
    '/opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server=localhost:PORT',
    'kafka-cluster.sh cluster-id --bootstrap-server localhost:PORT',
    'kafka-metadata-quorum --bootstrap-server localhost:PORT describe --status',
    'nc -vz localhost PORT',
  ]) {
    await podman('exec', node, 'sh', '-c', check.replace('PORT', '9092'));
    const closed = check.startsWith('nc') ? '9099' : '9099 -X default.api.timeout.ms=1000';
    await assert.rejects(podman('exec', node, 'sh', '-c', check.replace('PORT', closed)), check);
  }
  await podman('stop', node);
  assert.equal(await podman('wait', node), '0');
  assert.doesNotMatch(await logsOf(node), /"level":"error"|no effect|not on a volume/);
});

test('the health check follows the HTTP listener, and fails without a quorum', async () => {
  await started(IMAGE, '--override', 'http.listeners=http://127.0.0.1:7000');
  await started('-e=KAFKA_HTTP_LISTENERS=', IMAGE);
  const voters = '-e=KAFKA_CONTROLLER_QUORUM_VOTERS=1@localhost:9093,2@localhost:9193';
  const waiting = await podman('run', '--detach', voters, IMAGE);
  await eventually(async () => assert.match(await logsOf(waiting), /needs every voter/));
  await assert.rejects(podman('healthcheck', 'run', waiting));
});

test('a mounted server.properties counts, and data keeps its cluster id', async () => {
  const config = writeFolder('config', { 'server.properties': 'node.id=7\n' });
  const volumes = [`-v=${config}:/mnt/shared/config:ro`, '-v=data:/tmp/kraft-combined-logs'];
  const format = 'kafka-storage format -t first --ignore-formatted && exec /etc/confluent/docker/run';
  await podman('stop', await started(...volumes, IMAGE, 'sh', '-c', format));
  const log = await logsOf(await started(...volumes, '-e=CLUSTER_ID=second', IMAGE));
  assert.match(log, /belongs to the cluster first.*CLUSTER_ID.*second/);
  assert.match(log, /"event":"ready","nodeId":7/);
});

test("the Dockerfile builds from the sources, with the packages in npm's cache", async () => {
  const setting = async (name: string) => (await exec('npm', 'config', 'get', name)).trim();
  const folder = writeFolder('npm', { npmrc: `offline=true\nregistry=${await setting('registry')}\n` });
  const volumes = [`-v=${await setting('cache')}:/root/.npm:O`, `-v=${folder}/npmrc:/root/.npmrc:ro`];
  const name = 'localhost/odradek:sources';
  const base = `--build-arg=BASE_IMAGE=${BASE_IMAGE}`;
  await podman(
    'build',
    '--network=none',
    '--format=docker',
    '--layers=false',
    ...volumes,
    base,
    `--tag=${name}`,
    '.',
  );
  assert.ok((await podman('run', name, '--version')).includes(VERSION));
  await started(name);
});
