import type { DescribedGroup } from '../client/admin/describe_group.ts';
import type { GroupPosition } from '../client/admin/group_positions.ts';
import type { LogBounds } from '../client/log_bounds.ts';
import type { TopicPartition } from '../client/topic_partition.ts';
import type { GroupDetails, GroupPartition, GroupTopology, MissWarning } from './api/groups.ts';
import { type GroupStatuses, statusOf } from './group_views.ts';

/** A partition with the offset and the lag of a group. */
export function groupPartition(
  { partition, topic }: TopicPartition,
  facts: {
    readonly committed: GroupPosition | undefined;
    readonly bounds: LogBounds | undefined;
    readonly memberId: string | null;
    /** The number of members that read the partition. */
    readonly readers: number;
    readonly group: string;
    readonly isMissing: boolean;
    readonly statuses: GroupStatuses;
  },
): GroupPartition {
  const { bounds, committed, group, memberId, readers, statuses } = facts;
  const behind =
    bounds === undefined || committed === undefined
      ? null
      : bounds.latest > committed.offset
        ? bounds.latest - committed.offset
        : 0n;
  const lag = committed?.lag ?? behind;
  return {
    topic,
    partition,
    offset: committed === undefined ? null : String(committed.offset),
    startOffset: bounds === undefined ? null : String(bounds.earliest),
    endOffset: bounds === undefined ? null : String(bounds.latest),
    lag: lag === null ? null : String(lag),
    ...statusOf(statuses, `${group} ${topic} ${partition}`, {
      lag: lag ?? 0n,
      readers,
      isLagUnknown: lag === null && committed !== undefined,
    }),
    ...(facts.isMissing && { status: 'miss' }),
    memberId,
    metadata: committed?.metadata || null,
    deliveries: bounds?.deliveries ?? null,
  };
}

/** A group as its page in the console shows it. */
export function groupDetails(
  { members, topology, ...group }: DescribedGroup,
  view: {
    readonly partitions: readonly GroupPartition[];
    readonly statuses: GroupStatuses;
    readonly misses: readonly MissWarning[];
    /** Whether the visitor may know that the topic exists. */
    readonly mayName: (topic: string) => boolean;
  },
): GroupDetails {
  const { mayName, misses, partitions, statuses } = view;
  const lag = partitions.reduce((sum, each) => sum + BigInt(each.lag ?? 0), 0n);
  const isLagUnknown = partitions.some(each => each.lag === null && each.offset !== null);
  const named = (some: readonly TopicPartition[] = []) => some.filter(({ topic }) => mayName(topic));
  return {
    id: group.groupId,
    type: group.type,
    state: group.state,
    members: members.length,
    topics: [...new Set(partitions.map(({ topic }) => topic))],
    lag: String(lag),
    ...(isLagUnknown && { isLagUnknown }),
    ...statusOf(statuses, group.groupId, { lag, readers: members.length, isLagUnknown }),
    ...(misses.length > 0 && { status: 'miss', misses }),
    coordinator: group.coordinator,
    assignor: group.assignor,
    epoch: group.epoch ?? null,
    assignmentEpoch: group.assignmentEpoch ?? null,
    topology: topology === undefined ? null : topologyOf(topology, mayName),
    memberDetails: members.map(member => ({
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      partitions: named(member.partitions),
      epoch: member.epoch ?? null,
      waitsFor: named(member.waitsFor),
      givesUp: named(member.givesUp),
      tasks: member.tasks ?? null,
    })),
    partitions,
  };
}

function topologyOf(
  { epoch, subtopologies }: NonNullable<DescribedGroup['topology']>,
  mayName: (topic: string) => boolean,
): GroupTopology {
  return {
    epoch,
    subtopologies: subtopologies.map(({ changelogTopics, id, repartitionTopics, sourceTopics }) => ({
      id,
      sourceTopics: sourceTopics.filter(mayName),
      repartitionTopics: repartitionTopics.filter(mayName),
      changelogTopics: changelogTopics.filter(mayName),
    })),
  };
}
