import { execFile } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import process from 'node:process';
import { TaskSlots } from '../../src/model/tasks/task_slots.ts';
import type { Mutant } from '../../src/simulation/mutants/mutant.ts';
import { MUTANTS } from '../../src/simulation/mutants/mutants.ts';
import { buildSimulator, makeBundleFolder } from './build_mutant.ts';
import { sampleMutants } from './sample.ts';

/** Seeds that a mutant may live through. */
const MAX_SEEDS = 120;
const NO_SEEDS = '1..0';
/** So much is told of what was found. */
const MESSAGE_LENGTH = 200;

/** The result of a row of runs, as `npm run sim -- --json` prints it. */
interface Outcome {
  readonly events: number;
  readonly found?: Found;
}

interface Found {
  /** 0 where the simulation itself ended. */
  readonly seed: number;
  readonly events: number;
  readonly message: string;
}

interface Caught extends Found {
  /** The events of all seeds up to the one that caught the mutant. */
  readonly allEvents: number;
}

/**
 * Runs the simulation with each of the mutants until a seed finds its bug: one that finds nothing
 * without the bug.
 * @param only names of mutants; all without any
 * @param jobs the number of mutants that are hunted at a time
 * @returns whether all were caught, and no seed failed without a mutant
 */
export async function runMutants(only: readonly string[], jobs: number): Promise<boolean> {
  const areCaught = await huntAll(only, jobs);
  for (const command of failedControls) console.log(`FAILED without a mutant: ${command}`);
  return areCaught && failedControls.length === 0;
}

/**
 * Hunts the mutants that a key chooses. A seed that fails without a mutant is only reported: the key decides which seeds run,
 * and must not decide whether the same code passes.
 * @returns whether all were caught
 */
export async function runSample(key: string): Promise<boolean> {
  const areCaught = await huntAll(sampleMutants(key), 1);
  for (const command of failedControls) console.log(`warning: fails without a mutant: ${command}`);
  return areCaught;
}

/** The commands of the seeds that find something in the code as it is. */
const failedControls: string[] = [];

async function huntAll(only: readonly string[], jobs: number): Promise<boolean> {
  const unknown = only.filter(name => MUTANTS.every(mutant => mutant.name !== name));
  if (unknown.length > 0) throw new Error(`There is no mutant ${unknown.join(', ')}`);
  const mutants = MUTANTS.filter(({ name }) => only.length === 0 || only.includes(name));
  const survivors: string[] = [];
  const folder = makeBundleFolder();
  const sound = path.join(folder, 'sound.mjs');
  const slots = new TaskSlots(() => jobs);
  const huntOne = async (mutant: Mutant) => {
    const mutated = path.join(folder, `mutant-${mutant.name}.mjs`);
    await buildSimulator(mutated, mutant);
    const caught = await hunt(mutant, { mutated, sound });
    fs.rmSync(mutated);
    if (caught === undefined) survivors.push(mutant.name);
    console.log(`${mutant.name.padEnd(24)} ${describe(mutant, caught)}`);
  };
  try {
    await buildSimulator(sound);
    const hunts = await Promise.allSettled(mutants.map(mutant => slots.run(() => huntOne(mutant))));
    for (const each of hunts) if (each.status === 'rejected') throw each.reason;
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
  const outcome = survivors.length === 0 ? 'all caught' : `SURVIVED: ${survivors.join(', ')}`;
  console.log(`${mutants.length} mutants, ${mutants.length - survivors.length} caught; ${outcome}`);
  return survivors.length === 0;
}

function describe({ bug }: Mutant, caught: Caught | undefined): string {
  if (caught === undefined) return `SURVIVED ${MAX_SEEDS} seeds: ${bug}`;
  const { seed, events, allEvents, message } = caught;
  const where = `caught by seed ${seed} after ${events} events (${allEvents} with the seeds before)`;
  return `${where}: ${bug}\n${' '.repeat(25)}${message.split('\n')[0]!.slice(0, MESSAGE_LENGTH)}`;
}

async function hunt(
  { name }: Mutant,
  { mutated, sound }: { readonly mutated: string; readonly sound: string },
): Promise<Caught | undefined> {
  let allEvents = 0;
  for (let first = 1; first <= MAX_SEEDS; ) {
    const { events, found } = await simulate(mutated, name, `${first}..${MAX_SEEDS}`);
    allEvents += events;
    if (found === undefined) return undefined;
    // A simulation that ends even without a seed has not found the bug.
    if (found.seed === 0 && (await simulate(mutated, name, NO_SEEDS)).found !== undefined) {
      throw new Error(`Cannot load the mutant ${name}: ${found.message}`);
    }
    if (found.seed === 0 || !(await failsAnyway(sound, name, found.seed))) return { ...found, allEvents };
    first = found.seed + 1;
  }
  return undefined;
}

async function failsAnyway(program: string, mutant: string, seed: number): Promise<boolean> {
  const fails = (await simulate(program, mutant, `${seed}..${seed}`)).found !== undefined;
  if (fails) failedControls.push(`npm run sim -- --hunt ${mutant} --seed ${seed}`);
  return fails;
}

function simulate(program: string, mutant: string, seeds: string): Promise<Outcome> {
  const options = ['--hunt', mutant, '--seeds', seeds, '--until-found', '--json'];
  return new Promise(resolve => {
    const line = ['--max-semi-space-size=64', program, ...options];
    execFile(process.execPath, line, { maxBuffer: 64 * 1024 * 1024 }, (error, stdout, stderr) =>
      resolve(outcomeOf(stdout, stderr, error?.signal)),
    );
  });
}

function outcomeOf(stdout: string, stderr: string, signal: string | undefined): Outcome {
  try {
    return JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as Outcome;
  } catch {
    // A bug may end the simulation itself: then that is how it is seen.
    const message = `the simulation ended${signal ? ` by ${signal}` : ''}: ${stderr.trim().split('\n').slice(-6).join(' | ')}`;
    return { events: 0, found: { seed: 0, events: 0, message } };
  }
}
