/*
 * A mirror into Odradek beside MirrorMaker 2 into Kafka, from the same Kafka, one after the other. Needs Java 17 and
 * Maven. docs/performance.md has the method.
 */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { javaClassPath, PREVIOUS_KAFKA } from '../../conformance/clients.ts';
import { end, start } from '../../harness/children.ts';
import { type Engine, kafkaEngine, odradekEngine, writeKafkaLogging } from '../../harness/engines.ts';
import { clientPorts, createClient, createTopic, untilLeadersAnswer } from '../../harness/own_client.ts';
import { build, workshopIn } from '../../harness/toolchain.ts';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import { listOffsets } from '../../src/client/list_offsets.ts';
import { Produce } from '../../src/messages/00_produce.ts';
import { LATEST_TIMESTAMP } from '../../src/messages/02_list_offsets.ts';
import { orThrow } from '../../src/model/failure.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { odradek, progress, writeProperties } from '../mirror/tools.ts';
import { BenchCluster } from './clusters/bench_cluster.ts';
import { prepareBatch } from './clusters/own_load.ts';
import { costOf } from './clusters/process_cost.ts';
import { inFolder, makeFolder } from './runner/in_folder.ts';
import { benchmark, wholeNumber } from './runner/options.ts';
import { Report } from './runner/report.ts';
import { quantile } from './runner/statistics.ts';

const TOPIC = 'bench';
const PARTITIONS = 6;
const RECORD_BYTES = 1_000;
const RECORDS_PER_MB = 1e6 / RECORD_BYTES;
const LAST_PRODUCE_BY_NAME = 12;
const REQUESTS_IN_FLIGHT = 5;
const POLL_MS = 25;
const BURST_MS = 100;
const PATIENCE_MS = 300_000;

const options = benchmark('mirror')
  .option('--megabytes <n>', 'the size of the backlog', wholeNumber, 2000)
  .option('--seconds <n>', 'the duration of the steady load', wholeNumber, 10)
  .parse()
  .opts<{ megabytes: number; seconds: number }>();
const backlog = options.megabytes * RECORDS_PER_MB;
const steadyMs = options.seconds * 1e3;
const folder = makeFolder();
const logging = writeKafkaLogging(folder, 'warn');
const report = new Report(['mirror', 'MirrorMaker 2']);

interface Side {
  readonly cluster: BenchCluster;
  /** The end offset of each partition. */
  ends(): Promise<number[]>;
  stop(): Promise<void>;
}

interface Copy {
  readonly name: string;
  readonly source: Side;
  readonly target: Side;
  /** The processes that copy, besides the target. */
  readonly pids: readonly number[];
}

const batch = prepareBatch({ acks: 'all', records: Infinity, recordBytes: RECORD_BYTES });
const writer = createClient();
const clients: { close(): void }[] = [writer];
const sum = (numbers: readonly number[]): number => numbers.reduce((total, each) => total + each, 0);

async function startSide(engine: Engine, name: string): Promise<Side> {
  const cluster = await BenchCluster.start(engine, 1, {
    folder: path.join(folder, name),
    settings: [
      'offsets.topic.num.partitions=1',
      'socket.send.buffer.bytes=-1',
      'socket.receive.buffer.bytes=-1',
    ],
  });
  const client = new ClusterClient({
    ports: clientPorts(),
    bootstrapServers: cluster.bootstrap,
    clientId: 'bench',
  });
  clients.push(client);
  const queries = Array.from({ length: PARTITIONS }, (_, at) => ({
    topic: TOPIC,
    partition: asPartitionIndex(at),
    timestamp: LATEST_TIMESTAMP,
  }));
  return {
    cluster,
    async ends() {
      const found = await listOffsets(client, queries, { isolationLevel: 'read_uncommitted' });
      return [...found.keys()].sort().map(key => Number(orThrow(found.get(key)!).offset));
    },
    async stop() {
      await cluster.stop();
      cluster.removeData();
    },
  };
}

