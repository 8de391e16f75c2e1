/*
 * npm run chaos -- growth: three brokers with default settings grow to six and shrink to three, while an idempotent producer
 * writes evenly to one topic. See README.md.
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { killAllAtExit } from '../harness/children.ts';
import { Cluster } from '../harness/cluster.ts';
import { runCommand } from '../harness/commands.ts';
import { odradekEngine } from '../harness/engines.ts';
import { clientPorts, createTopic } from '../harness/own_client.ts';
import { freePlaces, replicationSettings } from '../harness/place.ts';
import type { RebalancePlan } from '../src/admin/plan_rebalance.ts';
import { ClusterClient } from '../src/client/cluster_client.ts';
import { Consumer } from '../src/client/consumer/consumer.ts';
import { Producer } from '../src/client/producer/producer.ts';
import { failed } from '../src/model/failure.ts';
import { asPartitionIndex } from '../src/model/ids.ts';
import { progress } from './session.ts';

const TOPIC = 'orders';
const PARTITIONS = 24;
/** The records from before the growth: 1 GB, in batches. */
const OLD_BATCHES = 100;
const RECORDS_PER_BATCH = 2_500;
const SEND_EVERY_MS = 5;
const CALM_MS = 20_000;
/** Instead of ten minutes. */
const DEAD_MS = 10_000;
const GROWTH_LIMIT_MS = 600_000;
const MAX_TRAFFIC_DEVIATION = 0.25;

killAllAtExit();
const folder = mkdtempSync(join(tmpdir(), 'odradek-growth-'));
const cluster = new Cluster({
  engine: odradekEngine(),
  folder,
  places: (await freePlaces(6)).map(place => (place.id > 3 ? { ...place, role: 'broker' as const } : place)),
  settings: () => [...replicationSettings(3), `self.healing.dead.ms=${DEAD_MS}`],
});
const [old, added] = [cluster.nodes.slice(0, 3), cluster.nodes.slice(3)];
const bootstrap = cluster.bootstrap.slice(0, 3);
const odradek = (words: string) =>
  runCommand([...words.split(' '), '-B', `${bootstrap[0]!.host}:${bootstrap[0]!.port}`]);
const planOf = async (sample: string) =>
  JSON.parse(await odradek(`cluster rebalance --sample ${sample} -o json`)) as Pick<
    RebalancePlan,
    'brokers'
  > & { partitions: unknown[] };
const partitionAt = (count: number) => ({ topic: TOPIC, partition: asPartitionIndex(count % PARTITIONS) });
const problems: string[] = [];

await Promise.all(old.map(node => node.start()));
await createTopic(bootstrap, TOPIC, { partitions: PARTITIONS, replicationFactor: 3 });
const client = new ClusterClient({ ports: clientPorts(), bootstrapServers: bootstrap, clientId: 'growth' });
const producer = new Producer(client, { lingerMs: 0 });
const sending = new Set<Promise<void>>();
const value = randomBytes(4_000);
let sentCount = 0;
let latencies: number[] = [];

function send(): Promise<void> {
  const startMs = performance.now();
  const number = sentCount++;
  const sent = producer
    .send({ ...partitionAt(number), key: Buffer.from(String(number)), value })
    .then(result => {
      if (failed(result)) problems.push(`Record ${number} was refused: ${result}`);
      latencies.push(performance.now() - startMs);
      sending.delete(sent);
    });
  sending.add(sent);
  return sent;
}

async function phase(title: string, work: () => Promise<unknown>): Promise<void> {
  latencies = [];
  const startMs = performance.now();
  await work();
  const sorted = latencies.toSorted((one, other) => one - other);
  const at = (fraction: number) => sorted[Math.floor((sorted.length - 1) * fraction)]!.toFixed(1);
  const seconds = Math.round((performance.now() - startMs) / 1_000);
  progress(`${title}: ${seconds} s, sends p50 ${at(0.5)} ms, p99 ${at(0.99)} ms, longest ${at(1)} ms`);
}

async function untilMoves(areRunning: boolean): Promise<void> {
  const deadlineMs = performance.now() + GROWTH_LIMIT_MS;
  while (performance.now() < deadlineMs) {
    const isMoving = (await odradek('cluster reassign --list -o json')).trim() !== '[]';
    if (areRunning ? isMoving : !isMoving && (await planOf('0s')).partitions.length === 0) return;
    await sleep(1_000);
  }
  throw new Error(
    `The controller has not ${areRunning ? 'begun' : 'finished'} to fill the new brokers: see ${folder}`,
  );
}

async function checkTraffic(): Promise<void> {
  const traffic = (await planOf('10s')).brokers.map(({ before }) => before.traffic);
  const mean = traffic.reduce((sum, each) => sum + each) / traffic.length;
  progress(
    `traffic of the brokers: ${traffic.map(each => `${Math.round((100 * each) / mean)} %`).join(', ')}`,
  );
  if (!traffic.every(each => Math.abs(each / mean - 1) <= MAX_TRAFFIC_DEVIATION))
    problems.push('The traffic is not even over the six brokers');
}

/** The record with the number N is at the offset N / PARTITIONS of its partition. */
async function checkRecords(): Promise<void> {
  const consumer = new Consumer(client, { offsetReset: 'earliest' });
  consumer.assign(
    Array.from({ length: PARTITIONS }, (_, index) => ({ ...partitionAt(index), start: 'earliest' })),
  );
  let readCount = 0;
  for (;;) {
    const records = await consumer.poll({ timeoutMs: 5_000, maxRecords: 1_000 });
    if (failed(records)) throw new Error(`Cannot read ${TOPIC}: ${records}`);
    if (records.length === 0) break;
    readCount += records.length;
    for (const { key, offset, partition } of records) {
      if (Number(Buffer.from(key!).toString()) !== Number(offset) * PARTITIONS + partition)
        problems.push(`${TOPIC}-${partition} has a wrong record at offset ${offset}`);
    }
  }
  consumer.close();
  if (readCount !== sentCount) problems.push(`${sentCount} records were sent, but ${readCount} read`);
}

for (let count = 0; count < OLD_BATCHES; count++)
  await Promise.all(Array.from({ length: RECORDS_PER_BATCH }, send));
const load = setInterval(() => void send(), SEND_EVERY_MS);
await sleep(CALM_MS);
await phase('three brokers', () => sleep(CALM_MS));
await Promise.all(added.map(node => node.start()));
await untilMoves(true);
await phase('the controller fills three more', () => untilMoves(false));
await phase('six brokers', () => Promise.all([checkTraffic(), sleep(CALM_MS)]));
await phase('three are drained without a limit', async () => {
  for (const { place } of added) await odradek(`broker drain ${place.id} --replicas --execute`);
});
await sleep(2 * DEAD_MS);
for (const { before, id } of (await planOf('0s')).brokers)
  if (id > 3 && before.replicas > 0)
    problems.push(`Broker ${id} has ${before.replicas} replicas after its drain`);
for (const node of added) {
  await node.end('SIGTERM');
  await odradek(`broker unregister ${node.place.id}`);
}
await phase('three brokers again', () => sleep(CALM_MS));
clearInterval(load);
await Promise.all(sending);
await checkRecords();
client.close();
await cluster.stop();
problems.push(...cluster.surprises);
if (problems.length === 0) rmSync(folder, { recursive: true });
else cluster.removeData();
console.log(
  problems.length === 0
    ? `${sentCount} records, none lost or repeated`
    : [...problems.slice(0, 20), folder].join('\n'),
);
process.exit(Number(problems.length > 0));
