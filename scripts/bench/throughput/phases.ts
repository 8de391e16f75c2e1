import { setTimeout as sleep } from 'node:timers/promises';
import { createTopic, deleteTopic, untilLeadersAnswer } from '../../../harness/own_client.ts';
import type { BenchCluster } from '../clusters/bench_cluster.ts';
import type { Load, LoadTarget, ProducePlan, Throughput } from '../clusters/load.ts';
import { OwnLoad } from '../clusters/own_load.ts';
import { endedProgramsSeconds, lostTime } from '../clusters/process_cost.ts';
import type { Measure } from '../runner/report.ts';
import { quantile } from '../runner/statistics.ts';
import { JavaLoad } from './java_load.ts';

/** Takes down what was measured. */
type Note = (measure: Measure, value: number) => void;

/** One piece of work, done against each cluster in turn. */
export interface Phase {
  readonly name: string;
  run(target: LoadTarget, cluster: BenchCluster, note: Note): Promise<void>;
}

const PARTITIONS = 6;
const IDLE_MS = 3_000;
const MIB = 2 ** 20;

interface PhaseOptions {
  readonly load: Load;
  /** How much each phase moves. */
  readonly megabytes: number;
}

/** Everything that the bench does with a cluster that runs, in order: the topic is filled before it is read. */
export function makePhases({ load, megabytes }: PhaseOptions): Phase[] {
  const producedRecords = new Map<BenchCluster, number>();
  const produce = (name: string, plan: Omit<ProducePlan, 'records'>): Phase => ({
    name,
    async run(target, cluster, note) {
      const records = Math.ceil((megabytes * MIB) / plan.recordBytes);
      await measure({ name, cluster, load, note }, () => load.produce(target, { ...plan, records }));
      producedRecords.set(cluster, producedRecords.get(cluster)! + records);
    },
  });
  const consume = (name: string, isFromDisk: boolean): Phase => ({
    name,
    async run(target, cluster, note) {
      if (isFromDisk) cluster.dropFileCache();
      await measure({ name, cluster, load, note }, () => load.consume(target, producedRecords.get(cluster)!));
    },
  });
  const fromMemory: Phase = {
    name: 'consume from memory',
    async run(target, cluster, note) {
      const recordsIn = (mb: number) => Math.min(producedRecords.get(cluster)!, Math.ceil((mb * MIB) / 1000));
      // The whole topic may not fit into the page cache, so its start is read twice. Partitions advance unevenly.
      await load.consume(target, recordsIn(1.5 * megabytes));
      await measure({ name: this.name, cluster, load, note }, () =>
        load.consume(target, recordsIn(megabytes)),
      );
    },
  };
  const warmUp: Phase = {
    name: 'warm up',
    async run(target, cluster) {
      const records = Math.ceil((megabytes * MIB) / 1000 / 2);
      await load.produce(target, { acks: 'all', records, recordBytes: 1000 });
      producedRecords.set(cluster, records);
    },
  };
  return [
    idle,
    warmUp,
    produce('produce 1 KB, acks=all', { acks: 'all', recordBytes: 1000 }),
    produce('produce 100 B, acks=all', { acks: 'all', recordBytes: 100 }),
    produce('produce 1 KB, acks=1', { acks: '1', recordBytes: 1000 }),
    produce('produce 1 KB, lz4, acks=all', { acks: 'all', recordBytes: 1000, compression: 'lz4' }),
    produce('produce 1 KB, zstd, acks=all', { acks: 'all', recordBytes: 1000, compression: 'zstd' }),
    consume('consume', false),
    // Other systems have no program that empties their cache of a file.
    ...(process.platform === 'linux' ? [consume('consume from disk', true)] : []),
    fromMemory,
    endToEnd('end to end, 200 B, acks=all', false),
    endToEnd('end to end, 200 B, acks=all, write.caching=true', true),
    cached(load, megabytes),
    {
      name: 'memory',
      async run(_target, cluster, note) {
        note({ what: 'memory afterwards', unit: 'MB' }, cluster.cost().residentMb / cluster.nodeCount);
      },
    },
  ];
}

