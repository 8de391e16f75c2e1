/*
 * Apache Kafka with Aiven's plugin and Odradek take turns on one data folder and one tier. Each reads what the other has
 * tiered, and continues it. Then both read the same objects against the clock. Needs Java 17 and Maven.
 *
 *     npm run suite -- tier [--megabytes 512] [--jars FOLDER]
 */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { killAllAtExit } from '../../harness/children.ts';
import { type Engine, kafkaEngine, odradekEngine, writeKafkaLogging } from '../../harness/engines.ts';
import { clientPorts, createClient } from '../../harness/own_client.ts';
import { createTopics } from '../../src/client/admin/topics.ts';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import { Consumer } from '../../src/client/consumer/consumer.ts';
import { listOffsets } from '../../src/client/list_offsets.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { TransactionalProducer } from '../../src/client/transaction/transactional_producer.ts';
import { Fetch } from '../../src/messages/01_fetch.ts';
import { type Failure, failed } from '../../src/model/failure.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { splitBatches } from '../../src/records/split_batches.ts';
import { BenchCluster } from '../bench/clusters/bench_cluster.ts';

const ROOT = path.resolve(import.meta.dirname, '../..');
const PLUGIN = 'io.aiven.kafka.tieredstorage';
const MIB = 1024 * 1024;
const PATIENCE_MS = 60_000;
const [LATEST, EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING] = [-1n, -2n, -4n, -5n, -6n];
const partition = asPartitionIndex(0);

const { values: options } = parseArgs({
  options: {
    megabytes: { type: 'string', default: '512' },
    jars: { type: 'string', default: path.join(ROOT, '.ci/.cache/tier') },
  },
});
for (const profile of ['kafka', 'plugin']) {
  const output = path.resolve(options.jars, profile);
  const args = [
    '-q',
    '-B',
    '-f',
    path.join(import.meta.dirname, 'pom.xml'),
    '-P',
    profile,
    'dependency:copy-dependencies',
  ];
  if (!fs.existsSync(output))
    execFileSync('mvn', [...args, `-DoutputDirectory=${output}`], { stdio: 'inherit' });
}
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-tier-'));
fs.mkdirSync(`${folder}/tier`);
killAllAtExit();
const kafka = kafkaEngine(path.resolve(options.jars, 'kafka/*'), writeKafkaLogging(folder, 'warn'));
const odradek = odradekEngine();
const cluster = await BenchCluster.start(kafka, 1, {
  folder,
  settings: [
    'remote.log.storage.system.enable=true',
    `remote.log.storage.manager.class.name=${PLUGIN}.RemoteStorageManager`,
    `remote.log.storage.manager.class.path=${path.resolve(options.jars, 'plugin/*')}`,
    'remote.log.metadata.manager.listener.name=PLAINTEXT',
    'remote.log.manager.task.interval.ms=500',
    'log.retention.check.interval.ms=500',
    'log.initial.task.delay.ms=500',
    'transaction.state.log.num.partitions=1',
    `rsm.config.storage.backend.class=${PLUGIN}.storage.filesystem.FileSystemStorage`,
    `rsm.config.storage.root=${folder}/tier`,
    'rsm.config.key.prefix=cluster/',
    'rsm.config.chunk.size=300000',
    `rsm.config.fetch.chunk.cache.class=${PLUGIN}.fetch.cache.MemoryChunkCache`,
    `rsm.config.fetch.chunk.cache.size=${128 * MIB}`,
    `rsm.config.fetch.chunk.cache.prefetch.max.size=${16 * MIB}`,
    'rlmm.config.remote.log.metadata.topic.num.partitions=7',
    'rlmm.config.remote.log.metadata.topic.replication.factor=1',
    'rlmm.config.remote.log.metadata.topic.min.isr=1',
  ],
});
const client = new ClusterClient({
  ports: clientPorts(),
  bootstrapServers: cluster.bootstrap,
  clientId: 'tier',
});
/** The committed values of each topic. */
const written = new Map<string, string[]>();

function ok<T>(result: T | Failure): T {
  if (failed(result)) assert.fail(`${cluster.engine.name}: ${result}`);
  return result;
}

async function until(what: string, condition: () => Promise<boolean>): Promise<void> {
  for (const endMs = performance.now() + PATIENCE_MS; !(await condition()); await sleep(50))
    assert.ok(
      performance.now() < endMs,
      `${cluster.engine.name}: not in time: ${what}. The log is in ${folder}`,
    );
}

async function offsetAt(topic: string, timestamp: bigint): Promise<bigint> {
  const [found] = (
    await listOffsets(client, [{ topic, partition, timestamp }], { isolationLevel: 'read_uncommitted' })
  ).values();
  return ok(found!).offset;
}

async function create(name: string, more: Record<string, string> = {}): Promise<void> {
  const configs = {
    'remote.storage.enable': 'true',
    'local.retention.ms': '1000',
    'segment.bytes': `${MIB}`,
    ...more,
  };
  ok(
    ok(await createTopics(client, [{ name, partitionCount: 1, replicationFactor: 1, configs }]))[0]!.failure,
  );
}

