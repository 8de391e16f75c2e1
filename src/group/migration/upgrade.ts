import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import { assert } from '../../model/assert.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import {
  type Assignment,
  assignmentOf,
  hasPartition,
  NOTHING_ASSIGNED,
  topicPartitionsOf,
} from '../assignment.ts';
import type { ClassicGroup } from '../classic/classic_group.ts';
import type { ClassicMember } from '../classic/classic_member.ts';
import { ConsumerGroup } from '../consumer/consumer_group.ts';
import type { CurrentAssignment, MemberFacts } from '../consumer/consumer_member.ts';
import {
  currentRecord,
  groupEpochRecord,
  memberRecord,
  readConsumerRecord,
  targetEpochRecord,
  targetRecord,
} from '../consumer/consumer_records.ts';
import { partitionsById, readAssignment, readSubscription } from '../consumer_protocol.ts';
import type { GroupContext } from '../group_context.ts';
import { type GroupTopics, topicsHash } from '../group_topics.ts';
import type { HeldPartitions } from '../held_partitions.ts';

interface Upgraded {
  /** The group as it is when the records are replayed. */
  readonly group: ConsumerGroup;
  /** To be written in one batch, with the records of the member that joins after them. */
  readonly records: readonly CoordinatorRecord[];
}

interface MovedMember {
  readonly facts: MemberFacts;
  readonly assigned: Assignment;
  /** The partitions that the member owned when it joined the present generation. */
  readonly owned: Assignment;
}

/**
 * Makes a consumer group of a classic group with members. They keep their partitions, and their generation becomes their
 * epoch.
 * @returns GROUP_ID_NOT_FOUND if the group must stay a classic one
 */
export function upgrade(
  { clock, settings, topics }: Pick<GroupContext, 'clock' | 'settings' | 'topics'>,
  classic: ClassicGroup,
): Upgraded | Failure {
  const refuse = (why: string) =>
    new Failure(
      Errors.GROUP_ID_NOT_FOUND,
      `Classic group ${classic.id} has members and cannot become a consumer group: ${why}`,
    );
  const { groupConsumerMaxSize: maxSize, groupConsumerMigrationPolicy: policy } = settings();
  if (policy !== 'bidirectional' && policy !== 'upgrade') {
    return refuse(`group.consumer.migration.policy is ${policy}`);
  }
  if (!classic.isOfConsumers) return refuse(`its protocol type is ${classic.protocolType}`);
  if (classic.memberCount > maxSize) {
    return refuse(`its ${classic.memberCount} members are more than group.consumer.max.size=${maxSize}`);
  }
  const protocol = classic.protocolName ?? classic.selectProtocol();
  const members: MovedMember[] = [];
  for (const member of classic.members) {
    const moved = movedMember(member, protocol, topics());
    if (typeof moved === 'string') return refuse(`${moved} of ${member.id}`);
    members.push(moved);
  }
  const records = recordsOf(classic, members, topics());
  const group = new ConsumerGroup(classic.id);
  for (const record of records) {
    const read = readConsumerRecord(record);
    assert(read !== undefined && !failed(read), 'a record of a consumer group cannot be read');
    group.replay(read, clock.nowMs());
  }
  return { group, records: [...classic.tombstones(), ...records] };
}

/** @returns what is wrong with the member */
function movedMember(member: ClassicMember, protocol: string, topics: GroupTopics): MovedMember | string {
  const { clientHost, clientId, id, instanceId, protocols, rebalanceTimeoutMs, sessionTimeoutMs } = member;
  const subscription = readSubscription(member.metadataOf(protocol));
  if (subscription === undefined) return 'the broker cannot read the subscription';
  // A member that has never synced has no assignment.
  const assignment = member.assignment.length === 0 ? undefined : readAssignment(member.assignment);
  if (member.assignment.length > 0 && assignment === undefined) {
    return 'the broker cannot read the assignment';
  }
  if (assignment?.userData?.length) {
    return `assignor ${protocol} is not one of the broker's, since it added data of its own to the assignment`;
  }
  return {
    facts: {
      id,
      instanceId,
      rackId: subscription.rackId === '' ? null : subscription.rackId,
      clientId,
      clientHost,
      topics: new Set(subscription.topics),
      regex: '',
      rebalanceTimeoutMs,
      assignor: null,
      classic: { sessionTimeoutMs, protocols },
    },
    assigned:
      assignment === undefined ? NOTHING_ASSIGNED : partitionsById(assignment.assignedPartitions, topics),
    owned: partitionsById(subscription.ownedPartitions, topics),
  };
}

function recordsOf(
  { generation, id }: ClassicGroup,
  members: readonly MovedMember[],
  topics: GroupTopics,
): CoordinatorRecord[] {
  const subscribed = new Set(members.flatMap(({ facts }) => [...facts.topics]));
  const taken = assignmentOf(members.flatMap(({ assigned }) => topicPartitionsOf(assigned)));
  return [
    ...members.map(({ facts }) => memberRecord(id, facts)),
    groupEpochRecord(id, { epoch: generation, topicsHash: topicsHash(subscribed, topics) }),
    ...members.map(({ assigned, facts }) => targetRecord(id, facts.id, assigned)),
    // Without a time, so that the member that joins gets a new assignment at once.
    targetEpochRecord(id, { epoch: generation, assignedMs: 0 }),
    ...members.map(member => currentRecord(id, member.facts.id, currentOf(member, taken, generation))),
  ];
}

/**
 * The partitions of a member. In a cooperative rebalance it may not have given up yet what the last assignment took from it. Nobody
 * else gets these partitions before the member has joined again without them.
 */
function currentOf({ assigned, owned }: MovedMember, taken: Assignment, epoch: number): CurrentAssignment {
  const revoking = held(owned, epoch, (topicId, partition) => !hasPartition(taken, topicId, partition));
  return {
    epoch,
    previousEpoch: epoch,
    state: revoking.size === 0 ? 'stable' : 'unrevoked',
    assigned: held(assigned, epoch),
    revoking,
  };
}

function held(
  assignment: Assignment,
  epoch: number,
  isHeld: (topicId: string, partition: number) => boolean = () => true,
): HeldPartitions {
  const all = Array.from(assignment, ([topicId, partitions]) => {
    const own = [...partitions.keys()].filter(partition => isHeld(topicId, partition));
    return [topicId, new Map(own.map(partition => [partition, epoch]))] as const;
  });
  return new Map(all.filter(([, partitions]) => partitions.size > 0));
}
