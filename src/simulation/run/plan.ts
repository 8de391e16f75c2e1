import { shuffled } from '../../model/shuffled.ts';
import {
  FAULT_KINDS,
  type FaultKind,
  type FaultPlan,
  type FaultWeights,
  USUAL_WEIGHTS,
} from '../faults/fault_kinds.ts';
import type { Sickness } from '../invariants/sickness_invariants.ts';
import { countBrokers, type Scenario, type Shape } from '../scenarios/scenario.ts';
import { CONFLICTS, DRAWN_SCENARIOS, SCENARIOS, type ScenarioName } from '../scenarios/scenarios.ts';
import type { SeededRandom } from '../seeded_random.ts';
import { LIGHT_LOAD, type Load } from '../workload/workload.ts';

/** The events that take the place of random faults, or follow them. */
type Plot =
  /** One long outage hits the healthy cluster, and minutes of calm follow its repair. */
  | { readonly kind: 'outage' }
  /** One machine after another is sick in one of these ways, and the others have to take over in time. */
  | { readonly kind: 'sickness'; readonly sicknesses: readonly Sickness[] }
  /** The majority of the controllers is lost after the faults: in a healthy cluster, or in any state. */
  | { readonly kind: 'disaster'; readonly when: 'clean' | 'anytime' }
  /** Two clusters take turns as primary and standby, with their own clients and checks. */
  | { readonly kind: 'switches' };

/**
 * The settings of a cluster. With `default` it has only those that its scenarios and faults need. With `tuned` it does in
 * seconds what otherwise takes minutes, and `lag limit` sets `replica.lag.time.max.ms` as well.
 */
export const SETTINGS = ['default', 'tuned', 'lag limit'] as const;

/** Narrows what a seed may draw. The seed chooses from each list, and freely where there is none. */
export interface Profile {
  readonly shapes?: readonly Shape[];
  /** The number of machines that the nodes share; 0 if each has its own. */
  readonly machines?: readonly number[];
  /** The number of log directories of each broker. */
  readonly directories?: readonly (1 | 2)[];
  readonly settings?: readonly (typeof SETTINGS)[number][];
  /** Exactly these run. */
  readonly scenarios?: readonly ScenarioName[];
  readonly faults?: readonly FaultWeights[];
  /** The average time between two faults. */
  readonly faultEveryMs?: readonly number[];
  /** The factor for the time that faults last. */
  readonly stretch?: readonly number[];
  /** Duration of the faults, in simulated time. */
  readonly chaosMs?: number;
  readonly load?: Partial<Load>;
  readonly plot?: Plot;
}

/** A whole world, as a seed has drawn it. */
export interface Plan {
  readonly shape: Shape;
  readonly machines: number;
  readonly directories: 1 | 2;
  readonly settings: (typeof SETTINGS)[number];
  /** Whether the nodes that are only controllers lack the brokers' settings. */
  readonly hasPlainControllers: boolean;
  readonly scenarios: readonly ScenarioName[];
  readonly faults: FaultPlan;
  readonly load: Load;
  readonly chaosMs: number;
}

const CHAOS_MS = 60_000;
/** A run with more scenarios is shorter, so that it costs about the same. */
const FULL_LENGTH_SCENARIOS = 3;
const SHAPES: readonly Shape[] = [
  [1, 0, 0],
  [2, 0, 0],
  [1, 0, 1],
  [3, 0, 0],
  [3, 0, 0],
  [3, 0, 0],
  [3, 0, 0],
  [3, 0, 0],
  [3, 0, 1],
  [3, 0, 2],
  [3, 0, 3],
  [5, 0, 0],
  [7, 0, 0],
  [0, 1, 3],
  [0, 1, 5],
  [0, 3, 3],
  [0, 3, 4],
];
/** The parts of all scenarios, and of all kinds of faults, that a run has on average. */
const SCENARIO_SHARES = [0.05, 0.1, 0.15, 0.2, 0.3, 0.6];
const FAULT_SHARES = [0.15, 0.3, 0.6, 1];
/** The part of the clusters that get racks, among those that can have them. */
const RACKS_SHARE = 0.3;

