/* The rows with producers. One warmed cluster serves all loads with the same number of nodes. */

import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { deviceWrites, limitWrites } from '../../../harness/block_device.ts';
import { end, start } from '../../../harness/children.ts';
import {
  activeController,
  alterConfig,
  createClient,
  createTopic,
  untilLeadersAnswer,
} from '../../../harness/own_client.ts';
import { Sickness } from '../../../harness/sickness.ts';
import { ConfigResourceType } from '../../../src/settings/config_resource.ts';
import { BenchCluster } from '../clusters/bench_cluster.ts';
import { geometricMean, quantile } from '../runner/statistics.ts';
import { rounded } from '../runner/table.ts';
import { describeLoad, LOADS, SMALL, type SteadyLoad } from './loads.ts';
import { Producers, type ProducerTools, topicOf } from './producers.ts';
import { type Figures, measure, type Run } from './results.ts';
import { warmUp } from './warm_up.ts';

export const STEADY_ROWS = [...LOADS.map(({ id }) => id), 'failover'];

/** Compilers improve the figures in steps, with plateaus between them that look like the end. */
const MIN_KAFKA_WARM_UP_SECONDS = 300;
const MIN_WARM_UP_SECONDS = 60;
const FAILOVER_WARM_UP_SECONDS = 5;
const BUSY_LOOP = { file: 'sh', args: ['-c', 'while :; do :; done'] };

interface Bench {
  readonly cluster: BenchCluster;
  readonly producers: Producers;
  readonly disks: Sickness;
}

export async function measureSteadyRows(run: Run, tools: ProducerTools): Promise<void> {
  for (const nodes of [1, 3]) {
    const loads = LOADS.filter(load => (load.nodes ?? 3) === nodes && run.wants(load.id));
    if (loads.length > 0) await withBench({ run, tools, loads }, bench => measureLoads(bench, loads, run));
  }
  if (!run.wants('failover')) return;
  const runs: Figures[] = [];
  for (let round = 0; round < run.runs; round++)
    runs.push({ value: await withBench({ run, tools, loads: [SMALL] }, failOver) });
  const title = 'kill -9 of a broker that is not the active controller: longest latency';
  run.note('failover', { title, runs, unit: 'ms' });
}

/** Starts a cluster with the topics and producers of these loads, for the time of `use`. */
async function withBench<Result>(
  { run, tools, loads }: { run: Run; tools: ProducerTools; loads: readonly SteadyLoad[] },
  use: (bench: Bench) => Promise<Result>,
): Promise<Result> {
  const folder = fs.mkdtempSync(path.join(run.folder, 'steady-'));
  const disks = new Sickness(folder, 0);
  const engine = { ...run.engine, serve: (file: string) => disks.around(run.engine.serve(file)) };
  const cluster = await BenchCluster.start(engine, loads[0]!.nodes ?? 3, {
    folder: path.join(folder, 'nodes'),
  });
  const producers = new Producers(tools, cluster.address);
  try {
    const { replicationFactor } = cluster;
    for (const [topic, { partitions }] of new Map(loads.map(load => [topicOf(load), load])))
      await createTopic(cluster.bootstrap, topic, { partitions, replicationFactor });
    await untilLeadersAnswer();
    for (const load of loads) await producers.run(load, 0);
    return await use({ cluster, producers, disks });
  } finally {
    await producers.stop();
    // The last node of a quorum would wait for a controller.
    await cluster.stop('SIGKILL');
  }
}