function offloaded(topic: string): Promise<void> {
  return until(
    `${topic} is tiered`,
    async () => (await offsetAt(topic, EARLIEST_LOCAL)) === (await offsetAt(topic, LATEST)),
  );
}

/** Writes transactions that cross the borders of segments, and aborts one of them. */
async function write(topic: string): Promise<void> {
  const producer = new TransactionalProducer(client, {
    transactionalId: topic,
    timeoutMs: 60_000,
    protocol: 2,
    producer: { lingerMs: 0 },
  });
  for (const end of ['commit', 'abort', 'commit'] as const) {
    const values = Array.from({ length: 20 }, () => randomBytes(45_000).toString('base64'));
    ok(await producer.begin());
    for (const value of values)
      ok(await producer.send({ topic, partition, key: null, value: Buffer.from(value) }));
    ok(await producer[end]());
    if (end === 'commit') written.set(topic, [...(written.get(topic) ?? []), ...values]);
  }
  await offloaded(topic);
}

async function check(topic: string, values: readonly string[]): Promise<void> {
  const consumer = new Consumer(client, { isolationLevel: 'read_committed', offsetReset: 'earliest' });
  consumer.assign([{ topic, partition, start: 'earliest' }]);
  const read: { readonly offset: bigint; readonly timestamp: bigint; readonly value: Uint8Array | null }[] =
    [];
  await until(`${topic} is read`, async () => {
    // Kafka answers with errors until it has loaded its catalog.
    const records = await consumer.poll({ timeoutMs: 1_000, maxRecords: 1_000 });
    return !failed(records) && read.push(...records) >= values.length;
  });
  consumer.close();
  assert.ok(
    read.every(({ value }, at) => Buffer.from(value!).toString() === values[at]),
    `${cluster.engine.name} returns other records of ${topic}`,
  );
  const { timestamp } = read.at(-5)!;
  assert.equal(await offsetAt(topic, timestamp), read.find(each => each.timestamp >= timestamp)!.offset);
  await offloaded(topic);
  const end = await offsetAt(topic, LATEST);
  await until(
    'the end of the tier is known',
    async () => (await offsetAt(topic, LATEST_TIERED)) === end - 1n,
  );
  assert.deepEqual([await offsetAt(topic, EARLIEST), await offsetAt(topic, EARLIEST_PENDING)], [0n, -1n]);
  console.log(`${cluster.engine.name} read ${values.length} committed records of ${topic} from the tier`);
}

/** Reads `bulk` with the fetch size of a default consumer. The first rounds warm the engine up. */
async function measure(): Promise<void> {
  const peers = createClient();
  const end = await offsetAt('bulk', LATEST);
  for (let round = 1; round <= 4; round++) {
    const [startedMs, cpuBefore] = [performance.now(), cluster.cpuSeconds];
    for (let fetchOffset = 0n; fetchOffset < end; ) {
      assert.ok(
        performance.now() - startedMs < PATIENCE_MS,
        `${cluster.engine.name} does not return offset ${fetchOffset}`,
      );
      const topics = [{ topic: 'bulk', partitions: [{ partition, fetchOffset, partitionMaxBytes: MIB }] }];
      const { responses } = ok(
        await peers.send(
          cluster.bootstrap[0]!,
          Fetch,
          { maxWaitMs: 500, minBytes: 1, topics, forgottenTopicsData: [] },
          { timeoutMs: 30_000, maxVersion: 12 },
        ),
      );
      const records = responses[0]!.partitions[0]!.records?.[0] ?? Buffer.alloc(0);
      fetchOffset = splitBatches(records).batches.at(-1)?.nextOffset ?? fetchOffset;
    }
    const megabytes = Number(options.megabytes);
    const rate = (1e3 * megabytes) / (performance.now() - startedMs);
    console.log(
      `${cluster.engine.name}, round ${round}: ${rate.toFixed(0)} MB/s, ${((1e3 * (cluster.cpuSeconds - cpuBefore)) / megabytes).toFixed(1)} CPU s/GB`,
    );
  }
  peers.close();
}

async function switchTo(next: Engine): Promise<void> {
  cluster.nodes[0]!.engine = next;
  await cluster.restart();
  for (const [topic, values] of written) await check(topic, values);
}

try {
  await create('theirs');
  await write('theirs');
  await switchTo(odradek);
  await create('ours');
  await Promise.all(['theirs', 'ours'].map(write));
  await create('bulk', { 'segment.bytes': `${64 * MIB}` });
  const producer = new Producer(client, { lingerMs: 0 });
  const record = { topic: 'bulk', partition, key: null, value: randomBytes(100_000) };
  for (let at = 0; at < Number(options.megabytes); at++)
    (await Promise.all(Array.from({ length: 10 }, () => producer.send(record)))).map(ok);
  await offloaded('bulk');
  await measure();
  cluster.nodes[0]!.configure(['rsm.config.compression.enabled=true']);
  await switchTo(kafka);
  await measure();
  await write('ours');
  await switchTo(odradek);
} finally {
  client.close();
  await cluster.stop();
}
fs.rmSync(folder, { recursive: true });
console.log('1 passed, 0 failed');
