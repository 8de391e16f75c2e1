/*
 * npm run chaos -- rollback [--older PROGRAM] [--current PROGRAM]: an operator ignores the manual, and rolls combined nodes
 * back to 0.1.0 while one topic is tiered and another is mirrored. No remote record may be lost.
 */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { killAllAtExit } from '../harness/children.ts';
import { Cluster } from '../harness/cluster.ts';
import { type Engine, odradekEngine, THIS_BUILD } from '../harness/engines.ts';
import { buildRelease } from '../harness/last_release.ts';
import { clientPorts } from '../harness/own_client.ts';
import { freePlaces, replicationSettings } from '../harness/place.ts';
import { startServing } from '../harness/serving.ts';
import { workshopIn } from '../harness/toolchain.ts';
import { describeCluster, describeQuorum, electLeaders } from '../src/client/admin/cluster.ts';
import { createTopics } from '../src/client/admin/topics.ts';
import { ClusterClient } from '../src/client/cluster_client.ts';
import { Consumer } from '../src/client/consumer/consumer.ts';
import { Producer } from '../src/client/producer/producer.ts';
import { Metadata } from '../src/messages/03_metadata.ts';
import { type Failure, failed } from '../src/model/failure.ts';
import { asPartitionIndex } from '../src/model/ids.ts';
import { progress } from './session.ts';

const PATIENCE_MS = 30_000;
/** Several rounds of the tier's tasks, and of heartbeats. */
const SETTLE_MS = 3_000;
const RECORDS = 40;
const partition = asPartitionIndex(0);

const { values } = parseArgs({
  options: { older: { type: 'string' }, current: { type: 'string', default: THIS_BUILD } },
});
const folder = fs.mkdtempSync(join(tmpdir(), 'odradek-rollback-'));
fs.mkdirSync(`${folder}/tier`);
killAllAtExit();
progress(`logs in ${folder}`);
const current = odradekEngine(values.current);
const older: Engine = {
  ...odradekEngine(values.older ?? (await buildRelease(workshopIn(folder, progress), 'second'))),
  refuses: ['remote.log.storage.url'],
};

const source = await startCluster(`${folder}/source`, 1, []);
const cluster = await startCluster(folder, 3, [
  `remote.log.storage.url=file://${folder}/tier`,
  'remote.log.storage.system.enable=true',
  'remote.log.manager.task.interval.ms=500',
  'log.initial.task.delay.ms=500',
  'offsets.topic.num.partitions=1',
]);
const { nodes } = cluster;

async function startCluster(into: string, count: number, settings: readonly string[]): Promise<Cluster> {
  const started = new Cluster({
    engine: current,
    folder: into,
    places: await freePlaces(count),
    settings: () => [...replicationSettings(count), 'group.initial.rebalance.delay.ms=0', ...settings],
  });
  await startServing(started.nodes, { brokers: count });
  return started;
}

