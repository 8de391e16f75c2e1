/*
 * Runs whole clusters in simulated worlds, in which things go wrong by the seed, and looks for what must not be. Ends
 * with 0 when there is nothing, 1 when there is, 2 when it is asked wrongly.
 *
 * A seed is always the same run: `--seed N` alone shows what happened in it, and can be stepped through with
 * `node --inspect-brk --import tsx scripts/sim.ts --seed N`.
 */
import fs from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { formatEvent } from '../src/checker/history_format.ts';
import type { Profile } from '../src/simulation/run/plan.ts';
import { shorten } from '../src/simulation/run/shorten.ts';
import {
  Simulation,
  SimulationFailure,
  type SimulationOptions,
  type SimulationReport,
} from '../src/simulation/run/simulation.ts';
import { Tally } from '../src/simulation/run/tally.ts';

import { runMutants, runSample } from './mutants/run_mutants.ts';
import { type SweepRequest, sweepFiles } from './sim_files.ts';
import { isJob, runInJobs, serveSeeds } from './sim_jobs.ts';
import { PROFILE_OPTIONS, PROFILE_USAGE, quoteProfile, readProfile } from './sim_profile.ts';

const TRANSCRIPT_LINES = 60;

const USAGE = `npm run sim [-- OPTIONS]
  --seed N          one cluster, shown step by step if something is found
  --seeds A..B      a cluster for each seed
  --hours H         clusters until so many hours were simulated
${PROFILE_USAGE}
  --every-branch    fails unless the runs reach every counted branch
  --chaos SECONDS   how long things go wrong in each cluster
  --history FOLDER  writes what the clients saw, for npm run check -- history
  --until-found     ends with the first that is found, as it is
  --jobs N          processes that share the seeds or the mutants (1)
  --json            the report as JSON
  --mutants [NAME…] puts deliberate bugs into the code, one at a time, and shows that each is found
  --sample-mutants KEY  the same for three bugs that most seeds find, chosen by KEY

npm run sim -- --files [WORD…] [OPTIONS]
  damages each kind of file on one disk in each way. WORDs select trials by their names, as in
  last/kill/partition/.log/middle/removed. The word "action" selects copies and restores by people, and
  "second" the trials with two faults. A single trial shows its trace if it fails.
  --list            prints the names only
  --seed N          where files are cut and flipped, and which trials a sample has (1)
  --sample N        so many trials, drawn by the seed
  --shard I/N       one of N parts. Each of 3 parts has every file and fault in every shape and at every moment
  --jobs N          processes that share the trials (1)
  --topic NAME      spares the folders of the other topics, except from actions and first faults`;

interface Asked {
  readonly seeds: Iterable<number>;
  /** End when so much was simulated; Infinity to run all seeds. */
  readonly hours: number;
  readonly profile: Profile;
  /** The options that gave the profile. */
  readonly profileOptions: string;
  readonly needsEveryBranch: boolean;
  readonly chaosMs: number | undefined;
  readonly historyDirectory: string | undefined;
  readonly jobs: number;
  readonly isJson: boolean;
  /** Whether to end with the first that is found, as it is. */
  readonly isUntilFound: boolean;
}

/** The fields of a failure, which can be sent to another process. */
type Found = Omit<SimulationFailure, 'name' | 'stack' | 'cause'>;

type Outcome = { readonly report: SimulationReport; readonly cpuMs: number } | { readonly found: Found };

function readOptions() {
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        help: { type: 'boolean', default: false },
        mutants: { type: 'boolean', default: false },
        'until-found': { type: 'boolean', default: false },
        'sample-mutants': { type: 'string' },
        seed: { type: 'string' },
        seeds: { type: 'string' },
        hours: { type: 'string' },
        ...PROFILE_OPTIONS,
        'every-branch': { type: 'boolean', default: false },
        chaos: { type: 'string' },
        history: { type: 'string' },
        json: { type: 'boolean', default: false },
        files: { type: 'boolean', default: false },
        list: { type: 'boolean', default: false },
        sample: { type: 'string' },
        shard: { type: 'string' },
        jobs: { type: 'string' },
        topic: { type: 'string' },
      },
    });
  } catch (error) {
    return misused((error as Error).message);
  }
}

type Options = ReturnType<typeof readOptions>;

function whole(option: string, text: string, lowest = 1): number {
  const value = Number(text);
  if (!/^\d{1,6}$/.test(text) || value < lowest)
    misused(`--${option} is a whole number from ${lowest} to 999999, not ${text}`);
  return value;
}

function askSweep({ values, positionals }: Options): SweepRequest {
  const [index = 0, count = 0] =
    /^(\d+)\/(\d+)$/
      .exec(values.shard ?? '1/1')
      ?.slice(1)
      .map(Number) ?? [];
  if (index < 1 || index > count) misused(`--shard is a part like 1/3, not ${values.shard}`);
  return {
    words: positionals,
    seed: whole('seed', values.seed ?? '1', 0),
    sampleSize: values.sample === undefined ? undefined : whole('sample', values.sample),
    shard: { index, count },
    jobs: whole('jobs', values.jobs ?? '1'),
    topic: values.topic,
    onlyLists: values.list,
  };
}

