import { type FaultKind, USUAL_WEIGHTS } from '../src/simulation/faults/fault_kinds.ts';
import { profileOf } from '../src/simulation/mutants/hunting_grounds.ts';
import { MUTANTS } from '../src/simulation/mutants/mutants.ts';
import { findConflict, type Profile, SETTINGS } from '../src/simulation/run/plan.ts';
import { PROFILES } from '../src/simulation/run/profiles.ts';
import type { Scenario } from '../src/simulation/scenarios/scenario.ts';
import { SCENARIOS, type ScenarioName } from '../src/simulation/scenarios/scenarios.ts';

const MAX_NODES = 7;

/** The options that narrow what a seed may choose. */
export const PROFILE_OPTIONS = {
  profile: { type: 'string' },
  hunt: { type: 'string' },
  with: { type: 'string' },
  faults: { type: 'string' },
  settings: { type: 'string' },
  nodes: { type: 'string' },
} as const;

type Values = { readonly [Name in keyof typeof PROFILE_OPTIONS]?: string | undefined };

export const PROFILE_USAGE = `  --profile NAME    ${Object.keys(PROFILES).join(', ')}
  --hunt MUTANT     the worlds in which this mutant is hunted, without its bug
  --with NAMES      exactly these scenarios: ${Object.keys(SCENARIOS).join(', ')}
  --faults KINDS    exactly these faults, such as "kill,power cut"
  --settings KIND   ${SETTINGS.join(', ')}
  --nodes N         so many combined nodes`;

/** @param misused reports a wrong option */
export function readProfile(values: Values, misused: (problem: string) => never): Profile {
  const among = <Name extends string>(option: keyof Values, known: readonly string[]): Name[] | undefined =>
    values[option]?.split(',').flatMap(name => {
      if (name === '') return [];
      return known.includes(name)
        ? (name as Name)
        : misused(`--${option} takes ${known.join(', ')}, not ${name}`);
    });
  const [name = 'default'] = among<keyof typeof PROFILES>('profile', Object.keys(PROFILES)) ?? [];
  const mutant = MUTANTS.find(each => each.name === values.hunt);
  if (values.hunt !== undefined && mutant === undefined) misused(`There is no mutant ${values.hunt}`);
  const scenarios = among<ScenarioName>('with', Object.keys(SCENARIOS));
  const faults = among<FaultKind>('faults', Object.keys(USUAL_WEIGHTS));
  const settings = among<(typeof SETTINGS)[number]>('settings', SETTINGS);
  const nodes = values.nodes === undefined ? undefined : Number(values.nodes);
  if (nodes !== undefined && !(Number.isInteger(nodes) && nodes >= 1 && nodes <= MAX_NODES))
    misused(`--nodes is a whole number from 1 to ${MAX_NODES}, not ${values.nodes}`);
  const conflict = findConflict(scenarios ?? []);
  if (conflict !== undefined) misused(conflict);
  for (const each of nodes === undefined ? [] : (scenarios ?? [])) {
    const { fits }: Scenario = SCENARIOS[each];
    if (fits?.([nodes!, 0, 0]) === false) misused(`${each} can't run on ${nodes} combined nodes`);
  }
  return {
    ...(mutant === undefined ? PROFILES[name] : profileOf(mutant)),
    ...(scenarios !== undefined && { scenarios }),
    ...(faults !== undefined && {
      faults: [Object.fromEntries(faults.map(kind => [kind, USUAL_WEIGHTS[kind]]))],
    }),
    ...(settings !== undefined && settings.length > 0 && { settings }),
    ...(nodes !== undefined && { shapes: [[nodes, 0, 0]] }),
  };
}

/** The options as they were given, for a command that repeats a run. */
export function quoteProfile(values: Values): string {
  const names = Object.keys(PROFILE_OPTIONS) as (keyof Values)[];
  return names.flatMap(name => (values[name] === undefined ? [] : `--${name} '${values[name]}' `)).join('');
}
