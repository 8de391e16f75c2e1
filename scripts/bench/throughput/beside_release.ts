import path from 'node:path';
import { odradekEngine } from '../../../harness/engines.ts';
import { buildRelease } from '../../../harness/last_release.ts';
import { workshopIn } from '../../../harness/toolchain.ts';
import { BenchCluster } from '../clusters/bench_cluster.ts';
import type { LoadTarget } from '../clusters/load.ts';
import { OwnLoad } from '../clusters/own_load.ts';
import { machineLoad } from '../runner/machine.ts';
import { quantile } from '../runner/statistics.ts';
import { tableRow } from '../runner/table.ts';
import { type Comparison, compareCosts } from './compare_costs.ts';
import { makeTopic } from './phases.ts';

interface BesideReleaseOptions {
  readonly folder: string;
  /** This build's bin/odradek. */
  readonly program: string;
  readonly progress: (text: string) => void;
}

/** The time of all rounds together. With the start of the nodes and the first load they take about a minute. */
const MEASURED_MS = 45_000;
const MIB = 2 ** 20;
const FILLED_MB = 64;
const WARM_UP_MB = 200;

const load = new OwnLoad();
const produce = (recordBytes: number, megabytes: number) => async (target: LoadTarget) => {
  await load.produce(target, {
    acks: 'all',
    recordBytes,
    records: Math.ceil((megabytes * MIB) / recordBytes),
  });
};

interface Work {
  readonly name: string;
  /** @returns an array of latencies, if the work has any */
  run(target: LoadTarget): Promise<unknown>;
}

/** The work of a round. It takes each build some tenths of a second, so that there are many rounds. */
const WORK: readonly Work[] = [
  { name: 'produce 1 KB, acks=all', run: produce(1000, 16) },
  { name: 'produce 100 B, acks=all', run: produce(100, 8) },
  { name: 'consume', run: target => load.consume({ ...target, topic: 'filled' }) },
  { name: 'records one by one, end to end', run: target => load.endToEnd(target, 100) },
];

interface Build {
  readonly name: string;
  readonly cluster: BenchCluster;
}

/** Compares CPU time and latency of a node with those of the last release, which does the same work in turn. */
export async function compareWithRelease({
  folder,
  program,
  progress,
}: BesideReleaseOptions): Promise<string> {
  const release = await buildRelease(workshopIn(folder, progress), 'last');
  const ours = await start('this build', program, folder);
  const theirs = await start('last release', release, folder);
  try {
    const costs = new Map<string, { ours: number; theirs: number }[]>();
    const startedMs = performance.now();
    for (let round = 0; performance.now() - startedMs < MEASURED_MS; round++) {
      for (const work of WORK) {
        // Each build is the first in every second round.
        const order = round % 2 === 0 ? [ours, theirs] : [theirs, ours];
        const cost = new Map<Build, Record<string, number>>();
        for (const build of order) cost.set(build, await costOf(work, build));
        for (const [figure, value] of Object.entries(cost.get(ours)!)) {
          const name = `${work.name}: ${figure}`;
          costs.set(name, [...(costs.get(name) ?? []), { ours: value, theirs: cost.get(theirs)![figure]! }]);
        }
      }
    }
    return describe(new Map([...costs].map(([name, rounds]) => [name, compareCosts(rounds)] as const)), {
      rounds: [...costs.values()][0]!.length,
    });
  } finally {
    await Promise.all([ours, theirs].map(({ cluster }) => cluster.stop()));
  }
}

async function start(name: string, program: string, folder: string): Promise<Build> {
  const cluster = await BenchCluster.start(odradekEngine(program), 1, {
    folder: path.join(folder, name.replace(' ', '-')),
  });
  const { bootstrap } = cluster;
  for (const topic of ['bench', 'filled']) await makeTopic(cluster, topic);
  // Most of the code is compiled after this.
  await produce(1000, WARM_UP_MB)({ bootstrap, topic: 'bench' });
  await produce(1000, FILLED_MB)({ bootstrap, topic: 'filled' });
  return { name, cluster };
}

/** @returns the node's CPU seconds and the latencies of the work, by name */
async function costOf({ run }: Work, { cluster }: Build): Promise<Record<string, number>> {
  const before = cluster.cpuSeconds;
  const result = await run({ bootstrap: cluster.bootstrap, topic: 'bench' });
  const cpu = { CPU: cluster.cpuSeconds - before };
  if (!Array.isArray(result)) return cpu;
  return { ...cpu, 'p50 latency': quantile(result, 0.5), 'p99 latency': quantile(result, 0.99) };
}

function describe(
  compared: ReadonlyMap<string, Comparison>,
  { rounds }: { readonly rounds: number },
): string {
  const rows = [...compared].map(([name, { least, most, ratio, verdict }]) =>
    tableRow([
      name,
      ratio.toFixed(2),
      `${least.toFixed(2)}–${most.toFixed(2)}`,
      verdict === 'too few' ? 'too few rounds: the machine is busy' : verdict,
    ]),
  );
  const warnings = [...compared].flatMap(([name, { least, most, ratio, verdict }]) => {
    if (verdict !== 'dearer' && verdict !== 'unclear') return [];
    const more = `${percent(ratio)} % more than in the last release`;
    return verdict === 'dearer'
      ? [`warning: ${name}: takes ${more} (${percent(least)} to ${percent(most)} %)`]
      : [
          `unclear: ${name}: seems to take ${more}, but the rounds differ too much: run it again on a quiet machine`,
        ];
  });
  return `CPU time and latency of a node beside the last release, ${rounds} rounds; other programs: load ${machineLoad()} at the end.

| work | this build / last release | nine of ten times between | verdict |
| --- | --: | --: | --- |
${rows.join('\n')}
${warnings.length === 0 ? '' : `\n${warnings.join('\n')}\n`}`;
}

const percent = (ratio: number) => Math.round((ratio - 1) * 100);