async function ask(): Promise<Asked> {
  const options = readOptions();
  const { values, positionals } = options;
  if (values.help) {
    console.log(USAGE);
    process.exit(0);
  }
  if (values.files) {
    const hasPassed = await sweepFiles(askSweep(options));
    // A pipe may not have taken the last lines yet.
    await new Promise(resolve => process.stdout.write('', resolve));
    process.exit(hasPassed ? 0 : 1);
  }
  const ofSweep = (['list', 'sample', 'shard', 'topic'] as const).find(name => values[name]);
  if (ofSweep !== undefined) misused(`--${ofSweep} needs --files`);
  const jobs = whole('jobs', values.jobs ?? '1');
  if (values.mutants) process.exit((await runMutants(positionals, jobs)) ? 0 : 1);
  const key = values['sample-mutants'];
  if (key !== undefined) process.exit((await runSample(key)) ? 0 : 1);
  if (positionals.length > 0) misused(`"${positionals[0]}" is no option: they begin with --`);
  const chaos = values.chaos === undefined ? undefined : 1_000 * number('chaos', values.chaos);
  const hours = values.hours === undefined ? undefined : number('hours', values.hours);
  return {
    seeds: seedsOf(values.seed, values.seeds, hours),
    hours: hours ?? Infinity,
    profile: readProfile(values, misused),
    profileOptions: quoteProfile(values),
    needsEveryBranch: values['every-branch'],
    chaosMs: chaos,
    historyDirectory: values.history,
    jobs,
    isJson: values.json,
    isUntilFound: values['until-found'],
  };
}

function seedsOf(
  seed: string | undefined,
  seeds: string | undefined,
  hours: number | undefined,
): Iterable<number> {
  if (seed !== undefined) return [number('seed', seed)];
  const range = /^(\d+)\.\.(\d+)$/.exec(seeds ?? (hours === undefined ? '1..20' : '1..999999999'));
  if (range === null) return misused(`--seeds is a range like 1..100, not ${seeds}`);
  return between(Number(range[1]), Number(range[2]));
}

function* between(first: number, last: number): Iterable<number> {
  for (let seed = first; seed <= last; seed++) yield seed;
}

function number(option: string, text: string): number {
  const value = Number(text);
  if (text.trim() === '' || !Number.isFinite(value) || value < 0) {
    misused(`--${option} is a number from 0, not ${text}`);
  }
  return value;
}

function misused(problem: string): never {
  console.error(`${problem}\n\n${USAGE}`);
  process.exit(2);
}

/** Writes the histories of a run into files, one a topic, for npm run check -- history. */
function historyWriter(directory: string, seed: number): NonNullable<SimulationOptions['onHistory']> {
  fs.mkdirSync(directory, { recursive: true });
  const files = new Map<string, number>();
  return (topic, event) => {
    let file = files.get(topic);
    if (file === undefined) {
      file = fs.openSync(path.join(directory, `seed-${seed}-${topic}.jsonl`), 'w');
      files.set(topic, file);
    }
    fs.writeSync(file, `${formatEvent(event)}\n`);
  };
}

async function run(asked: Asked, seed: number): Promise<Outcome> {
  const options: SimulationOptions = {
    seed,
    profile: asked.profile,
    ...(asked.chaosMs !== undefined && { chaosMs: asked.chaosMs }),
  };
  const { historyDirectory } = asked;
  const watched =
    historyDirectory === undefined
      ? options
      : { ...options, onHistory: historyWriter(historyDirectory, seed) };
  const before = process.cpuUsage();
  try {
    const report = await new Simulation(watched).run();
    const { user, system } = process.cpuUsage(before);
    return { report, cpuMs: (user + system) / 1_000 };
  } catch (error) {
    if (!(error instanceof SimulationFailure)) throw error;
    const failure = asked.isUntilFound ? error : await shorten(error, options);
    return { found: { ...failure, message: failure.message } };
  }
}

function tellFailure(
  { seed, plan, atMs, events, hash, message, transcript, chaosMs }: Found,
  { profileOptions }: Asked,
): void {
  const prefix = `after ${events} events, ${(atMs / 1000).toFixed(3)} simulated seconds, trace ${hash}`;
  console.error(`\nseed ${seed} (${plan}) FAILED ${prefix}:\n${message}\n`);
  console.error(`The last that happened:\n${transcript.slice(-TRANSCRIPT_LINES).join('\n')}\n`);
  console.error(`Again: npm run sim -- ${profileOptions}--seed ${seed} --chaos ${chaosMs / 1_000}`);
}

async function* runInTurn(asked: Asked): AsyncIterable<Outcome> {
  for (const seed of asked.seeds) yield await run(asked, seed);
}

async function runAll(asked: Asked): Promise<void> {
  const tally = new Tally();
  const outcomes = asked.jobs === 1 ? runInTurn(asked) : runInJobs<Outcome>(asked.seeds, asked.jobs);
  for await (const outcome of outcomes) {
    if ('found' in outcome) {
      tally.failed(outcome.found);
      if (asked.isUntilFound) break;
      tellFailure(outcome.found, asked);
    } else {
      tally.passed(outcome.report, outcome.cpuMs);
      if (!asked.isJson) console.log(tally.describe(outcome.report, outcome.cpuMs));
    }
    if (tally.simulatedMs >= asked.hours * 3_600_000) break;
  }
  console.log(asked.isJson ? JSON.stringify(tally.toJson()) : tally.summary());
  if (tally.failures > 0 || (asked.needsEveryBranch && tally.unreached.length > 0)) process.exitCode = 1;
}

const asked = await ask();
if (isJob) serveSeeds(seed => run(asked, seed));
else await runAll(asked);
