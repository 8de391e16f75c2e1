/*
 * The cost of a node or three under load, on their own or beside Apache Kafka in the same run: every phase is run
 * against each of them in turn, so that both see the same machine.
 */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import os from 'node:os';
import path from 'node:path';
import { Option } from 'commander';
import { kafkaClassPath } from '../../conformance/clients.ts';
import {
  type Engine,
  kafkaEngine,
  odradekEngine,
  THIS_BUILD,
  writeKafkaLogging,
} from '../../harness/engines.ts';
import { deleteTopic } from '../../harness/own_client.ts';
import { MissingTool, workshopIn } from '../../harness/toolchain.ts';
import { BenchCluster } from './clusters/bench_cluster.ts';
import type { Load } from './clusters/load.ts';
import { OwnLoad } from './clusters/own_load.ts';
import { inFolder, makeFolder, progress } from './runner/in_folder.ts';
import { machineLoad } from './runner/machine.ts';
import { BESIDE_KAFKA, benchmark, KAFKA_LIBS, PROGRAM, wholeNumber } from './runner/options.ts';
import { Report } from './runner/report.ts';
import { rounded } from './runner/table.ts';
import { setUpTls } from './throughput/bench_tls.ts';
import { compareWithRelease } from './throughput/beside_release.ts';
import { makeCrashPhases } from './throughput/crash_phases.ts';
import { GROUP_NODE_SETTINGS, makeGroupPhases } from './throughput/group_phases.ts';
import { JavaLoad } from './throughput/java_load.ts';
import { makePhases, makeTopic, type Phase } from './throughput/phases.ts';
import { makeTransactionPhases } from './throughput/transaction_phases.ts';
import { makeWidePhases } from './throughput/wide_phases.ts';

const command = benchmark()
  .option('--nodes <n>', 'nodes of a cluster: 1 or 3', wholeNumber, 1)
  .option(
    '--brokers <n>',
    'brokers that each node starts, in processes of their own (not with --beside-kafka)',
    wholeNumber,
    1,
  )
  .addOption(BESIDE_KAFKA)
  .option(
    '--beside-last-release',
    'a minute that names what takes more CPU or time than in the last release; other options but --program have no effect',
  )
  .addOption(KAFKA_LIBS)
  .addOption(
    new Option(
      '--load <kind>',
      "who produces and consumes: Kafka's performance tools (the default where Java is there), or prepared batches over this project's own codec",
    ).choices(['java', 'own']),
  )
  .option('--runs <n>', 'how often; the report has the medians (3)', wholeNumber)
  .option('--mb <n>', 'megabytes that each phase moves (500; --quick 100)', wholeNumber)
  .option('--wide', 'many partitions, small batches and idle consumers, instead of large amounts')
  .option('--partitions <n>', 'partitions of the phase "many partitions"', wholeNumber, 2000)
  .option(
    '--transactions',
    'transactions of 100 records over three partitions, instead of large amounts (needs Java)',
  )
  .option('--groups', 'members of consumer groups that join, leave, die and wait, instead of large amounts')
  .option(
    '--crash <n>',
    'a node is killed and starts again with --mb in n partitions, instead of a load',
    wholeNumber,
  )
  .option('--start', 'starts in an empty folder beside `node -e 0`, instead of a load; takes many --runs')
  .option('--tls', 'clients connect with TLS (not with --transactions)')
  .option('--quick', 'one run of 100 MB a phase')
  .option(
    '--only <text>',
    'phases whose name contains it, or one of several --only; the topic is made and filled all the same',
    (text: string, earlier: readonly string[] = []) => [...earlier, text],
  )
  .addOption(PROGRAM)
  .option('--json', 'the report as JSON, with the values of all runs')
  .parse();
const options = command.opts<{
  nodes: number;
  brokers: number;
  besideKafka?: true;
  besideLastRelease?: true;
  kafkaLibs?: string;
  load?: 'java' | 'own';
  runs?: number;
  mb?: number;
  wide?: true;
  partitions: number;
  transactions?: true;
  groups?: true;
  crash?: number;
  start?: true;
  tls?: true;
  quick?: true;
  only?: string[];
  program?: string;
  json?: true;
}>();

function misused(text: string): never {
  return command.error(text);
}

const { nodes: nodeCount, brokers } = options;
if (brokers > 1 && options.besideKafka) misused('--brokers is not for Apache Kafka');
const runs = options.runs ?? (options.quick ? 1 : 3);
const megabytes = options.mb ?? (options.quick ? 100 : 500);
const folder = makeFolder();
const tls = options.tls ? setUpTls(folder) : undefined;

/** Where Java finds Kafka's classes; undefined where there is no Java, or no Maven to fetch them. */
async function findKafka(): Promise<string | undefined> {
  if (options.load === 'own' && !options.besideKafka) return undefined;
  try {
    return await kafkaClassPath(workshopIn(folder, progress), options.kafkaLibs);
  } catch (error) {
    if (!(error instanceof MissingTool)) throw error;
    if (options.besideKafka || options.load === 'java') misused(error.message);
    progress(`${error.message}; without it this project's own load is used`);
    return undefined;
  }
}

