/* The rows of a single node: empty at first, and then with full segments. */
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient, createTopic, leadersOf } from '../../../harness/own_client.ts';
import { Produce } from '../../../src/messages/00_produce.ts';
import { ListOffsets } from '../../../src/messages/02_list_offsets.ts';
import type { PeerClient } from '../../../src/peers/peer_client.ts';
import { buildBatch } from '../../../src/records/build_batch.ts';
import { BenchCluster } from '../clusters/bench_cluster.ts';
import { expectNoError, okay, Reader } from '../clusters/own_load.ts';
import { BATCHES, FULL_PARTITIONS, FULL_TOPIC, fillPartitions } from './full_segments.ts';
import { measure, type Row, type Run } from './results.ts';
import { warmUp } from './warm_up.ts';

export const STORAGE_ROWS = ['empty', 'full'];

const TIMEOUT = { timeoutMs: 60_000 };
const PARTITIONS = Array.from({ length: FULL_PARTITIONS }, (_, index) => index);
const READ_PARTITIONS = 50;

interface Target {
  readonly cluster: BenchCluster;
  readonly client: PeerClient;
  readonly topicId: string;
  readonly firstMs: number;
}

export async function measureStorageRows(run: Run): Promise<void> {
  if (!STORAGE_ROWS.some(id => run.wants(id))) return;
  const rows = new Map<string, Row>();
  for (let round = 0; round < run.runs; round++) {
    await measureNode({
      ...run,
      note: (id, row) => rows.set(id, { ...row, runs: [...(rows.get(id)?.runs ?? []), ...row.runs] }),
    });
  }
  for (const [id, row] of rows) run.note(id, row);
}

/** Notes one run of each row. */
async function measureNode(run: Run): Promise<void> {
  const folder = mkdtempSync(path.join(run.folder, 'storage-'));
  const cluster = await BenchCluster.start(run.engine, 1, { folder });
  const client = createClient();
  const note = (id: string, title: string, value: number, unit: 'ms' | 'MB') =>
    run.note(id, { title, runs: [{ value }], unit });
  try {
    note('empty-start', 'one empty node: start', 1000 * cluster.startTimes.readySeconds, 'ms');
    await sleep(1000);
    note('empty-memory', 'one empty node: memory', cluster.cost().residentMb, 'MB');
    if (!run.wants('full')) return;
    await createTopic(cluster.bootstrap, FULL_TOPIC, { partitions: FULL_PARTITIONS, replicationFactor: 1 });
    const { topicId } = await leadersOf(client, cluster.bootstrap[0]!, FULL_TOPIC);
    const target = { cluster, client, topicId, firstMs: Date.now() - 2 * BATCHES };
    await untilEndsAre(target, 0);
    await produceToAll(target);
    await cluster.stop();
    fillPartitions(cluster.nodes[0]!.dataFolder, target.firstMs);
    execFileSync('sync');
    const full = `${FULL_PARTITIONS} full partitions`;
    const startMs = await timed(() => cluster.restart().then(() => untilEndsAre(target, 2 * BATCHES)));
    note('full-start', `${full}: clean start`, startMs, 'ms');
    note('full-produce', `${full}: first produce to all`, await timed(() => produceToAll(target)), 'ms');
    note('full-memory', `${full}: memory`, cluster.cost().residentMb, 'MB');
    run.note('full-lookup', {
      title: `${full}: lookup by time in all`,
      unit: 'CPU ms',
      ...(await repeat(run, cluster, () => lookUp(target).then(() => 1 / 1000))),
    });
    run.note('full-fetch', {
      title: `${full}: fetch 1 MB each from ${READ_PARTITIONS}`,
      unit: 'CPU s/GB',
      ...(await repeat(run, cluster, catchUp(target))),
    });
  } finally {
    client.close();
    await cluster.stop();
  }
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const startedMs = performance.now();
  await work();
  return performance.now() - startedMs;
}