/** Sends one prepared batch to each partition, again and again, which leaves the cores to the copier. */
async function produce({ cluster }: Side, records: number): Promise<void> {
  const partitionData = Array.from({ length: PARTITIONS }, (_, index) => ({
    index,
    records: [batch.buffer],
  }));
  const request = { acks: -1, timeoutMs: PATIENCE_MS, topicData: [{ name: TOPIC, partitionData }] };
  const limits = { timeoutMs: PATIENCE_MS, maxVersion: LAST_PRODUCE_BY_NAME };
  let left = Math.ceil(records / PARTITIONS / batch.records);
  const send = async () => {
    while (left-- > 0) {
      const { responses } = orThrow(await writer.send(cluster.bootstrap[0]!, Produce, request, limits));
      for (const { errorCode } of responses[0]!.partitionResponses)
        assert.equal(errorCode, 0, 'The source refuses records');
    }
  };
  await Promise.all(Array.from({ length: REQUESTS_IN_FLIGHT }, send));
}

async function untilCopied({ name, target }: Copy, isEnough: (ends: number[]) => boolean): Promise<number> {
  for (const endMs = performance.now() + PATIENCE_MS; performance.now() < endMs; await sleep(POLL_MS)) {
    const ends = await target.ends();
    if (isEnough(ends)) return sum(ends);
  }
  assert.fail(`${name} has not copied the records in ${PATIENCE_MS / 1e3} s`);
}

/** The time until the target has all that the source has now. */
async function lagMs(copy: Copy): Promise<number> {
  const startedMs = performance.now();
  const wanted = await copy.source.ends();
  await untilCopied(copy, ends => ends.every((offset, at) => offset >= wanted[at]!));
  return performance.now() - startedMs;
}

/** The first half of the backlog is the warm-up. @returns MB/s */
async function measureBacklog(copy: Copy): Promise<number> {
  const { name, target, pids } = copy;
  const reading = async (records: number) => ({
    megabytes: (await untilCopied(copy, ends => sum(ends) >= records)) / RECORDS_PER_MB,
    ms: performance.now(),
    cpuSeconds: target.cluster.cost().cpuSeconds + costOf(pids).cpuSeconds,
  });
  const [from, to] = [await reading(backlog / 2), await reading(backlog)];
  const megabytes = to.megabytes - from.megabytes;
  assert.ok(megabytes > 0, `${name} was done before the measurement began: raise --megabytes`);
  const rate = (1e3 * megabytes) / (to.ms - from.ms);
  report.note(name, { what: 'throughput', unit: 'MB/s' }, rate);
  report.note(
    name,
    { what: 'CPU of copier and target', unit: 'CPU s/GB' },
    (1e3 * (to.cpuSeconds - from.cpuSeconds)) / megabytes,
  );
  report.note(
    name,
    { what: 'their memory', unit: 'MB' },
    target.cluster.cost().residentMb + costOf(pids).residentMb,
  );
  return rate;
}

async function measureLag(copy: Copy, megabytesPerSecond: number): Promise<void> {
  const { name, source } = copy;
  await lagMs(copy);
  const [before, startedMs] = [sum(await source.ends()), performance.now()];
  const lags: Promise<number>[] = [];
  for (let dueMs = BURST_MS; performance.now() - startedMs < steadyMs; dueMs += BURST_MS) {
    await produce(source, Math.ceil((megabytesPerSecond * RECORDS_PER_MB * BURST_MS) / 1e3));
    lags.push(lagMs(copy));
    await sleep(Math.max(0, startedMs + dueMs - performance.now()));
  }
  const megabytes = (sum(await source.ends()) - before) / RECORDS_PER_MB;
  report.note(
    name,
    { what: 'steady load', unit: 'MB/s' },
    (1e3 * megabytes) / (performance.now() - startedMs),
  );
  const times = await Promise.all(lags);
  report.note(name, { what: 'median lag', unit: 'ms' }, quantile(times, 0.5));
  report.note(name, { what: 'longest lag', unit: 'ms' }, quantile(times, 1));
}

