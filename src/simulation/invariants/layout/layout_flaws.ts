/* Judges where replicas are. It shares no code with the planner, and counts places instead of weighing moves. */

interface Location {
  readonly machine: string;
  readonly rack: string;
}

interface LaidOutPartition {
  readonly name: string;
  /** The preferred leader is the first. */
  readonly replicas: readonly number[];
}

/** The locations of all brokers, by their ids. */
export type Locations = ReadonlyMap<number, Location>;

const KINDS = ['machine', 'rack'] as const;

function countPlaces(locations: Locations, kind: keyof Location, brokers: readonly number[]): number {
  return new Set(brokers.map(id => locations.get(id)![kind])).size;
}

/**
 * Tells how a partition is on fewer machines or racks than it could be.
 * @param targets the brokers that may get replicas
 */
export function findCrowding(
  locations: Locations,
  { name, replicas }: LaidOutPartition,
  targets: readonly number[],
): string | undefined {
  for (const kind of KINDS) {
    const used = countPlaces(locations, kind, replicas);
    const possible = Math.min(replicas.length, countPlaces(locations, kind, [...replicas, ...targets]));
    if (used < possible)
      return `${name} (${replicas.join(', ')}) uses ${used} of ${possible} possible ${kind}s`;
  }
  return undefined;
}

/** Tells of a replica or a first place of a topic that a broker could take from one that has at least two more. */
export function findLack(
  locations: Locations,
  topic: readonly LaidOutPartition[],
  broker: number,
): string | undefined {
  const held = (id: number) => topic.filter(({ replicas }) => replicas.includes(id)).length;
  const led = (id: number) => topic.filter(({ replicas }) => replicas[0] === id).length;
  for (const { name, replicas } of topic) {
    const lack = (what: string, countOf: typeof held, from: number) =>
      `broker ${broker} has ${countOf(broker)} ${what} of a topic, and could take ${name} from broker ${from}, which has ${countOf(from)}`;
    if (replicas.includes(broker)) {
      if (led(replicas[0]!) > led(broker) + 1) return lack('leaders', led, replicas[0]!);
      continue;
    }
    for (const from of replicas.filter(id => held(id) > held(broker) + 1)) {
      const after = replicas.map(id => (id === from ? broker : id));
      if (KINDS.every(kind => countPlaces(locations, kind, after) >= countPlaces(locations, kind, replicas)))
        return lack('replicas', held, from);
    }
  }
  return undefined;
}
