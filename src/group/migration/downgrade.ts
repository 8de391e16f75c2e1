import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import { type Assignment, assignmentOf, isSameAssignment, topicPartitionsOf } from '../assignment.ts';
import { ClassicGroup } from '../classic/classic_group.ts';
import { ClassicMember } from '../classic/classic_member.ts';
import { groupRecord } from '../classic/stored_classic_group.ts';
import type { ConsumerGroup } from '../consumer/consumer_group.ts';
import type { ConsumerMember, CurrentAssignment, MemberFacts } from '../consumer/consumer_member.ts';
import { CONSUMER_PROTOCOL_TYPE, writeAssignment } from '../consumer_protocol.ts';
import { consumerGroup, type GroupContext, NO_RECORDS } from '../group_context.ts';

/** A classic static member that takes the place and the partitions of a member of the consumer protocol. */
interface Replacement {
  readonly facts: MemberFacts;
  readonly replaced: ConsumerMember;
  /** Whether it can lead the group without a rebalance (KIP-814): the leader watches for new partitions. */
  readonly canLead: boolean;
}

interface Downgraded {
  /** To be written in one batch. */
  readonly records: readonly CoordinatorRecord[];
  readonly generation: number;
}

/** The pause until members are looked at again that are on their way to different epochs. */
const RETRY_MS = 500;

/**
 * Makes a classic group of a consumer group whose last member of the consumer protocol leaves. The others keep their
 * partitions, and share those of the one that left in a rebalance. While their epochs differ, the group stays a consumer
 * group for a moment: a classic group has one generation, and members of another one would lose their partitions.
 * @param left the members that leave or are replaced
 * @returns undefined if the group stays a consumer group
 */
export function downgrade(
  context: GroupContext,
  group: ConsumerGroup,
  { left, replacement }: { readonly left: ReadonlySet<string>; readonly replacement?: Replacement },
): Downgraded | undefined {
  const rest = [...group.members.values()].filter(({ facts }) => !left.has(facts.id));
  const memberCount = rest.length + (replacement === undefined ? 0 : 1);
  if (memberCount === 0 || rest.some(({ facts }) => facts.classic === undefined)) return undefined;
  if (!isAllowed(context, group, memberCount)) return undefined;
  const generation = rest[0]?.current.epoch ?? group.epoch;
  if (rest.some(({ current }) => current.epoch !== generation)) {
    downgradeSoon(context, group);
    return undefined;
  }
  context.logger.info('Group becomes a classic group', { group: group.id, generation, members: memberCount });
  return {
    records: [...group.tombstones(), recordOf(context, group, { generation, rest, replacement })],
    generation,
  };
}

function isAllowed({ logger, settings }: GroupContext, { id }: ConsumerGroup, members: number): boolean {
  const { groupConsumerMigrationPolicy: policy, groupMaxSize } = settings();
  if ((policy === 'bidirectional' || policy === 'downgrade') && members <= groupMaxSize) return true;
  logger.info('Group stays a consumer group, although all of its members are classic', {
    group: id,
    members,
    'group.consumer.migration.policy': policy,
    'group.max.size': groupMaxSize,
  });
  return false;
}

/** Makes a classic group of a consumer group a little later, if all of its members are classic by then. */
export function downgradeSoon(context: GroupContext, { id }: ConsumerGroup): void {
  context.timers.schedule(`downgrade ${id}`, RETRY_MS, () => {
    const group = consumerGroup(context, id);
    const records = group && downgrade(context, group, { left: new Set() })?.records;
    return records === undefined ? NO_RECORDS : { records, response: undefined };
  });
}

function recordOf(
  { clock, topics }: GroupContext,
  group: ConsumerGroup,
  {
    generation,
    replacement,
    rest,
  }: {
    readonly generation: number;
    readonly replacement: Replacement | undefined;
    readonly rest: readonly ConsumerMember[];
  },
): CoordinatorRecord {
  const classic = new ClassicGroup({
    id: group.id,
    state: 'Stable',
    generation,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    stateTimestampMs: clock.nowMs(),
  });
  const held = new Map<string, Assignment>();
  const add = (facts: MemberFacts, current: CurrentAssignment) => {
    classic.add(classicMember(facts), CONSUMER_PROTOCOL_TYPE);
    held.set(facts.id, heldBy(current));
  };
  for (const { current, facts } of rest) add(facts, current);
  if (replacement !== undefined) add(replacement.facts, replacement.replaced.current);
  const protocolName = classic.selectProtocol();
  const assignments = new Map<string, Buffer>();
  for (const member of classic.members) {
    const subscription = member.metadataOf(protocolName);
    assignments.set(member.id, writeAssignment(held.get(member.id)!, topics(), subscription));
  }
  const isAssigned = replacement?.canLead === true && isSettled(group, rest, replacement);
  // A group without a leader rebalances: see `ClassicGroup.isUnassigned`.
  const leaderId = isAssigned ? replacement.facts.id : null;
  return groupRecord(classic, { assignments, protocolName, leaderId });
}

function classicMember(facts: MemberFacts): ClassicMember {
  const { clientHost, clientId, id, instanceId, rebalanceTimeoutMs } = facts;
  return new ClassicMember({ id, instanceId, clientId, clientHost, rebalanceTimeoutMs, ...facts.classic! });
}

/** All partitions that the member may still read. */
function heldBy({ assigned, revoking }: CurrentAssignment): Assignment {
  if (revoking.size === 0) return assigned;
  return assignmentOf([...topicPartitionsOf(assigned), ...topicPartitionsOf(revoking)]);
}

/** Whether all members have their target assignment, which stays right with the new member. */
function isSettled(
  group: ConsumerGroup,
  rest: readonly ConsumerMember[],
  { facts, replaced }: Replacement,
): boolean {
  const { targetEpoch } = group;
  const { assigned, revoking } = replaced.current;
  const hasTarget = revoking.size === 0 && isSameAssignment(assigned, group.targetOf(replaced.facts.id));
  if (!hasTarget || group.epoch !== targetEpoch || replaced.facts.regex !== '') return false;
  const hasSameTopics =
    facts.topics.size === replaced.facts.topics.size &&
    [...facts.topics].every(topic => replaced.facts.topics.has(topic));
  return (
    hasSameTopics && rest.every(({ current }) => current.state === 'stable' && current.epoch === targetEpoch)
  );
}
