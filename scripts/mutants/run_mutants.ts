import { spawnSync } from 'node:child_process';
import process from 'node:process';
import type { Mutant } from '../../src/simulation/mutants/mutant.ts';
import { MUTANTS } from '../../src/simulation/mutants/mutants.ts';
import { isOfAnyShape, PROFILES } from '../../src/simulation/run/profiles.ts';
import { sampleMutants } from './sample.ts';

/** Seeds that a mutant may live through. */
const MAX_SEEDS = 120;
const NO_SEEDS = '1..0';
/** The size of clusters whose profile allows any shape: small ones run through more in the same time. */
const NODES = 3;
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
 * Runs the simulation with each of the mutants, one after the other, until a seed finds its bug: one that finds nothing
 * without the bug.
 * @param only names of mutants; all without any
 * @returns whether all were caught, and no seed failed without a mutant
 */
export function runMutants(only: readonly string[]): boolean {
  const areCaught = huntAll(only);
  for (const command of failedControls()) console.log(`FAILED without a mutant: ${command}`);
  return areCaught && failedControls().length === 0;
}

/**
 * Hunts the mutants that a key chooses. A seed that fails without a mutant is only reported: the key decides which seeds run,
 * and must not decide whether the same code passes.
 * @returns whether all were caught
 */
export function runSample(key: string): boolean {
  const areCaught = huntAll(sampleMutants(key));
  for (const command of failedControls()) console.log(`warning: fails without a mutant: ${command}`);
  return areCaught;
}

const failedControls = (): string[] => [...controls].flatMap(([command, fails]) => (fails ? [command] : []));

function huntAll(only: readonly string[]): boolean {
  const unknown = only.filter(name => MUTANTS.every(mutant => mutant.name !== name));
  if (unknown.length > 0) throw new Error(`There is no mutant ${unknown.join(', ')}`);
  const mutants = MUTANTS.filter(({ name }) => only.length === 0 || only.includes(name));
  const survivors: string[] = [];
  for (const mutant of mutants) {
    const caught = hunt(mutant);
    if (caught === undefined) survivors.push(mutant.name);
    console.log(`${mutant.name.padEnd(24)} ${describe(mutant, caught)}`);
  }
  const outcome = survivors.length === 0 ? 'all caught' : `SURVIVED: ${survivors.join(', ')}`;
  console.log(`${mutants.length} mutants, ${mutants.length - survivors.length} caught; ${outcome}`);
  return survivors.length === 0;
}

function describe({ bug, profile = 'mixed' }: Mutant, caught: Caught | undefined): string {
  if (caught === undefined) return `SURVIVED ${MAX_SEEDS} seeds of ${profile}: ${bug}`;
  const { seed, events, allEvents, message } = caught;
  const where = `caught by ${profile} seed ${seed} after ${events} events (${allEvents} with the seeds before)`;
  return `${where}: ${bug}\n${' '.repeat(25)}${message.split('\n')[0]!.slice(0, MESSAGE_LENGTH)}`;
}

function hunt({ name, profile = 'mixed' }: Mutant): Caught | undefined {
  let allEvents = 0;
  for (let first = 1; first <= MAX_SEEDS; ) {
    const { events, found } = simulate(profile, `${first}..${MAX_SEEDS}`, name);
    allEvents += events;
    if (found === undefined) return undefined;
    // A simulation that ends even without a seed has not found the bug.
    if (found.seed === 0 && simulate(profile, NO_SEEDS, name).found !== undefined) {
      throw new Error(`Cannot load the mutant ${name}: ${found.message}`);
    }
    if (found.seed === 0 || !failsAnyway(profile, found.seed)) return { ...found, allEvents };
    first = found.seed + 1;
  }
  return undefined;
}

/** By the command that runs a seed: whether the seed finds something in the code as it is. */
const controls = new Map<string, boolean>();

function failsAnyway(profile: string, seed: number): boolean {
  const command = `npm run sim -- ${profileOptions(profile).join(' ')} --seed ${seed}`;
  let fails = controls.get(command);
  if (fails === undefined) {
    fails = simulate(profile, `${seed}..${seed}`, undefined).found !== undefined;
    controls.set(command, fails);
    if (fails) console.log(`${profile} seed ${seed} also fails without a mutant`);
  }
  return fails;
}

function profileOptions(profile: string): readonly string[] {
  return ['--profile', profile, ...(isOfAnyShape(PROFILES[profile]!) ? ['--nodes', String(NODES)] : [])];
}

function simulate(profile: string, seeds: string, mutant: string | undefined): Outcome {
  const script = new URL('../sim.ts', import.meta.url).pathname;
  const register = new URL('./register.ts', import.meta.url).href;
  const hook = mutant === undefined ? [] : ['--import', register];
  const options = [...profileOptions(profile), '--seeds', seeds, '--until-found', '--json'];
  const child = spawnSync(
    process.execPath,
    ['--max-semi-space-size=64', '--import', 'tsx', ...hook, script, ...options],
    {
      env: { ...process.env, ...(mutant !== undefined && { SIMULATED_MUTANT: mutant }) },
      encoding: 'utf8',
      maxBuffer: 64 * 1024 * 1024,
    },
  );
  try {
    return JSON.parse(child.stdout.trim().split('\n').at(-1) ?? '') as Outcome;
  } catch {
    // A bug may end the simulation itself: then that is how it is seen.
    const message = `the simulation ended${child.signal === null ? '' : ` by ${child.signal}`}: ${child.stderr.trim().split('\n').slice(-6).join(' | ')}`;
    return { events: 0, found: { seed: 0, events: 0, message } };
  }
}