async function restart(id: number, engine: Engine, signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<void> {
  const node = nodes[id - 1]!;
  await node.end(signal);
  node.engine = engine;
  // A fenced broker never says that it is ready.
  if (engine === older) node.launch();
  else await node.start();
  await sleep(SETTLE_MS);
}

function ok<T>(result: T | Failure): T {
  if (failed(result)) assert.fail(String(result));
  return result;
}

/** Node 1 is never rolled back, so clients start there. */
async function use<T>(step: (client: ClusterClient) => Promise<T>, { bootstrap } = cluster): Promise<T> {
  const client = new ClusterClient({
    ports: clientPorts(),
    bootstrapServers: [bootstrap[0]!],
    clientId: 'rollback',
  });
  return await step(client).finally(() => client.close());
}

const odradek = (...args: string[]): string =>
  spawnSync(values.current, [...args, '-B', cluster.address.split(',')[0]!], { encoding: 'utf8' }).stdout;
const metadata = async () =>
  ok(
    await use(client =>
      client.request('any', Metadata, {
        topics: null,
        includeClusterAuthorizedOperations: false,
        includeTopicAuthorizedOperations: false,
      }),
    ),
  );
const controller = async () => ok(await use(describeQuorum)).leaderId;
const serves = async (id: number) =>
  ok(await use(describeCluster)).brokers.some(({ brokerId, isFenced }) => brokerId === id && !isFenced);
const partitionsOf = async (topic: string) =>
  (await metadata()).topics.find(({ name }) => name === topic)?.partitions ?? [];

async function leadsTiered(id: number): Promise<boolean> {
  await use(client => electLeaders(client, undefined, { isUnclean: false }));
  return (await partitionsOf('tiered'))[0]?.leaderId === id;
}

function hasAllRecords(): Promise<boolean> {
  return use(async client => {
    const consumer = new Consumer(client, { isolationLevel: 'read_uncommitted', offsetReset: 'earliest' });
    consumer.assign([{ topic: 'tiered', partition, start: 'earliest' }]);
    let count = 0;
    while (count < RECORDS) {
      const records = await consumer.poll({ timeoutMs: SETTLE_MS, maxRecords: RECORDS });
      if (failed(records) || records.length === 0) break;
      count += records.length;
    }
    consumer.close();
    progress(`read ${count} of ${RECORDS} records`);
    return count === RECORDS;
  });
}

const results: boolean[] = [];
async function check(
  what: string,
  holds: () => boolean | Promise<boolean>,
  patienceMs = PATIENCE_MS,
): Promise<void> {
  const endMs = performance.now() + patienceMs;
  let isMet = await holds();
  for (; !isMet && performance.now() < endMs; isMet = await holds()) await sleep(1_000);
  results.push(isMet);
  progress(`${isMet ? 'ok' : 'FAILED'}  ${what}`);
}

await use(async client => {
  const configs = {
    'remote.storage.enable': 'true',
    'local.retention.bytes': '1',
    'segment.bytes': '1048576',
  };
  const topic = {
    name: 'tiered',
    partitionCount: -1,
    replicationFactor: -1,
    assignments: [[3, 1, 2]],
    configs,
  };
  ok(ok(await createTopics(client, [topic]))[0]!.failure);
  const producer = new Producer(client, { lingerMs: 0 });
  for (let at = 0; at < RECORDS; at++)
    ok(await producer.send({ topic: 'tiered', partition, key: null, value: Buffer.alloc(100_000, at) }));
});
ok(
  await use(
    client => createTopics(client, [{ name: 'copy', partitionCount: 3, replicationFactor: 1, configs: {} }]),
    source,
  ),
);
odradek('mirror', 'create', 'standby', '--from', source.address);
await check('a topic is mirrored', async () => (await partitionsOf('copy')).length > 0);
await check('the first records are only in the tier', () =>
  nodes.every(({ dataFolder }) => !fs.existsSync(`${dataFolder}/tiered-0/${'0'.repeat(20)}.log`)),
);

progress('node 3 is rolled back, and upgraded again');
await restart(3, older);
await check('it is fenced', async () => !(await serves(3)), 0);
await check(
  'health names it',
  () => /Broker 3 runs an older release/.test(odradek('cluster', 'health')),
  SETTLE_MS,
);
await restart(3, current);
await check('it leads the tiered topic', () => leadsTiered(3));
await sleep(SETTLE_MS);
await check('all records are there', hasAllRecords, SETTLE_MS);

progress('node 2 is rolled back, and the active controller restarts');
await restart(2, older);
for (const signal of ['SIGTERM', 'SIGKILL', 'SIGTERM', 'SIGKILL'] as const) {
  const id = await controller();
  if (id === 2) break;
  await restart(id, current, signal);
  await check(
    `after ${signal} node 2 is fenced, and not active`,
    async () => (await controller()) !== 2 && !(await serves(2)),
  );
}

progress('node 3 is rolled back too, so the older nodes elect each other');
await restart(3, older);
await nodes[0]!.end('SIGTERM');
await sleep(SETTLE_MS);
await restart(1, current);
await check(
  'health names the controller',
  () => /Controller \d is active, and runs an older/.test(odradek('cluster', 'health')),
  SETTLE_MS,
);
await check('node 3 leads the tiered topic', () => leadsTiered(3));
const active = await controller();
const led = (await partitionsOf('copy')).find(({ leaderId }) => leaderId > 1)!;
const stray = { topic: 'copy', partition: asPartitionIndex(led.partitionIndex), key: null };
for (const to of [cluster, source])
  ok(await use(client => new Producer(client).send({ ...stray, value: Buffer.from(to.address) }), to));

progress('the nodes are upgraded again, the active controller last');
await restart(active === 2 ? 3 : 2, current);
await check(
  'the older controller is replaced and fenced',
  async () => (await controller()) !== active && !(await serves(active)),
);
await restart(active, current);
await check('the mirror reports the write to its copy', () =>
  /wrote to the copy/.test(odradek('mirror', 'status', 'standby')),
);
await check('node 3 leads the tiered topic', () => leadsTiered(3));
await check('all records are there', hasAllRecords, SETTLE_MS);
await nodes[2]!.end('SIGTERM');
await check('node 1 leads the tiered topic', () => leadsTiered(1));
await check('all records are there', hasAllRecords, SETTLE_MS);
await check('no node has exited', () => cluster.surprises.length === 0, 0);

await Promise.all([source.stop(), cluster.stop('SIGKILL')]);
const failures = results.filter(isMet => !isMet).length;
if (failures === 0) fs.rmSync(folder, { recursive: true });
console.log(`${results.length - failures} passed, ${failures} failed`);
process.exit(failures > 0 ? 1 : 0);
