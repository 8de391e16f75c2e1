import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { Cluster } from '../../harness/cluster.ts';
import type { Engine } from '../../harness/engines.ts';
import type { Place } from '../../harness/place.ts';
import { until } from '../support/until.ts';

const PLACE: Place = { id: 1, host: '127.0.0.1', port: 11, controllerPort: 12 };
const SERVES = 'echo ready; exec sleep 600';
const SILENT = 'exec sleep 600';

/** A shell script that stands in for a node. `$0` is the file with the settings. */
const engineOf = (script: string): Engine => ({
  name: 'shell',
  serve: file => ({ file: 'sh', args: ['-c', script, file] }),
  isReady: line => line === 'ready',
});

function clusterOf(t: TestContext, engine: Engine, places: readonly Place[] = [PLACE]) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-harness-'));
  const cluster = new Cluster({ engine, folder, places, settings: () => ['a=1', 'b=1'] });
  t.after(async () => {
    await cluster.stop('SIGKILL');
    fs.rmSync(folder, { recursive: true });
  });
  return { cluster, node: cluster.nodes[0]! };
}

const read = (file: string) => fs.readFileSync(file, 'utf8');

test('roles decide the voters, the listeners and the address for clients', async t => {
  const { cluster } = clusterOf(t, engineOf(SERVES), [
    PLACE,
    { ...PLACE, id: 2, port: 21, controllerPort: 22, role: 'broker' },
    { ...PLACE, id: 3, port: 31, controllerPort: 32, role: 'controller' },
  ]);
  await cluster.start();
  const valuesOf = (key: string) =>
    cluster.nodes.map(({ settingsFile }) => new RegExp(`^${key}=(.*)`, 'm').exec(read(settingsFile))?.[1]);
  assert.deepEqual(valuesOf('controller.quorum.voters'), Array(3).fill('1@127.0.0.1:12,3@127.0.0.1:32'));
  assert.deepEqual(valuesOf('listeners'), [
    'PLAINTEXT://127.0.0.1:11,CONTROLLER://127.0.0.1:12',
    'PLAINTEXT://127.0.0.1:21',
    'CONTROLLER://127.0.0.1:32',
  ]);
  assert.equal(cluster.address, '127.0.0.1:11,127.0.0.1:21');
});

test('a restart takes new settings and a new engine, and the log has all starts', async t => {
  const engine = engineOf(`grep '^[ab]=' "$0"; ${SERVES}`);
  const { cluster, node } = clusterOf(t, engine);
  await node.start();
  node.configure(['a=2']);
  node.engine = { ...engine, refuses: ['b'] };
  await node.restart('SIGKILL');
  await node.end('SIGTERM');
  assert.equal(read(node.logPath), 'a=1\nb=1\nready\na=2\nready\n');
  assert.deepEqual(cluster.surprises, []);
});

test('an exit that nobody asked for is a surprise, also after an end that somebody did', async t => {
  const { cluster, node } = clusterOf(t, engineOf(SERVES));
  const told: string[] = [];
  node.onSurprise = what => told.push(what);
  await node.start();
  await node.restart('SIGTERM');
  process.kill(node.pid!, 'SIGKILL');
  await node.ended();
  assert.deepEqual(cluster.surprises, [`Node 1 ended with SIGKILL; its log: ${node.logPath}`]);
  assert.deepEqual(told, cluster.surprises);
});

test('a start fails if the process exits, cannot be started, or is late', async t => {
  const { cluster, node } = clusterOf(t, engineOf('echo why >&2; exit 3'));
  await assert.rejects(node.start(), /Node 1 was never ready: it ended with 3; its log: /);
  assert.equal(read(node.logPath), 'why\n');
  node.engine = { ...node.engine, serve: () => ({ file: path.join(cluster.folder, 'missing'), args: [] }) };
  await assert.rejects(node.start(), /can't be started/);
  node.engine = engineOf(SILENT);
  await assert.rejects(node.start(50), /was not ready after 0.05 s/);
  assert.equal(node.isRunning, false);
  assert.equal(cluster.surprises.length, 2);
});

test('a start does not fail if the node is killed or hung on purpose meanwhile', async t => {
  const { cluster, node } = clusterOf(t, engineOf(SILENT));
  await Promise.all([node.start(), node.end('SIGKILL')]);
  await Promise.all([node.start(50), node.signal('SIGSTOP')]);
  assert.equal(node.isRunning, true);
  assert.deepEqual(cluster.surprises, []);
});

test('SIGTERM reaches a hung node, and SIGKILL follows if it is ignored', async t => {
  const { node } = clusterOf(t, engineOf(`trap 'echo asked' TERM; echo ready; while :; do sleep 0.1; done`));
  await node.start();
  node.signal('SIGSTOP');
  node.signal('SIGTERM');
  await until(() => read(node.logPath).includes('asked'), { what: 'the answer to SIGTERM' });
  await node.end('SIGTERM', 50);
  assert.equal(node.isRunning, false);
});