const idle: Phase = {
  name: 'idle',
  async run(_target, cluster, note) {
    await sleep(IDLE_MS);
    note({ what: 'memory when idle, a node', unit: 'MB' }, cluster.cost().residentMb / cluster.nodeCount);
  },
};

/** The setting for records that are acknowledged from the system's cache. Kafka does not know it, and always does so. */
const cachingOf = ({ engine }: BenchCluster): Readonly<Record<string, string>> =>
  engine.name === 'Kafka' ? {} : { 'write.caching': 'true' };

const WARM_UP_RECORDS = 1_000;
const SINGLE_RECORDS = 10_000;

function endToEnd(name: string, isCached: boolean): Phase {
  return {
    name,
    async run({ bootstrap, topic }, cluster, note) {
      const target = { bootstrap, topic: `${topic}-single${isCached ? '-cached' : ''}` };
      await makeTopic(cluster, target.topic, isCached ? cachingOf(cluster) : {});
      await untilLeadersAnswer();
      const load = new OwnLoad();
      await load.endToEnd(target, WARM_UP_RECORDS);
      const times = await load.endToEnd(target, SINGLE_RECORDS);
      for (const [text, share] of Object.entries({ p50: 0.5, p99: 0.99, 'p99.9': 0.999 })) {
        note({ what: `${name}: ${text}`, unit: 'µs' }, 1e3 * quantile(times, share));
      }
      await deleteTopic(bootstrap[0]!, target.topic);
    },
  };
}

/** Produces to a topic with {@link cachingOf}. */
function cached(load: Load, megabytes: number): Phase {
  const name = 'produce 1 KB, acks=all, write.caching=true';
  return {
    name,
    async run({ bootstrap, topic }, cluster, note) {
      const target = { bootstrap, topic: `${topic}-cached` };
      await makeTopic(cluster, target.topic, cachingOf(cluster));
      const records = Math.ceil((megabytes * MIB) / 1000);
      await measure({ name, cluster, load, note }, () =>
        load.produce(target, { acks: 'all', records, recordBytes: 1000 }),
      );
      await deleteTopic(bootstrap[0]!, target.topic);
    },
  };
}

export async function makeTopic(
  cluster: BenchCluster,
  name: string,
  configs: Readonly<Record<string, string>> = {},
): Promise<void> {
  const { bootstrap, replicationFactor } = cluster;
  // Deleted records leave the disk at once: the bench writes more than it needs at any time.
  const kept = { 'file.delete.delay.ms': '1000', ...configs };
  await createTopic(bootstrap, name, { partitions: PARTITIONS, replicationFactor, configs: kept });
}

interface Measuring {
  readonly name: string;
  readonly cluster: BenchCluster;
  readonly load: Load;
  readonly note: Note;
}

/**
 * Notes the rate of a load and its CPU time. Further figures show how much faster code in a broker could gain: the
 * kernel's part of the brokers' time, the time of a client that runs as a program on the same cores, and the time that
 * the cores lose to the disk and to the host of a virtual machine.
 */
async function measure(
  { name, cluster, load, note }: Measuring,
  work: () => Promise<Throughput>,
): Promise<void> {
  const before = cluster.cost();
  const programsBefore = endedProgramsSeconds();
  const lostBefore = process.platform === 'linux' ? lostTime() : undefined;
  const { megabytes, megabytesPerSecond } = await work();
  const programsSeconds = endedProgramsSeconds() - programsBefore;
  const after = cluster.cost();
  const noteSeconds = (whose: string, seconds: number): void =>
    note({ what: `${name}: ${whose}`, unit: 'CPU s/GB' }, seconds / (megabytes / 1024));
  noteSeconds("brokers' CPU", after.cpuSeconds - before.cpuSeconds);
  if (lostBefore !== undefined) {
    const lost = lostTime();
    noteSeconds("brokers' CPU in the kernel", after.kernelSeconds - before.kernelSeconds);
    if (load instanceof JavaLoad) noteSeconds("client's CPU", programsSeconds);
    noteSeconds('cores wait for the disk', lost.diskSeconds - lostBefore.diskSeconds);
    noteSeconds('cores are taken by the host', lost.hostSeconds - lostBefore.hostSeconds);
  }
  note({ what: `${name}: rate`, unit: 'MB/s' }, megabytesPerSecond);
}