/** Warms an operation up, and measures it. @param operation returns the amount by which CPU seconds are divided */
async function repeat(run: Run, cluster: BenchCluster, operation: () => Promise<number>) {
  const sample = async (seconds: number) => {
    let amount = 0;
    const { figures, cpuSeconds } = await measure(cluster, async () => {
      const latencies: number[] = [];
      for (const endMs = performance.now() + 1000 * seconds; performance.now() < endMs; ) {
        const startedMs = performance.now();
        amount += await operation();
        latencies.push(performance.now() - startedMs);
      }
      return latencies;
    });
    return { ...figures, value: cpuSeconds / amount };
  };
  const warmed = await warmUp(() => sample(1).then(({ value, p50Ms }) => [value, p50Ms]), {
    minSeconds: run.engine.name === 'Kafka' ? 10 : 0,
    maxSeconds: run.maxWarmUpSeconds,
  });
  return { runs: [await sample(run.seconds / 2)], warmUp: warmed };
}

function readerOf({ client, cluster, topicId }: Target, partitions: readonly number[]): Reader {
  return new Reader(client, cluster.bootstrap[0]!, { topic: FULL_TOPIC, topicId, partitions });
}

async function untilEndsAre(target: Target, offset: number): Promise<void> {
  const deadlineMs = performance.now() + TIMEOUT.timeoutMs;
  while ((await readerOf(target, PARTITIONS).ends()).some(end => end !== BigInt(offset))) {
    if (performance.now() > deadlineMs)
      throw new Error(`Not all partitions of ${FULL_TOPIC} end at offset ${offset}`);
    await sleep(20);
  }
}

async function produceToAll({ client, cluster, topicId }: Target): Promise<void> {
  const { buffer } = buildBatch([{ timestamp: BigInt(Date.now()), key: null, value: Buffer.alloc(1000) }]);
  const partitionData = PARTITIONS.map(index => ({ index, records: [buffer] }));
  const request = { acks: -1, ...TIMEOUT, topicData: [{ name: FULL_TOPIC, topicId, partitionData }] };
  const { responses } = okay(await client.send(cluster.bootstrap[0]!, Produce, request, TIMEOUT));
  for (const { errorCode } of responses[0]!.partitionResponses) expectNoError(errorCode);
}

async function lookUp({ client, cluster, firstMs }: Target): Promise<void> {
  const wanted = randomInt(BATCHES);
  const partitions = PARTITIONS.map(partitionIndex => ({
    partitionIndex,
    timestamp: BigInt(firstMs + wanted),
  }));
  const request = {
    replicaId: -1,
    isolationLevel: 0,
    ...TIMEOUT,
    topics: [{ name: FULL_TOPIC, partitions }],
  };
  const { topics } = okay(await client.send(cluster.bootstrap[0]!, ListOffsets, request, TIMEOUT));
  for (const { offset } of topics[0]!.partitions)
    if (offset !== BigInt(wanted))
      throw new Error(`A lookup by time returned offset ${offset} instead of ${wanted}`);
}

/** @returns an operation that reads on in each closed segment, and returns the gigabytes */
function catchUp(target: Target): () => Promise<number> {
  const partitions = PARTITIONS.slice(0, READ_PARTITIONS);
  // The partitions share a file. At equal positions they would be served from the CPU's cache.
  const positions = partitions.map(index => BigInt(Math.floor((index * BATCHES) / READ_PARTITIONS)));
  return async () => {
    let bytes = 0;
    // A response may be full before each partition has had its turn.
    for (let left = partitions; left.length > 0; ) {
      const reader = readerOf(target, left);
      reader.positions = left.map(index => positions[index]!);
      bytes += await reader.read();
      const unread = left.filter((index, at) => reader.positions[at] === positions[index]);
      if (unread.length === left.length) throw new Error(`A fetch from ${FULL_TOPIC} returned no records`);
      for (const [at, index] of left.entries()) positions[index] = reader.positions[at]! % BigInt(BATCHES);
      left = unread;
    }
    return bytes / 1e9;
  };
}