async function measureLoads(bench: Bench, loads: readonly SteadyLoad[], run: Run): Promise<void> {
  const { cluster } = bench;
  const warmed = await warmUp(() => warmUpRound(bench, loads, run), {
    minSeconds: run.engine.name === 'Kafka' ? MIN_KAFKA_WARM_UP_SECONDS : MIN_WARM_UP_SECONDS,
    maxSeconds: run.maxWarmUpSeconds,
  });
  const samples = new Map(loads.map(load => [load, [] as Figures[]]));
  const memory: Figures[] = [];
  // The machine's speed drifts, so the runs of one load lie apart.
  for (let round = 0; round < run.runs; round++) {
    for (const load of loads) {
      const figures = await measureLoad(bench, load, run.seconds);
      if (figures === undefined) run.progress(`${load.id} is left out: limits need root and control groups`);
      else samples.get(load)!.push(figures);
    }
    memory.push({ value: cluster.cost().residentMb / cluster.nodeCount });
  }
  for (const [load, runs] of samples) {
    const unit = load.perSecond === undefined ? {} : ({ unit: 'writes/s' } as const);
    if (runs.length > 0) run.note(load.id, { title: describeLoad(load), runs, ...unit, warmUp: warmed });
  }
  if (cluster.nodeCount > 1 && LOADS.every(({ id }) => run.wants(id)))
    run.note('memory', { title: 'memory of a node after these loads', runs: memory, unit: 'MB' });
}

/** Runs each distinct kind of traffic for a second. */
async function warmUpRound(
  { cluster, producers }: Bench,
  loads: readonly SteadyLoad[],
  run: Run,
): Promise<number[]> {
  const kinds = new Map(
    loads.map(load => [[load.producer, load.partitions, load.recordBytes, load.perSecond].join(), load]),
  );
  const samples = [];
  for (const load of kinds.values()) samples.push(await measure(cluster, () => producers.run(load, 1)));
  const cpuMs = geometricMean(samples.map(({ cpuSeconds, count }) => (1000 * cpuSeconds) / count));
  const p50Ms = geometricMean(samples.map(({ figures }) => figures.p50Ms));
  run.progress(`warm-up: ${rounded(1000 * cpuMs)} CPU µs a record, p50 ${rounded(p50Ms)} ms`);
  return [cpuMs, p50Ms];
}

/** @returns undefined if the machine can't limit volumes */
async function measureLoad(
  { cluster, producers, disks }: Bench,
  load: SteadyLoad,
  seconds: number,
): Promise<Figures | undefined> {
  const pids = cluster.nodes.map(({ pid }) => pid!);
  const lift = load.volume ? limitWrites(cluster.folder, pids, load.volume) : () => {};
  if (lift === undefined) return undefined;
  const setCaching = async (isCaching: boolean) => {
    // Kafka has no such setting: it always acknowledges from the page cache.
    if (!load.isCaching || cluster.engine.name === 'Kafka') return;
    const topic = { type: ConfigResourceType.TOPIC, name: topicOf(load) };
    await alterConfig(cluster.bootstrap[0]!, topic, { 'write.caching': String(isCaching) });
    await producers.run(load, 2);
  };
  await setCaching(true);
  // The system would write the records of earlier loads to the disk during this one.
  execFileSync('sync');
  disks.set({ fsyncMs: load.fsyncMs ?? 0 });
  const length = load.hasBusyNeighbours ? os.availableParallelism() : 0;
  const neighbours = Array.from({ length }, () => start(BUSY_LOOP, 'ignore'));
  const writes = () => (deviceWrites(cluster.folder) ?? Number.NaN) / cluster.nodeCount;
  const before = writes();
  const sample = await measure(cluster, () => producers.run(load, seconds)).finally(lift);
  const after = writes();
  await Promise.all(neighbours.map(child => end(child, { patienceMs: 0 })));
  disks.set({});
  await setCaching(false);
  return {
    ...sample.figures,
    mbPerSecond: (sample.count * load.recordBytes) / 1e6 / sample.seconds,
    // The writes of the device, for each node.
    ...(Number.isNaN(after) ? {} : { value: (after - before) / sample.seconds }),
  };
}

async function failOver({ cluster, producers }: Bench): Promise<number> {
  await producers.run(SMALL, FAILOVER_WARM_UP_SECONDS);
  const client = createClient();
  const controller = await activeController(client, cluster.bootstrap[0]!).finally(() => client.close());
  const victim = cluster.nodes.find(({ id }) => id !== controller)!;
  const [latencies] = await Promise.all([
    producers.run(SMALL, 3),
    sleep(1000).then(() => victim.signal('SIGKILL')),
  ]);
  return quantile(latencies, 1);
}
