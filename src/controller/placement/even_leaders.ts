import { isEven, type Scope, type Tally } from './even_replicas.ts';
import type { Broker, Layout, PlacedPartition, PlacedTopic, Steps } from './layout.ts';
import { least } from './least.ts';
import { isFree } from './safety_goals.ts';

/** Evens out the preferred leaders of each of these topics, and then the remainders of all topics. Copies nothing. */
export function* evenLeaders(layout: Layout, scope: Scope, topics: readonly PlacedTopic[]): Steps {
  const open = layout.brokers.filter(({ stance }) => stance === 'open');
  const evenOut = function* (tally: Tally): Steps {
    yield;
    if (!isEven(layout, open, tally)) yield* handOver(layout, scope, tally);
  };
  for (const { leaders, partitions } of topics)
    yield* evenOut({ partitions, countOf: ({ index }) => leaders[index]!, minGap: 2 });
  yield* evenOut({
    partitions: layout.partitions,
    countOf: ({ leaders }) => leaders,
    minGap: 2,
    allows: ({ topic }, from, to) => topic.leaders[from.index]! > topic.leaders[to.index]!,
  });
}

interface Handover {
  readonly partition: PlacedPartition;
  readonly to: Broker;
}

/** The broker that leads the most may share no partition with one that leads too few. So leaderships pass along chains. */
function* handOver(layout: Layout, { keepsPlaces, receivers }: Scope, tally: Tally): Steps {
  const { countOf, minGap } = tally;
  const followers = new Followers(tally);
  for (const partition of tally.partitions) {
    const staysFirst = keepsPlaces && partition.replicas.includes(partition.before[0]!);
    if (isFree(partition) && !staysFirst) followers.add(partition);
  }
  const givers = layout.brokers.filter(broker => countOf(broker) >= minGap);
  while (givers.length > 0) {
    yield;
    const from = least(givers, (one, other) => countOf(other) - countOf(one));
    const lacks = (to: Broker) =>
      countOf(from) - countOf(to) >= minGap && (receivers.has(to) || receivers.has(from));
    const chain = layout.brokers.some(lacks) ? followers.shortestChain(from, lacks) : [];
    if (chain.length === 0) givers.splice(givers.indexOf(from), 1);
    for (const { partition, to } of chain) {
      layout.lead(partition, to);
      layout.keep(partition, 'leaders');
      followers.add(partition);
    }
  }
}

/** For each leader and each of its followers, the partitions that the follower could lead. */
class Followers {
  readonly #tally: Tally;
  /** Partitions whose leader has changed are removed when they are met. */
  readonly #shared = new Map<Broker, Map<Broker, PlacedPartition[]>>();

  constructor(tally: Tally) {
    this.#tally = tally;
  }

  add(partition: PlacedPartition): void {
    const [leader, ...others] = partition.replicas;
    if (leader === undefined) return;
    const shared = this.#shared.get(leader) ?? new Map<Broker, PlacedPartition[]>();
    this.#shared.set(leader, shared);
    for (const follower of others.filter(({ stance, takesLeaders }) => stance === 'open' && takesLeaders)) {
      const partitions = shared.get(follower);
      if (partitions === undefined) shared.set(follower, [partition]);
      else partitions.push(partition);
    }
  }

  /** @returns no handovers if no broker that lacks leaderships can be reached */
  shortestChain(start: Broker, lacks: (broker: Broker) => boolean): Handover[] {
    const { countOf } = this.#tally;
    const chains = new Map<Broker, Handover[]>([[start, []]]);
    for (let level = [start]; level.length > 0; ) {
      const next: Broker[] = [];
      for (const from of level) {
        for (const [to, partitions] of this.#shared.get(from) ?? []) {
          const partition = chains.has(to) ? undefined : this.#last(partitions, from, to);
          if (partition === undefined) continue;
          chains.set(to, [...chains.get(from)!, { partition, to }]);
          next.push(to);
        }
      }
      const ends = next.filter(lacks);
      if (ends.length > 0) return chains.get(least(ends, (one, other) => countOf(one) - countOf(other)))!;
      level = next;
    }
    return [];
  }

  #last(partitions: PlacedPartition[], from: Broker, to: Broker): PlacedPartition | undefined {
    for (let last = partitions.at(-1); last !== undefined; last = partitions.at(-1)) {
      if (last.replicas[0] === from && this.#tally.allows?.(last, from, to) !== false) return last;
      partitions.pop();
    }
    return undefined;
  }
}