async function measure(copy: Copy): Promise<void> {
  progress(`${copy.name} copies`);
  await measureLag(copy, (await measureBacklog(copy)) / 2);
  assert.deepEqual(await copy.target.ends(), await copy.source.ends(), `${copy.name} has duplicated records`);
}

/** MirrorMaker runs only with the jars of its own version. */
async function classPathWithMirrorMaker(): Promise<string> {
  const workshop = workshopIn(folder, progress);
  const kafka = await javaClassPath(workshop, PREVIOUS_KAFKA);
  const [pom, into] = [
    path.join(import.meta.dirname, 'mirror/pom.xml'),
    path.join(workshop.cache, `mirror-maker-${PREVIOUS_KAFKA}`),
  ];
  const only = '-DincludeArtifactIds=connect-mirror,connect-mirror-client';
  const args = ['-q', '-B', '-f', pom, 'dependency:copy-dependencies', only, `-DoutputDirectory=${into}`];
  await build(workshop, {
    what: 'fetching MirrorMaker 2 with Maven',
    into,
    sources: [pom],
    steps: [{ file: 'mvn', args: [...args, `-Dkafka.version=${PREVIOUS_KAFKA}`] }],
  });
  return `${kafka}:${into}/*`;
}

async function measureMirrorMaker(source: Side, target: Side, classPath: string): Promise<void> {
  const file = writeProperties(path.join(folder, 'mirror-maker.properties'), {
    clusters: 'from,to',
    'from.bootstrap.servers': source.cluster.address,
    'to.bootstrap.servers': target.cluster.address,
    'from->to.enabled': true,
    topics: TOPIC,
    'tasks.max': Math.min(PARTITIONS, os.availableParallelism()),
    'replication.policy.class': 'org.apache.kafka.connect.mirror.IdentityReplicationPolicy',
    'emit.heartbeats.enabled': false,
    'sync.topic.acls.enabled': false,
    // The defaults, batches of 16 KB and small socket buffers, are not meant for throughput.
    'to.producer.batch.size': 262_144,
    'to.producer.send.buffer.bytes': -1,
    'from.consumer.receive.buffer.bytes': -1,
    ...Object.fromEntries(
      [
        '',
        'checkpoints.topic.',
        'heartbeats.topic.',
        'offset-syncs.topic.',
        'offset.storage.',
        'status.storage.',
        'config.storage.',
      ].map(prefix => [`${prefix}replication.factor`, 1]),
    ),
  });
  const log = fs.openSync(path.join(folder, 'mirror-maker.log'), 'a');
  const jvm = ['-cp', classPath, `-Dlog4j2.configurationFile=${logging}`, '-Xms256m', '-Xmx2g'];
  const child = start({ file: 'java', args: [...jvm, 'org.apache.kafka.connect.mirror.MirrorMaker', file] }, [
    'ignore',
    log,
    log,
  ]);
  await measure({ name: 'MirrorMaker 2', source, target, pids: [child.pid!] });
  await end(child, { patienceMs: 0 });
}

await inFolder(folder, async () => {
  const classPath = await classPathWithMirrorMaker();
  const engine = kafkaEngine(classPath, logging);
  const [source, kafka] = await Promise.all([startSide(engine, 'source'), startSide(engine, 'kafka')]);
  for (const { cluster } of [source, kafka])
    await createTopic(cluster.bootstrap, TOPIC, { partitions: PARTITIONS, replicationFactor: 1 });
  await untilLeadersAnswer();
  progress('The backlog is written');
  await produce(source, backlog);
  await measureMirrorMaker(source, kafka, classPath);
  await kafka.stop();

  const target = await startSide(odradekEngine(), 'odradek');
  await odradek([
    'mirror',
    'create',
    'bench',
    '--topics',
    TOPIC,
    '--from',
    source.cluster.address,
    '-B',
    target.cluster.address,
  ]);
  await measure({ name: 'mirror', source, target, pids: [] });
  console.log(report.table());
  await Promise.all([target.stop(), source.stop()]);
});
for (const client of clients) client.close();
