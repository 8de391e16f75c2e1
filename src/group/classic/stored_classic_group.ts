import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import { GroupMetadataKey, GroupMetadataValue } from '../../messages/group/02_group_metadata.ts';
import { encodeRecordKey, encodeVersioned } from '../../protocol/stored.ts';
import { ClassicGroup } from './classic_group.ts';
import { ClassicMember } from './classic_member.ts';

const GROUP_VERSION = 3;
const NOT_KNOWN = -1;

/** Values that the group itself gets only when the record is committed. */
interface GroupChange {
  readonly assignments?: ReadonlyMap<string, Buffer>;
  readonly protocolName?: string;
  readonly leaderId?: string | null;
}

export function groupRecord(group: ClassicGroup, change: GroupChange = {}): CoordinatorRecord {
  const { assignments, leaderId = group.leaderId, protocolName = group.protocolName } = change;
  const members = Array.from(group.members, member => ({
    memberId: member.id,
    groupInstanceId: member.instanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    rebalanceTimeout: member.rebalanceTimeoutMs,
    sessionTimeout: member.sessionTimeoutMs,
    subscription: member.metadataOf(protocolName),
    assignment: assignments?.get(member.id) ?? member.assignment,
  }));
  return {
    key: encodeRecordKey(GroupMetadataKey, { group: group.id }),
    value: encodeVersioned(GroupMetadataValue, GROUP_VERSION, {
      protocolType: group.protocolType ?? '',
      generation: group.generation,
      protocol: protocolName ?? null,
      leader: leaderId ?? null,
      currentStateTimestamp:
        group.stateTimestampMs === undefined ? BigInt(NOT_KNOWN) : BigInt(group.stateTimestampMs),
      members,
    }),
  };
}

/** The record of a group without a generation. */
export function newGroupRecord(group: ClassicGroup): CoordinatorRecord {
  return {
    key: encodeRecordKey(GroupMetadataKey, { group: group.id }),
    value: encodeVersioned(GroupMetadataValue, GROUP_VERSION, {
      protocolType: '',
      generation: 0,
      protocol: null,
      leader: null,
      currentStateTimestamp:
        group.stateTimestampMs === undefined ? BigInt(NOT_KNOWN) : BigInt(group.stateTimestampMs),
      members: [],
    }),
  };
}

/** Loads a group from its record: Stable if it has members, otherwise Empty. */
export function storedClassicGroup(id: string, value: GroupMetadataValue): ClassicGroup {
  const { protocolType, protocol, leader, generation, currentStateTimestamp } = value;
  const group = new ClassicGroup({
    id,
    state: value.members.length === 0 ? 'Empty' : 'Stable',
    generation,
    ...(protocolType === '' ? {} : { protocolType }),
    ...(protocol === null ? {} : { protocolName: protocol }),
    ...(leader === null ? {} : { leaderId: leader }),
    isUnassigned: leader === null && value.members.length > 0,
    stateTimestampMs: currentStateTimestamp === BigInt(NOT_KNOWN) ? undefined : Number(currentStateTimestamp),
  });
  for (const each of value.members) {
    // No coordinator writes a member twice, but administrators' tools can write to the topic as well.
    const { memberId, groupInstanceId } = each;
    if (group.member(memberId) !== undefined) continue;
    if (groupInstanceId !== null && group.staticMemberId(groupInstanceId) !== undefined) continue;
    const member = new ClassicMember({
      id: memberId,
      instanceId: groupInstanceId,
      clientId: each.clientId,
      clientHost: each.clientHost,
      rebalanceTimeoutMs: each.rebalanceTimeout === NOT_KNOWN ? each.sessionTimeout : each.rebalanceTimeout,
      sessionTimeoutMs: each.sessionTimeout,
      protocols: [{ name: protocol ?? '', metadata: Buffer.from(each.subscription) }],
      assignment: Buffer.from(each.assignment),
    });
    group.add(member, protocolType);
  }
  group.computeSubscribedTopics();
  return group;
}
