/*
 * npm test [-- FILTER… OPTIONS]: runs the tests whose path contains one of the filters; without one, all but
 * `*.long.test.ts`. Sweeps of seeds are cut short (test/support/sweep.ts). Closes with `N passed, N failed, N skipped`.
 *
 *   --all             also the long files, and whole sweeps
 *   --long            only the long files, and those with sweeps: the rest of --all
 *   --except FILTER   not the files whose path contains it; can be repeated
 *   --name PATTERN    only tests with such a name
 *   --pure, --impure  only files that need nothing but CPU time, or only the others (test_jobs.ts)
 *   --isolate         a process for each file
 *   --jobs N          processes at a time; by default one for each core
 */
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { bundle } from './build.ts';
import { bundleTests, writeJobs } from './bundle_tests.ts';
import { globSync } from './files.ts';
import { isLong, isPure, planJobs, type TestFile } from './test_jobs.ts';

/** The variable that names the built program, for tests that start it. */
const BUILD = 'ODRADEK_TEST_BUILD';
/** The variable that tells sweeps how many seeds to run. */
const SWEEP = 'ODRADEK_TEST_SWEEP';

const reads = ({ sources }: TestFile, variable: string) => sources.some(source => source.includes(variable));

function misused(problem: string): never {
  console.error(problem);
  process.exit(2);
}

function readTimes(file: string): Record<string, number> {
  try {
    return JSON.parse(fs.readFileSync(file, 'utf8'));
  } catch {
    return {};
  }
}

const { positionals: filters, values } = parseArgs({
  allowPositionals: true,
  options: {
    name: { type: 'string' },
    except: { type: 'string', multiple: true, default: [] },
    all: { type: 'boolean', default: false },
    long: { type: 'boolean', default: false },
    pure: { type: 'boolean', default: false },
    impure: { type: 'boolean', default: false },
    // Node alone would leave a core to itself, of two half the machine.
    jobs: { type: 'string', default: String(os.availableParallelism()) },
    isolate: { type: 'boolean', default: false },
  },
});
const allFiles = globSync('test', '.test.ts');
const unmatched = [...filters, ...values.except].filter(
  filter => !allFiles.some(file => file.includes(filter)),
);
if (unmatched.length > 0) misused(`No test file's path contains ${unmatched.join(' or ')}`);
if (!/^[1-9]\d*$/.test(values.jobs)) misused(`--jobs is a number from 1, not ${values.jobs}`);
const isFull = values.all || values.long;
const files = allFiles
  .filter(file => !values.except.some(filter => file.includes(filter)))
  .filter(file =>
    filters.length === 0 ? isFull || !isLong(file) : filters.some(filter => file.includes(filter)),
  );
// Below node_modules, so that the tests find their packages.
const cache = path.resolve('node_modules/.cache');
fs.mkdirSync(cache, { recursive: true });
const folder = fs.mkdtempSync(path.join(cache, 'tests-'));
process.once('exit', () => fs.rmSync(folder, { recursive: true, force: true }));
const tests = (await bundleTests(files, folder))
  .filter(test => !values.long || isLong(test.file) || reads(test, SWEEP))
  .filter(test => (isPure(test) ? !values.impure : !values.pure));
if (tests.length === 0) misused('No test file fits these options');
const built = path.join(folder, 'dist');
if (tests.some(test => reads(test, BUILD))) await bundle(built);
const [allTimes, newTimes] = [path.join(cache, 'test-times.json'), path.join(folder, 'times.json')];
const timesMs = readTimes(allTimes);
// A pattern would also match the names of files in a shared job.
const jobs = planJobs(tests, { isolate: values.isolate || values.name !== undefined, timesMs });
const concurrency = `--test-concurrency=${values.jobs}`;
const args = ['--enable-source-maps', '--test', concurrency, '--test-reporter', './test/support/reporter.js'];
if (values.name !== undefined) args.push('--test-name-pattern', values.name);
const child = spawn(process.execPath, [...args, ...writeJobs(jobs, folder)], {
  stdio: 'inherit',
  env: {
    ...process.env,
    AWS_EC2_METADATA_DISABLED: 'true',
    [BUILD]: built,
    [SWEEP]: isFull ? 'full' : 'short',
    ODRADEK_TEST_JOBS: String(jobs.length),
    ODRADEK_TEST_TIMES: newTimes,
  },
});
// The tests end first, and take their processes with them.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal));
child.on('exit', (code, signal) => {
  if (values.name === undefined)
    fs.writeFileSync(allTimes, JSON.stringify({ ...timesMs, ...readTimes(newTimes) }));
  if (signal !== null) console.error(`The tests were ended by ${signal}`);
  process.exitCode = signal === null ? (code ?? 1) : 1;
});
