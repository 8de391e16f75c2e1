/* The rows with producers. One warmed cluster of three nodes serves all of them. */

import { execFileSync } from 'node:child_process';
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
import { geometricMean, median, quantile } from '../runner/statistics.ts';
import { rounded } from '../runner/table.ts';
import { describeLoad, LOADS, SMALL, type SteadyLoad } from './loads.ts';
import { Producers, type ProducerTools, topicOf } from './producers.ts';
import { measure, type Run } from './results.ts';
import { warmUp } from './warm_up.ts';

export const STEADY_ROWS = [...LOADS.map(({ id }) => id), 'failover'];

/** Compilers improve the figures in steps, with plateaus between them that look like the end. */
const MIN_KAFKA_WARM_UP_SECONDS = 300;
const MIN_WARM_UP_SECONDS = 60;
const BUSY_LOOP = { file: 'sh', args: ['-c', 'while :; do :; done'] };

interface Bench {
  readonly cluster: BenchCluster;
  readonly producers: Producers;
  readonly disks: Sickness;
}

export async function measureSteadyRows(run: Run, tools: ProducerTools): Promise<void> {
  const loads = LOADS.filter(load => run.wants(load.id) || (load === SMALL && run.wants('failover')));
  if (loads.length === 0) return;
  const disks = new Sickness(run.folder, 0);
  const engine = { ...run.engine, serve: (file: string) => disks.around(run.engine.serve(file)) };
  const cluster = await BenchCluster.start(engine, 3, { folder: path.join(run.folder, 'steady') });
  const producers = new Producers(tools, cluster.address);
  const bench = { cluster, producers, disks };
  try {
    for (const [topic, { partitions }] of new Map(loads.map(load => [topicOf(load), load])))
      await createTopic(cluster.bootstrap, topic, { partitions, replicationFactor: 3 });
    await untilLeadersAnswer();
    for (const load of loads) await producers.run(load, 0);
    const warmed = await warmUp(() => warmUpRound(bench, loads, run), {
      minSeconds: engine.name === 'Kafka' ? MIN_KAFKA_WARM_UP_SECONDS : MIN_WARM_UP_SECONDS,
      maxSeconds: run.maxWarmUpSeconds,
    });
    const samples = new Map(loads.map(load => [load, [] as Sample[]]));
    // The machine's speed drifts, so the runs of one load lie apart.
    for (let round = 0; round < run.runs; round++) {
      for (const load of loads) {
        const sample = await measureLoad(bench, load, run.seconds);
        if (sample === undefined) run.progress(`${load.id} is left out: limits need root and control groups`);
        else samples.get(load)!.push(sample);
      }
    }
    for (const [load, own] of samples)
      if (own.length > 0)
        run.note(load.id, { title: describeLoad(load), ...mediansOf(load, own), warmUp: warmed });
    const memoryMb = cluster.cost().residentMb / cluster.nodeCount;
    if (loads.length === LOADS.length)
      run.note('memory', { title: 'memory of a node after these loads', value: memoryMb, unit: 'MB' });
    if (run.wants('failover')) {
      const title = 'kill -9 of a broker that is not the active controller: longest latency';
      run.note('failover', { title, value: await failOver(bench), unit: 'ms' });
    }
  } finally {
    await producers.stop();
    // The last node of a quorum would wait for a controller.
    await cluster.stop('SIGKILL');
  }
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

interface Sample extends Awaited<ReturnType<typeof measure>> {
  /** Those of the device, for each node. */
  readonly writes: number;
}

function mediansOf(load: SteadyLoad, samples: readonly Sample[]) {
  const of = (figure: (sample: Sample) => number) => median(samples.map(figure))!;
  const rate = {
    value: of(({ count, seconds }) => (count * load.recordBytes) / 1e6 / seconds),
    unit: 'MB/s',
  } as const;
  const writes = { value: of(each => each.writes / each.seconds), unit: 'writes/s' } as const;
  return {
    p50Ms: of(({ figures }) => figures.p50Ms),
    p99Ms: of(({ figures }) => figures.p99Ms),
    cores: of(({ figures }) => figures.cores),
    ...(load.inFlight ? rate : Number.isNaN(writes.value) ? {} : writes),
  };
}

/** @returns undefined if the machine can't limit volumes */
async function measureLoad(
  { cluster, producers, disks }: Bench,
  load: SteadyLoad,
  seconds: number,
): Promise<Sample | undefined> {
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
  return { ...sample, writes: after - before };
}

async function failOver({ cluster, producers }: Bench): Promise<number> {
  const client = createClient();
  const controller = await activeController(client, cluster.bootstrap[0]!).finally(() => client.close());
  const victim = cluster.nodes.find(({ id }) => id !== controller)!;
  const [latencies] = await Promise.all([
    producers.run(SMALL, 3),
    sleep(1000).then(() => victim.signal('SIGKILL')),
  ]);
  return quantile(latencies, 1);
}
