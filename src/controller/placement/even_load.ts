/*
 * Evens out traffic and bytes without making any count less even. Where the counts are even, that takes an exchange: a
 * heavy partition goes one way, and a light one the other.
 */
import { groupBy } from '../../model/group_by.ts';
import type { Broker, Layout, PlacedPartition, PlacedTopic, Steps } from './layout.ts';
import { isFree, isSafeMove } from './safety_goals.ts';

type Load = 'bytes' | 'traffic';

/** Brokers are even if their loads differ by less than this fraction of the mean, or by less than these amounts. */
const TOLERANCE = 0.15;
const NEGLIGIBLE: Readonly<Record<Load, number>> = { bytes: 1024 * 1024, traffic: 1024 };
/** Less traffic than this is not worth a copy. */
const NEGLIGIBLE_FOR_COPIES = 1024 * 1024;
/** A step that shifts more of the difference between two brokers would mostly reverse it. */
const MOST_OF_GAP = 0.75;

/** A way to shift load from one broker to another. Shifting back undoes it. */
interface Shift {
  readonly load: Load;
  readonly copies: boolean;
  weightOf(partition: PlacedPartition): number;
  /** The counts of a topic that the shift changes. */
  countsOf(topic: PlacedTopic): Int32Array;
  isPossible(partition: PlacedPartition, from: Broker, to: Broker): boolean;
  apply(layout: Layout, partition: PlacedPartition, from: Broker, to: Broker): void;
}

const moveReplica: Shift['apply'] = (layout, partition, from, to) => layout.move(partition, from, to);

/** A change of leader goes before a copy. */
const SHIFTS: readonly Shift[] = [
  {
    load: 'traffic',
    copies: false,
    weightOf: ({ traffic }) => traffic,
    countsOf: ({ leaders }) => leaders,
    isPossible: ({ replicas }, from, to) => replicas[0] === from && replicas.includes(to),
    apply: (layout, partition, _from, to) => layout.lead(partition, to),
  },
  {
    load: 'bytes',
    copies: true,
    weightOf: ({ sizeBytes }) => sizeBytes,
    countsOf: ({ replicas }) => replicas,
    isPossible: isSafeMove,
    apply: moveReplica,
  },
  {
    load: 'traffic',
    copies: true,
    weightOf: ({ traffic }) => traffic,
    countsOf: ({ replicas }) => replicas,
    isPossible: (partition, from, to) => partition.replicas[0] === from && isSafeMove(partition, from, to),
    apply: moveReplica,
  },
];

export function* evenLoad(layout: Layout): Steps {
  const open = layout.brokers.filter(({ stance }) => stance === 'open');
  const meanOf = (load: Load) => open.reduce((sum, broker) => sum + broker[load], 0) / open.length;
  const means = { bytes: meanOf('bytes'), traffic: meanOf('traffic') };
  for (const shift of SHIFTS) {
    const { load } = shift;
    const minGap = Math.max(means[load] * TOLERANCE, shift.copies ? NEGLIGIBLE_FOR_COPIES : NEGLIGIBLE[load]);
    for (let before = -1; before !== layout.changeCount; ) {
      before = layout.changeCount;
      const lightestFirst = open.toSorted((one, other) => one[load] - other[load]);
      for (const from of lightestFirst.toReversed()) {
        for (const to of lightestFirst) {
          if (from[load] < means[load]) break;
          if (to[load] > means[load] || from[load] - to[load] <= minGap) continue;
          yield* shiftBetween({ layout, shift, from, to, means }, minGap);
        }
      }
    }
  }
}

interface Pair {
  readonly layout: Layout;
  readonly shift: Shift;
  readonly from: Broker;
  readonly to: Broker;
  readonly means: Readonly<Record<Load, number>>;
}