async function main(): Promise<void> {
  const loggingFile = writeKafkaLogging(folder, 'error');
  const program = path.resolve(options.program ?? THIS_BUILD);
  if (options.besideLastRelease) {
    console.log(await compareWithRelease({ folder, program, progress }));
    return;
  }
  const classPath = await findKafka();
  const load =
    classPath === undefined ||
    options.load === 'own' ||
    options.wide ||
    options.groups ||
    options.crash !== undefined
      ? new OwnLoad()
      : new JavaLoad(classPath, loggingFile, tls?.clientFile);
  const engines: Engine[] = [odradekEngine(program)];
  if (options.besideKafka) engines.push(kafkaEngine(classPath!, loggingFile));
  const report = new Report(engines.map(engine => engine.name));
  for (let run = 1; run <= runs; run++) await benchOnce(engines, load, { run, report });
  if (options.json) console.log(JSON.stringify({ ...circumstances(load), report }, undefined, 2));
  else console.log(`\n${describe(load)}\n\n${report.table()}`);
}

async function benchOnce(
  engines: readonly Engine[],
  load: Load,
  { run, report }: { readonly run: number; readonly report: Report },
): Promise<void> {
  const clusters: BenchCluster[] = [];
  const topic = `bench-${run}`;
  try {
    if (options.start)
      report.note(engines[0]!.name, { what: '`node -e 0`', unit: 'ms' }, await timeBareNode());
    for (const engine of engines) {
      progress(
        `run ${run} of ${runs}: ${engine.name} starts ${nodeCount === 1 ? 'a node' : `${nodeCount} nodes`}`,
      );
      const into = path.join(folder, `${engine.name}-${run}`);
      const cluster = await BenchCluster.start(engine, nodeCount, {
        folder: into,
        brokers,
        settings: options.groups ? GROUP_NODE_SETTINGS : tls?.ofNodes,
      });
      clusters.push(cluster);
      const { readySeconds, formatSeconds } = cluster.startTimes;
      report.note(engine.name, { what: 'ready after the command', unit: 'ms' }, 1e3 * readySeconds);
      if (engines.length > 1)
        report.note(engine.name, { what: 'formatting before it', unit: 's' }, formatSeconds);
      await makeTopic(cluster, topic);
    }
    for (const phase of phasesOf(load)) {
      for (const cluster of clusters) {
        progress(`run ${run} of ${runs}: ${phase.name}, ${cluster.engine.name}`);
        const { name } = cluster.engine;
        // The system would write gigabytes of an earlier phase to the disk during this one.
        if (process.platform !== 'win32') execFileSync('sync');
        await phase.run({ bootstrap: cluster.bootstrap, topic }, cluster, (measure, value) => {
          report.note(name, measure, value);
          progress(`  ${measure.what}: ${rounded(value)} ${measure.unit}`);
        });
      }
    }
    for (const { bootstrap } of clusters) await deleteTopic(bootstrap[0]!, topic);
  } finally {
    await Promise.all(clusters.map(cluster => cluster.stop()));
    for (const cluster of clusters) cluster.removeData();
  }
}

/** @returns the milliseconds that Node.js takes to start and end without a program */
async function timeBareNode(): Promise<number> {
  const startedMs = performance.now();
  await once(spawn(process.execPath, ['-e', '0'], { stdio: 'ignore' }), 'exit');
  return performance.now() - startedMs;
}

function makeAllPhases(load: Load): Phase[] {
  if (options.start) return [];
  if (options.wide) return makeWidePhases(options.partitions);
  if (options.groups) return makeGroupPhases();
  if (options.crash !== undefined) return makeCrashPhases({ megabytes, partitions: options.crash });
  if (!options.transactions) return makePhases({ load, megabytes });
  return load instanceof JavaLoad
    ? makeTransactionPhases(load)
    : misused('--transactions needs Java and Maven, or --kafka-libs');
}

function phasesOf(load: Load): Phase[] {
  const { only } = options;
  const phases = makeAllPhases(load);
  if (only === undefined) return phases;
  const chosen = phases.filter(({ name }) => only.some(text => name.includes(text)));
  if (chosen.length > 0) return phases.filter(phase => phase.name === 'warm up' || chosen.includes(phase));
  return misused(
    `--only: no phase has ${only.join(' or ')} in its name; there are ${phases.map(({ name }) => name).join('; ')}`,
  );
}

function circumstances(load: Load) {
  return {
    node: process.version,
    machine: `${os.cpus().length} × ${os.cpus()[0]?.model ?? 'unknown'}`,
    system: `${os.platform()} ${os.release()} ${os.arch()}`,
    nodes: nodeCount,
    runs,
    megabytes,
    load: load.name,
  };
}

function describe(load: Load): string {
  const { machine, system } = circumstances(load);
  const times = runs === 1 ? 'one run' : `medians of ${runs} runs (least–most)`;
  const isSized = !(options.wide || options.groups || options.transactions || options.start);
  const size = isSized ? `${megabytes} MB a phase, ` : '';
  const several = brokers === 1 ? '' : ` of ${brokers} brokers`;
  return `${nodeCount === 1 ? 'One node' : `${nodeCount} nodes`}${several}, ${size}${times}; load by ${load.name}.
Node ${process.version}, ${machine}, ${system}; other programs: load ${machineLoad()} at the end.`;
}

await inFolder(folder, main);
