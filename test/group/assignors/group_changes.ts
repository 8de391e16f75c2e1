import { type Assignment, NOTHING_ASSIGNED } from '../../../src/group/assignment.ts';
import type { Assignor, Subscriber } from '../../../src/group/assignors/assignor.ts';
import fc from '../../support/properties.ts';

/** A group between two assignments. */
interface GroupState {
  /** The numbers of the subscribed topics, by the member's number. */
  readonly members: ReadonlyMap<number, readonly number[]>;
  /** The number of partitions of each topic, by the topic's number. */
  readonly partitionCounts: readonly number[];
}

export interface Assigned {
  readonly subscribers: readonly Subscriber[];
  readonly partitionCounts: ReadonlyMap<string, number>;
  readonly parts: ReadonlyMap<string, Assignment>;
}

const TOPICS = 4;
const topics = fc.subarray(Array.from({ length: TOPICS }, (_, topic) => topic));
const partitionCounts = fc.array(fc.integer({ min: 1, max: 12 }), { minLength: TOPICS, maxLength: TOPICS });
const memberIds = fc.uniqueArray(fc.integer({ min: 1, max: 20 }), { minLength: 1 });

/** States of a group whose members all have the same subscription. */
export const alike: fc.Arbitrary<GroupState[]> = fc.array(
  fc.record({ ids: memberIds, topics, partitionCounts }).map(state => ({
    members: new Map(state.ids.map(id => [id, state.topics])),
    partitionCounts: state.partitionCounts,
  })),
  { minLength: 1, maxLength: 4 },
);

/** States of a group whose members have subscriptions of their own. */
export const mixed: fc.Arbitrary<GroupState[]> = fc.array(
  fc
    .record({ ids: memberIds, topics: fc.array(topics, { minLength: 20, maxLength: 20 }), partitionCounts })
    .map(state => ({
      members: new Map(state.ids.map(id => [id, state.topics[id - 1]!])),
      partitionCounts: state.partitionCounts,
    })),
  { minLength: 1, maxLength: 4 },
);

/** Assigns partitions in each state, always starting from the last assignment. */
export function assignAll(assign: Assignor, states: readonly GroupState[]): Assigned[] {
  let parts: ReadonlyMap<string, Assignment> = new Map();
  return states.map(state => {
    const subscribers = Array.from(state.members, ([number, subscribed]): Subscriber => {
      const id = `member-${number}`;
      return {
        id,
        instanceId: null,
        topics: new Set(subscribed.map(topicId)),
        last: parts.get(id) ?? NOTHING_ASSIGNED,
      };
    });
    const subscribed = new Set([...state.members.values()].flat());
    const counts = new Map(
      state.partitionCounts.flatMap((count, topic) =>
        subscribed.has(topic) ? [[topicId(topic), count]] : [],
      ),
    );
    parts = assign(subscribers, counts);
    return { subscribers, partitionCounts: counts, parts };
  });
}

const topicId = (topic: number) => `topic-${topic}`;

export function countOf(assignment: Assignment | undefined): number {
  let count = 0;
  for (const { size } of assignment?.values() ?? []) count += size;
  return count;
}

/** The members that have each partition, by `topic/partition`. Fails for partitions that a member must not have. */
export function ownersOf({ partitionCounts, parts, subscribers }: Assigned): ReadonlyMap<string, string[]> {
  const owners = new Map<string, string[]>();
  for (const [id, count] of partitionCounts) {
    for (let partition = 0; partition < count; partition++) owners.set(`${id}/${partition}`, []);
  }
  for (const { id, topics: subscribed } of subscribers) {
    for (const [topic, partitions] of parts.get(id) ?? []) {
      if (!subscribed.has(topic)) throw new Error(`${id} does not subscribe to ${topic}`);
      for (const partition of partitions.keys()) owners.get(`${topic}/${partition}`)!.push(id);
    }
  }
  return owners;
}