function* shiftBetween(pair: Pair, minGap: number): Steps {
  yield;
  const { from, means, shift, to } = pair;
  const { load, weightOf } = shift;
  const offersOf = (giver: Broker, taker: Broker, least: number) =>
    [...giver.partitions]
      .filter(each => weightOf(each) >= least && isFree(each) && shift.isPossible(each, giver, taker))
      .sort((one, other) => weightOf(other) - weightOf(one));
  // Many tiny steps are not worth their moves.
  const leastGain = Math.min(minGap / 10, from[load] / from.partitions.size / 2);
  const heavy = offersOf(from, to, leastGain);
  if (heavy.length === 0) return;
  const light = offersOf(to, from, 0);
  const ofTopic = groupBy(light, ({ topic }) => topic);
  const hasMore = ({ topic }: PlacedPartition, one: Broker, other: Broker) =>
    shift.countsOf(topic)[one.index]! > shift.countsOf(topic)[other.index]!;
  const spare = light.filter(each => hasMore(each, to, from));
  for (const partition of heavy) {
    yield;
    const gap = from[load] - to[load];
    if (gap <= minGap || from[load] < means[load] || to[load] > means[load]) return;
    const weight = weightOf(partition);
    const isSurplus = hasMore(partition, from, to);
    if (isSurplus && weight <= gap * MOST_OF_GAP && tryStep(pair, partition, undefined)) continue;
    // An exchange of copies has to gain at least a third of what it copies.
    const heaviest = Math.min(weight - leastGain, shift.copies ? weight / 2 : Infinity);
    const lightest = weight - gap * MOST_OF_GAP;
    for (const partners of [ofTopic.get(partition.topic) ?? [], isSurplus ? spare : []]) {
      if (lightest > heaviest) break;
      while (partners.length > 0 && !shift.isPossible(partners.at(-1)!, to, from)) partners.pop();
      const partner = findPartner(pair, partition, partners, { lightest, heaviest });
      if (partner !== undefined && tryStep(pair, partition, partner)) break;
    }
  }
}

/** The number of partners that are considered for each partition. */
const MAX_PARTNERS = 64;

/** The lightest partner in a range of weights. An exchange of a leader for a follower would change the counts of leaders. */
function findPartner(
  { from, shift, to }: Pair,
  { replicas }: PlacedPartition,
  heaviestFirst: readonly PlacedPartition[],
  { heaviest, lightest }: { readonly lightest: number; readonly heaviest: number },
): PlacedPartition | undefined {
  const end = heaviestFirst.findLastIndex(each => shift.weightOf(each) >= lightest) + 1;
  for (let at = end - 1; at >= Math.max(0, end - MAX_PARTNERS); at--) {
    const partner = heaviestFirst[at]!;
    if (shift.weightOf(partner) > heaviest) break;
    if ((partner.replicas[0] === to) === (replicas[0] === from)) return partner;
  }
  return undefined;
}

/** Keeps the step if it makes the loads more even, and no count less even. */
function tryStep(pair: Pair, partition: PlacedPartition, partner: PlacedPartition | undefined): boolean {
  const { from, layout, shift, to } = pair;
  const isOffered = (each: PlacedPartition, giver: Broker, taker: Broker) =>
    giver.partitions.has(each) && shift.isPossible(each, giver, taker);
  if (!isOffered(partition, from, to) || (partner !== undefined && !isOffered(partner, to, from)))
    return false;
  const topics = [...new Set([partition.topic, (partner ?? partition).topic])];
  const before = unevennessOf(pair, topics);
  shift.apply(layout, partition, from, to);
  if (partner !== undefined) shift.apply(layout, partner, to, from);
  const after = unevennessOf(pair, topics);
  if (after.load < before.load && after.counts.every((each, at) => each <= before.counts[at]!)) {
    for (const each of [partition, partner]) if (each !== undefined) layout.keep(each, shift.load);
    return true;
  }
  if (partner !== undefined) shift.apply(layout, partner, from, to);
  shift.apply(layout, partition, to, from);
  return false;
}

/** Sums of squares, which are least where the brokers are even. */
function unevennessOf({ from, means, to }: Pair, topics: readonly PlacedTopic[]) {
  const squares = (of: (broker: Broker) => number) => of(from) ** 2 + of(to) ** 2;
  const inTopics = (counts: 'replicas' | 'leaders') =>
    topics.reduce((sum, topic) => sum + squares(({ index }) => topic[counts][index]!), 0);
  const relative = (load: Load) => squares(broker => broker[load] / Math.max(means[load], NEGLIGIBLE[load]));
  return {
    counts: [
      inTopics('replicas'),
      squares(({ partitions }) => partitions.size),
      inTopics('leaders'),
      squares(({ leaders }) => leaders),
    ],
    load: relative('bytes') + relative('traffic'),
  };
}
