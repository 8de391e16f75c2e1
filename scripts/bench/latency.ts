/*
 * Latency and CPU time: makes the table and the plot of docs/performance.md. Needs Linux, a C compiler, a JDK, Maven
 * and Python.
 */

import fs from 'node:fs';
import path from 'node:path';
import { Option } from 'commander';
import { kafkaClassPath, librdkafkaPython } from '../../conformance/clients.ts';
import {
  type Engine,
  kafkaEngine,
  odradekEngine,
  THIS_BUILD,
  writeKafkaLogging,
} from '../../harness/engines.ts';
import { buildRelease } from '../../harness/last_release.ts';
import { CACHE, workshopIn } from '../../harness/toolchain.ts';
import { plotOf } from './latency/plot.ts';
import type { ProducerTools } from './latency/producers.ts';
import { type Results, type Run, tableOf } from './latency/results.ts';
import { measureSteadyRows, STEADY_ROWS } from './latency/steady_rows.ts';
import { measureStorageRows, STORAGE_ROWS } from './latency/storage_rows.ts';
import { inFolder, makeFolder, progress } from './runner/in_folder.ts';
import { describeMachine } from './runner/machine.ts';
import { benchmark, KAFKA_LIBS, PROGRAM, wholeNumber } from './runner/options.ts';

const NAMES = { odradek: 'Odradek', kafka: 'Kafka', release: 'last release' } as const;

const options = benchmark('latency')
  .addOption(
    new Option('--engines <names...>', 'this build, Apache Kafka, the last release')
      .choices(Object.keys(NAMES))
      .default(['odradek', 'kafka']),
  )
  .addOption(new Option('--only <rows...>', 'the rows to measure').choices([...STEADY_ROWS, ...STORAGE_ROWS]))
  .option('--seconds <n>', 'the duration of each load', wholeNumber, 20)
  .option('--runs <n>', 'the runs of each row, which shows their median and range', wholeNumber, 3)
  .option('--warm-up <seconds>', 'the longest warm-up', wholeNumber, 600)
  .option(
    '--out <dir>',
    'the folder for runs.json, table.md and p99.svg; its other rows are kept',
    path.join(CACHE, 'latency'),
  )
  .option('--report', 'only make the table and the plot from the saved results')
  .addOption(PROGRAM)
  .option('--release <file>', "the last release's bin/odradek, instead of building it")
  .addOption(KAFKA_LIBS)
  .option('--python <file>', 'a Python with confluent-kafka, instead of installing it')
  .parse()
  .opts<{
    engines: (keyof typeof NAMES)[];
    only?: string[];
    seconds: number;
    runs: number;
    warmUp: number;
    out: string;
    report?: true;
    program?: string;
    release?: string;
    kafkaLibs?: string;
    python?: string;
  }>();

const folder = makeFolder();
const workshop = workshopIn(folder, progress);
const resultsFile = path.join(options.out, 'runs.json');

function loadResults(): Results {
  const machine = describeMachine();
  if (!fs.existsSync(resultsFile) && !options.report) return { machine, rows: {} };
  const saved = JSON.parse(fs.readFileSync(resultsFile, 'utf8')) as Results;
  if (saved.machine === machine || options.report) return saved;
  throw new Error(`${resultsFile} was measured on ${saved.machine}: choose another folder with --out`);
}

async function engineOf(key: keyof typeof NAMES, tools: ProducerTools): Promise<Engine> {
  if (key === 'kafka') return kafkaEngine(tools.classPath, tools.loggingFile);
  const program =
    key === 'release'
      ? (options.release ?? (await buildRelease(workshop, 'last')))
      : (options.program ?? THIS_BUILD);
  fs.accessSync(program, fs.constants.X_OK);
  return { ...odradekEngine(path.resolve(program)), name: NAMES[key] };
}

async function measureEngines(results: Results): Promise<void> {
  if (process.platform !== 'linux') throw new Error('This benchmark needs Linux: use `npm run bench` here');
  const tools = {
    python: options.python ?? (await librdkafkaPython(workshop)),
    classPath: await kafkaClassPath(workshop, options.kafkaLibs),
    loggingFile: writeKafkaLogging(folder, 'off'),
  };
  // One engine runs at a time, because an idle cluster takes CPU time too.
  for (const engine of await Promise.all(options.engines.map(key => engineOf(key, tools)))) {
    const tell = (text: string) => progress(`${Math.round(process.uptime())} s, ${engine.name}: ${text}`);
    const run: Run = {
      engine,
      folder: fs.mkdtempSync(path.join(folder, 'run-')),
      seconds: options.seconds,
      runs: options.runs,
      maxWarmUpSeconds: options.warmUp,
      wants: id => options.only?.includes(id) ?? true,
      progress: tell,
      note(id, row) {
        results.rows[id] = { ...results.rows[id], [engine.name]: row };
        fs.writeFileSync(resultsFile, `${JSON.stringify(results, undefined, 2)}\n`);
        tell(
          tableOf({ ...results, rows: { [id]: results.rows[id] } }, [engine.name])
            .split('\n')
            .at(-1)!,
        );
      },
    };
    await measureSteadyRows(run, tools);
    await measureStorageRows(run);
  }
}

await inFolder(folder, async () => {
  fs.mkdirSync(options.out, { recursive: true });
  const results = loadResults();
  if (!options.report) await measureEngines(results);
  const names = [...new Set(options.engines)].map(key => NAMES[key]);
  const table = tableOf(results, names);
  const plot = plotOf(results, names);
  fs.writeFileSync(path.join(options.out, 'table.md'), `${table}\n`);
  if (plot !== undefined) fs.writeFileSync(path.join(options.out, 'p99.svg'), plot);
  console.log(`${results.machine}; saved in ${options.out}\n\n${table}`);
  for (const name of names) {
    const cold = Object.keys(results.rows).filter(id => results.rows[id]![name]?.warmUp?.isWarm === false);
    if (cold.length > 0)
      console.log(`\nwarning: ${name} had not finished warming up for ${cold.join(', ')}: raise --warm-up`);
  }
});