export function drawPlan(profile: Profile, seeded: SeededRandom): Plan {
  // Each choice has its own numbers, so that a profile which narrows one leaves the others as they are.
  const pick = <T>(from: readonly T[]): T => seeded.fork().pick(from);
  const needed = (profile.scenarios ?? []).map((name): Scenario => SCENARIOS[name]);
  const shape = pick(
    profile.shapes ?? SHAPES.filter(each => needed.every(({ fits }) => fits?.(each) ?? true)),
  );
  const random = seeded.fork();
  const scenarios = profile.scenarios ?? drawScenarios(shape, random);
  const chosen = scenarios.map((name): Scenario => SCENARIOS[name]);
  const loads = [LIGHT_LOAD, ...chosen.map(({ load }) => ({ ...LIGHT_LOAD, ...load }))];
  const isShared = countBrokers(shape) === 6 && !scenarios.includes('anytime');
  const forbidden = chosen.flatMap(({ forbids }) => forbids ?? []);
  const plan: Plan = {
    shape,
    machines: pick(profile.machines ?? [isShared ? 3 : 0]),
    directories: pick(profile.directories ?? [1, 1, 2]),
    settings: pick(profile.settings ?? ['default', 'default', 'tuned', 'lag limit']),
    hasPlainControllers: pick([false, shape[1] > 0]),
    scenarios,
    chaosMs: profile.chaosMs ?? Math.round(CHAOS_MS * Math.min(1, FULL_LENGTH_SCENARIOS / scenarios.length)),
    faults: {
      weights: pick(profile.faults ?? [drawFaults(forbidden, scenarios.includes('anytime'), random)]),
      everyMs: pick(
        profile.faultEveryMs ??
          (scenarios.length > 2 * FULL_LENGTH_SCENARIOS ? [1_500] : [1_500, 4_000, 4_000, 10_000]),
      ),
      stretch: pick(profile.stretch ?? [0.3, 1, 1, 4]),
    },
    load: {
      writeEveryMs: Math.min(...loads.map(each => each.writeEveryMs)),
      adminEveryMs: Math.min(...loads.map(each => each.adminEveryMs)),
      paddingBytes: Math.max(...loads.map(each => each.paddingBytes)),
      ...profile.load,
    },
  };
  // Drawn last, so that all other choices are the same with and without racks. The scenario adds brokers, so a
  // profile with its own shapes does not get it.
  const hasRacks =
    profile.scenarios === undefined && profile.shapes === undefined && seeded.fork().chance(RACKS_SHARE);
  return hasRacks && mayJoin('racks', scenarios, shape)
    ? { ...plan, scenarios: [...scenarios, 'racks'] }
    : plan;
}

function drawScenarios(shape: Shape, random: SeededRandom): ScenarioName[] {
  const all = Object.keys(DRAWN_SCENARIOS) as ScenarioName[];
  const share = random.pick(SCENARIO_SHARES);
  const drawn: ScenarioName[] = [];
  for (const name of shuffled(all, random)) {
    if (random.chance(share) && mayJoin(name, drawn, shape)) drawn.push(name);
  }
  return all.filter(name => drawn.includes(name));
}

function mayJoin(name: ScenarioName, others: readonly ScenarioName[], shape: Shape): boolean {
  const { fits }: Scenario = SCENARIOS[name];
  return (fits?.(shape) ?? true) && findConflict([...others, name]) === undefined;
}

/** Tells why these scenarios can't run together. */
export function findConflict(names: readonly ScenarioName[]): string | undefined {
  const conflict = CONFLICTS.find(([one, other]) => names.includes(one) && names.includes(other));
  return conflict && `${conflict[0]} can't run with ${conflict[1]}: ${conflict[2]}`;
}

function drawFaults(forbidden: readonly FaultKind[], losesDisk: boolean, random: SeededRandom): FaultWeights {
  const share = random.pick(FAULT_SHARES);
  const kinds = FAULT_KINDS.filter(kind => random.chance(share) && !forbidden.includes(kind));
  const weights = Object.fromEntries(
    kinds.map(kind => [kind, USUAL_WEIGHTS[kind] * random.pick([0.3, 1, 3])]),
  );
  return losesDisk ? { ...weights, 'empty disk': 3 } : weights;
}

/** In words: `3 combined, default settings, with tier and undo`. */
export function describePlan(plan: Plan): string {
  const { directories, hasPlainControllers, machines, scenarios, settings, shape } = plan;
  const roles = ['combined', hasPlainControllers ? 'plain controllers' : 'controllers', 'brokers'];
  return [
    shape.flatMap((count, at) => (count > 0 ? `${count} ${roles[at]}` : [])).join(' + '),
    ...(machines > 0 ? [`${machines} machines`] : []),
    ...(directories > 1 ? [`${directories} directories`] : []),
    `${settings} settings`,
    ...(scenarios.length > 0 ? [`with ${scenarios.join(' ')}`] : []),
  ].join(', ');
}
