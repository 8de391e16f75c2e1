/* The file sweep of the simulator: npm run sim -- --files. */
import { fork } from 'node:child_process';
import process from 'node:process';
import { listedName } from '../src/simulation/file_names.ts';
import { FileSweep } from '../src/simulation/files/file_sweep.ts';
import { nameOf, shardOf } from '../src/simulation/files/trial.ts';

/** Tells a child process which of the trials are its own. */
const JOB_VARIABLE = 'SIMULATED_SWEEP_JOB';
const MESSAGE_LENGTH = 300;
/** Lines of the trace that say nothing about a trial. */
const NOISE = /Closing a connection|Connection ended|deleted a segment/;

export interface SweepRequest {
  /** Parts of the names of trials, separately or joined by `/`. */
  readonly words: readonly string[];
  readonly seed: number;
  readonly sampleSize: number | undefined;
  /** The index counts from 1. */
  readonly shard: { readonly index: number; readonly count: number };
  readonly jobs: number;
  readonly topic: string | undefined;
  readonly onlyLists: boolean;
}

interface Counts {
  passed: number;
  failed: number;
}

/** @returns whether there were trials, and all have passed */
export async function sweepFiles(request: SweepRequest): Promise<boolean> {
  const job = process.env[JOB_VARIABLE];
  if (job !== undefined) {
    const counts = await runTrials(request, Number(job));
    await new Promise(resolve => process.send!(counts, resolve));
    return true;
  }
  if (request.onlyLists) {
    const { trials } = await select(request);
    console.log([...trials.map(nameOf), `${trials.length} trials`].join('\n'));
    return trials.length > 0;
  }
  const parts = await Promise.all(
    request.jobs === 1
      ? [runTrials(request, 0)]
      : Array.from({ length: request.jobs }, (_, each) => runChild(each)),
  );
  const sum = (key: keyof Counts) => parts.reduce((total, part) => total + part[key], 0);
  if (sum('passed') + sum('failed') === 0)
    console.log('No trial has all of these words in its name: see --list');
  console.log(`${sum('passed')} passed, ${sum('failed')} failed`);
  return sum('passed') > 0 && sum('failed') === 0;
}

async function select({ sampleSize, seed, shard, topic, ...request }: SweepRequest) {
  const sweep = new FileSweep({ listedName, seed, topic });
  const words = request.words.flatMap(word => word.split('/'));
  const trials = await (sampleSize === undefined ? sweep.list(words) : sweep.sample(sampleSize, words));
  return { sweep, trials: trials.filter(trial => shardOf(trial, shard.count) === shard.index - 1) };
}

async function runTrials(request: SweepRequest, job: number): Promise<Counts> {
  const { sweep, trials } = await select(request);
  const counts = { passed: 0, failed: 0 };
  for (const trial of trials.filter((_, index) => index % request.jobs === job)) {
    const { hash, transcript, violation } = await sweep.run(trial);
    counts[violation === undefined ? 'passed' : 'failed']++;
    if (violation === undefined) continue;
    if (trials.length === 1)
      console.log(
        [...transcript().filter(line => !NOISE.test(line)), `trace ${hash}`, violation, ''].join('\n'),
      );
    console.log(`FAILED ${nameOf(trial)}: ${violation.split('\n')[0]!.slice(0, MESSAGE_LENGTH)}`);
  }
  return counts;
}

function runChild(job: number): Promise<Counts> {
  const child = fork(process.argv[1]!, process.argv.slice(2), {
    env: { ...process.env, [JOB_VARIABLE]: String(job) },
  });
  let counts: Counts | undefined;
  child.on('message', message => {
    counts = message as Counts;
  });
  return new Promise(resolve =>
    child.on('close', (code, signal) => {
      if (counts === undefined) console.log(`FAILED job ${job + 1}: it ended early with ${signal ?? code}`);
      resolve(counts ?? { passed: 0, failed: 1 });
    }),
  );
}
