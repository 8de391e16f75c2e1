/*
 * npm test [-- FILTER…] [--name PATTERN] [--isolate]: runs the tests whose path contains one of the filters. Without one it
 * runs all but those named `*.long.test.ts`; `--all` runs these too, and `--long` only these. `--isolate` gives each file its
 * own process. Closes with one line `N passed, N failed, N skipped`.
 */
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { bundle } from './build.ts';
import { bundleTests, writeJobs } from './bundle_tests.ts';
import { globSync } from './files.ts';
import { isLong, planJobs } from './test_jobs.ts';

/** The variable that names the built program, for tests that start it. */
const BUILD = 'ODRADEK_TEST_BUILD';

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
    all: { type: 'boolean', default: false },
    long: { type: 'boolean', default: false },
    isolate: { type: 'boolean', default: false },
  },
});
const isWanted = (file: string) =>
  filters.length === 0
    ? values.all || isLong(file) === values.long
    : filters.some(filter => file.includes(filter));
const files = globSync('test', '.test.ts').filter(isWanted);
if (files.length === 0) {
  console.error(`No test file's path contains ${filters.join(' or ')}`);
  process.exit(2);
}
// Below node_modules, so that the tests find their packages.
const cache = path.resolve('node_modules/.cache');
fs.mkdirSync(cache, { recursive: true });
const folder = fs.mkdtempSync(path.join(cache, 'tests-'));
process.once('exit', () => fs.rmSync(folder, { recursive: true, force: true }));
const tests = await bundleTests(files, folder);
const built = path.join(folder, 'dist');
if (tests.some(({ sources }) => sources.some(source => source.includes(BUILD)))) await bundle(built);
const [allTimes, newTimes] = [path.join(cache, 'test-times.json'), path.join(folder, 'times.json')];
const timesMs = readTimes(allTimes);
// A pattern would also match the names of files in a shared job.
const jobs = planJobs(tests, { isolate: values.isolate || values.name !== undefined, timesMs });
// Node alone would leave a core to itself, of two half the machine.
const concurrency = `--test-concurrency=${os.availableParallelism()}`;
const args = ['--enable-source-maps', '--test', concurrency, '--test-reporter', './test/support/reporter.js'];
if (values.name !== undefined) args.push('--test-name-pattern', values.name);
const child = spawn(process.execPath, [...args, ...writeJobs(jobs, folder)], {
  stdio: 'inherit',
  env: {
    ...process.env,
    [BUILD]: built,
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
