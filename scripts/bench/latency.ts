/* npm run bench -- latency [OPTIONS]: makes the table and the plot of docs/performance.md. */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { javaClassPath, librdkafkaPython } from '../../conformance/clients.ts';
import { buildRelease } from '../../conformance/runner/last_release.ts';
import { type BenchEngine, kafkaEngine, odradekEngine } from './clusters/bench_cluster.ts';
import { plotOf } from './latency/plot.ts';
import type { ProducerTools } from './latency/producers.ts';
import { type Results, type Run, tableOf } from './latency/results.ts';
import { measureSteadyRows, STEADY_ROWS } from './latency/steady_rows.ts';
import { measureStorageRows, STORAGE_ROWS } from './latency/storage_rows.ts';
import { inFolder } from './runner/in_folder.ts';

const NAMES = { odradek: 'Odradek', kafka: 'Kafka', release: 'last release' } as const;
const cache = path.join(import.meta.dirname, '../../conformance/.cache');

function wholeSeconds(text: string): number {
  if (!/^[1-9]\d{0,3}$/.test(text)) throw new InvalidArgumentError('Use a whole number from 1 to 9999.');
  return Number(text);
}

const options = new Command('npm run bench -- latency')
  .description('Measures latency and CPU time. Needs Linux, a C compiler, a JDK, Maven and Python.')
  .addOption(
    new Option('--engines <names...>', 'this build, Apache Kafka, the last release')
      .choices(Object.keys(NAMES))
      .default(['odradek', 'kafka']),
  )
  .addOption(new Option('--only <rows...>', 'the rows to measure').choices([...STEADY_ROWS, ...STORAGE_ROWS]))
  .option('--seconds <n>', 'the duration of each load', wholeSeconds, 20)
  .option('--warm-up <seconds>', 'the longest warm-up', wholeSeconds, 600)
  .option(
    '--out <dir>',
    'the folder for results.json, table.md and p99.svg; its other rows are kept',
    path.join(cache, 'latency'),
  )
  .option('--report', 'only make the table and the plot from the saved results')
  .option('--program <file>', "another build's bin/odradek, instead of this one")
  .option('--release <file>', "the last release's bin/odradek, instead of building it")
  .option('--kafka-libs <dir>', "a folder with Apache Kafka's jars, instead of fetching them with Maven")
  .option('--python <file>', 'a Python with confluent-kafka, instead of installing it')
  .parse()
  .opts<{
    engines: (keyof typeof NAMES)[];
    only?: string[];
    seconds: number;
    warmUp: number;
    out: string;
    report?: true;
    program?: string;
    release?: string;
    kafkaLibs?: string;
    python?: string;
  }>();

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-bench-'));
const workshop = {
  cache,
  logPath: path.join(folder, 'build.log'),
  progress: (text: string) => console.error(text),
};
const resultsFile = path.join(options.out, 'results.json');

function loadResults(): Results {
  const machine = `${os.availableParallelism()} × ${os.cpus()[0]?.model}, ${os.type()} ${os.arch()}, Node ${process.version}`;
  if (!fs.existsSync(resultsFile) && !options.report) return { machine, rows: {} };
  const saved = JSON.parse(fs.readFileSync(resultsFile, 'utf8')) as Results;
  if (saved.machine === machine || options.report) return saved;
  throw new Error(`${resultsFile} was measured on ${saved.machine}: choose another folder with --out`);
}

async function engineOf(key: keyof typeof NAMES, tools: ProducerTools): Promise<BenchEngine> {
  if (key === 'kafka') return kafkaEngine(tools.classPath, tools.loggingFile);
  const program =
    key === 'release'
      ? (options.release ?? (await buildRelease(workshop, 'last')))
      : (options.program ?? path.join(import.meta.dirname, '../../bin/odradek'));
  fs.accessSync(program, fs.constants.X_OK);
  return { ...odradekEngine(path.resolve(program)), name: NAMES[key] };
}

async function measureEngines(results: Results): Promise<void> {
  if (process.platform !== 'linux') throw new Error('This benchmark needs Linux: use `npm run bench` here');
  const tools = {
    python: options.python ?? (await librdkafkaPython(workshop)),
    classPath:
      options.kafkaLibs === undefined ? await javaClassPath(workshop) : path.join(options.kafkaLibs, '*'),
    loggingFile: path.join(folder, 'log4j2.properties'),
  };
  fs.writeFileSync(tools.loggingFile, 'rootLogger.level=off\n');
  // One engine runs at a time, because an idle cluster takes CPU time too.
  for (const engine of await Promise.all(options.engines.map(key => engineOf(key, tools)))) {
    const progress = (text: string) =>
      console.error(`${Math.round(process.uptime())} s, ${engine.name}: ${text}`);
    const run: Run = {
      engine,
      folder: fs.mkdtempSync(path.join(folder, 'run-')),
      seconds: options.seconds,
      maxWarmUpSeconds: options.warmUp,
      wants: id => options.only?.includes(id) ?? true,
      progress,
      note(id, row) {
        results.rows[id] = { ...results.rows[id], [engine.name]: row };
        fs.writeFileSync(resultsFile, `${JSON.stringify(results, undefined, 2)}\n`);
        progress(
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
