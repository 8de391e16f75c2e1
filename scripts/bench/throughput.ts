/*
 * npm run bench [-- OPTIONS]: what a node or three cost under load, on their own or beside Apache Kafka in the same
 * run: every phase is run against each of them in turn, so that both see the same machine.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { javaClassPath } from '../../conformance/clients.ts';
import { MissingTool } from '../../conformance/runner/toolchain.ts';
import { BenchCluster, type BenchEngine, kafkaEngine, odradekEngine } from './clusters/bench_cluster.ts';
import type { Load } from './clusters/load.ts';
import { deleteTopic } from './clusters/own_client.ts';
import { OwnLoad } from './clusters/own_load.ts';
import { inFolder } from './runner/in_folder.ts';
import { Report, rounded } from './runner/report.ts';
import { setUpTls } from './throughput/bench_tls.ts';
import { compareWithRelease } from './throughput/beside_release.ts';
import { makeCrashPhases } from './throughput/crash_phases.ts';
import { GROUP_NODE_SETTINGS, makeGroupPhases } from './throughput/group_phases.ts';
import { JavaLoad } from './throughput/java_load.ts';
import { makePhases, makeTopic, type Phase } from './throughput/phases.ts';
import { makeTransactionPhases } from './throughput/transaction_phases.ts';
import { makeWidePhases } from './throughput/wide_phases.ts';

const USAGE = `npm run bench [-- OPTIONS]
  --nodes N         nodes of a cluster: 1 (the default) or 3
  --brokers N       brokers that each node starts, in processes of their own (not with --beside-kafka)
  --beside-kafka    the same work against Apache Kafka in the same run (needs Java and Maven, or --kafka-libs)
  --beside-last-release
                    a minute that names what takes more CPU or time than in the last release; other options but --program
                    have no effect
  --kafka-libs DIR  a folder with Apache Kafka's jars, instead of fetching them with Maven
  --load java|own   who produces and consumes: Kafka's performance tools (the default where Java is there), or
                    prepared batches over this project's own codec
  --runs N          how often; the report has the medians (3)
  --mb N            megabytes that each phase moves (500; --quick 100)
  --wide            many partitions, small batches and idle consumers, instead of large amounts
  --partitions N    partitions of the phase "many partitions" (2000)
  --transactions    transactions of 100 records over three partitions, instead of large amounts (needs Java)
  --groups          members of consumer groups that join, leave, die and wait, instead of large amounts
  --crash N         a node is killed and starts again with --mb in N partitions, instead of a load
  --start           starts in an empty folder beside \`node -e 0\`, instead of a load; takes many --runs
  --tls             clients connect with TLS (not with --transactions)
  --quick           one run of 100 MB a phase
  --only TEXT       phases whose name contains it, or one of several --only; the topic is made and filled all the same
  --program FILE    another build's bin/odradek
  --json            the report as JSON, with the values of all runs`;

function readOptions() {
  try {
    return parseArgs({
      options: {
        nodes: { type: 'string', default: '1' },
        brokers: { type: 'string', default: '1' },
        'beside-kafka': { type: 'boolean', default: false },
        'beside-last-release': { type: 'boolean', default: false },
        'kafka-libs': { type: 'string' },
        load: { type: 'string' },
        runs: { type: 'string' },
        mb: { type: 'string' },
        wide: { type: 'boolean', default: false },
        partitions: { type: 'string', default: '2000' },
        transactions: { type: 'boolean', default: false },
        groups: { type: 'boolean', default: false },
        crash: { type: 'string' },
        start: { type: 'boolean', default: false },
        tls: { type: 'boolean', default: false },
        quick: { type: 'boolean', default: false },
        only: { type: 'string', multiple: true },
        program: { type: 'string' },
        json: { type: 'boolean', default: false },
        help: { type: 'boolean', default: false },
      },
    }).values;
  } catch (error) {
    return misused((error as Error).message);
  }
}

function misused(text: string): never {
  console.error(`${text}\n\n${USAGE}`);
  process.exit(2);
}

function wholeNumber(name: string, text: string, least: number): number {
  const value = Number(text);
  return Number.isSafeInteger(value) && value >= least
    ? value
    : misused(`--${name} is a number from ${least} on, not ${text}`);
}

const options = readOptions();
if (options.help) {
  console.log(USAGE);
  process.exit(0);
}
if (options.load !== undefined && !['java', 'own'].includes(options.load)) {
  misused(`--load is java or own, not ${options.load}`);
}
const nodeCount = wholeNumber('nodes', options.nodes, 1);
const brokers = wholeNumber('brokers', options.brokers, 1);
if (brokers > 1 && options['beside-kafka']) misused('--brokers is not for Apache Kafka');
const runs = wholeNumber('runs', options.runs ?? (options.quick ? '1' : '3'), 1);
const megabytes = wholeNumber('mb', options.mb ?? (options.quick ? '100' : '500'), 1);
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-bench-'));
const tls = options.tls ? setUpTls(folder) : undefined;
const loggingFile = path.join(folder, 'log4j2.properties');

function progress(text: string): void {
  console.error(text);
}

/** Where Java finds Kafka's classes; undefined where there is no Java, or no Maven to fetch them. */
async function findKafka(): Promise<string | undefined> {
  if (options.load === 'own' && !options['beside-kafka']) return undefined;
  if (options['kafka-libs'] !== undefined) return path.join(options['kafka-libs'], '*');
  const cache = path.join(import.meta.dirname, '../../conformance/.cache');
  fs.mkdirSync(cache, { recursive: true });
  try {
    return await javaClassPath({ cache, logPath: path.join(folder, 'build.log'), progress });
  } catch (error) {
    if (!(error instanceof MissingTool)) throw error;
    if (options['beside-kafka'] || options.load === 'java') misused(error.message);
    progress(`${error.message}; without it this project's own load is used`);
    return undefined;
  }
}

async function main(): Promise<void> {
  fs.writeFileSync(
    loggingFile,
    'rootLogger.level=error\nrootLogger.appenderRef.out.ref=out\nappender.out.type=Console\nappender.out.name=out\n',
  );
  const program = path.resolve(options.program ?? path.join(import.meta.dirname, '../../bin/odradek'));
  if (options['beside-last-release']) {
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
  const engines: BenchEngine[] = [odradekEngine(program)];
  if (options['beside-kafka']) engines.push(kafkaEngine(classPath!, loggingFile));
  const report = new Report(engines.map(engine => engine.name));
  for (let run = 1; run <= runs; run++) await benchOnce(engines, load, { run, report });
  if (options.json) console.log(JSON.stringify({ ...circumstances(load), report }, undefined, 2));
  else console.log(`\n${describe(load)}\n\n${report.table()}`);
}

async function benchOnce(
  engines: readonly BenchEngine[],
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
  if (options.wide) return makeWidePhases(wholeNumber('partitions', options.partitions, 1));
  if (options.groups) return makeGroupPhases();
  if (options.crash !== undefined)
    return makeCrashPhases({ megabytes, partitions: wholeNumber('crash', options.crash, 1) });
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
Node ${process.version}, ${machine}, ${system}; other programs: load ${os.loadavg()[0]!.toFixed(1)} at the end.`;
}

await inFolder(folder, main);
