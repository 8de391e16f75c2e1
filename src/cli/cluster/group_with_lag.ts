import { missesOfGroup } from '../../admin/group_misses.ts';
import { type DescribedGroup, describeGroup } from '../../client/admin/describe_group.ts';
import { groupPositions } from '../../client/admin/group_positions.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { findLogBounds } from '../../client/log_bounds.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { isUnread } from '../../monitor/unread_group.ts';
import { inOrder } from './find_topics.ts';

export type GroupWithLag = Exclude<Awaited<ReturnType<typeof describeWithLag>>, Failure>;

export async function describeWithLag(client: ClusterClient, groupId: string) {
  const group = await describeGroup(client, groupId);
  if (failed(group)) return group;
  const positions = await groupPositions(client, group);
  if (failed(positions)) return positions;
  const readers = readersOf(group);
  const targets = new Map<string, TopicPartition>();
  for (const { partition, topic } of positions.values())
    targets.set(`${topic}-${partition}`, { topic, partition });
  for (const [key, { target }] of readers) targets.set(key, target);
  const bounds = await findLogBounds(client, [...targets.values()], {
    isolationLevel: 'read_uncommitted',
    timeoutMs: client.timeouts.requestTimeoutMs,
    ...(group.type === 'share' && { shareGroup: groupId }),
  });
  const missed = await missesOfGroup(client, group, positions, bounds);
  const partitions = [...targets.values()].sort(inOrder).map(target => {
    const key = partitionKey(target);
    const position = positions.get(key);
    const offset = position?.offset ?? null;
    const found = bounds.get(key);
    const end = found === undefined || failed(found) ? null : found.latest;
    const deliveries = found === undefined || failed(found) ? undefined : found.deliveries;
    // Several members of a share group read the same partition.
    const reader = group.type === 'share' ? undefined : readers.get(key)?.member;
    return {
      ...target,
      ...(group.type === 'share' ? { startOffset: offset, ...deliveries } : { committedOffset: offset }),
      endOffset: end,
      lag: position?.lag ?? (offset === null || end === null ? null : end > offset ? end - offset : 0n),
      ...(missed.has(key) && { miss: missed.get(key) }),
      memberId: reader?.memberId ?? null,
      clientId: reader?.clientId ?? null,
      clientHost: reader?.clientHost ?? null,
    };
  });
  const lag = partitions.reduce((sum, each) => sum + (each.lag ?? 0n), 0n);
  const isLagUnknown = partitions.some(each => each.lag === null && positions.has(partitionKey(each)));
  const { topology } = group;
  const topics = topology === undefined ? {} : { missingTopics: await missingTopics(client, topology) };
  return {
    ...group,
    ...topics,
    lag,
    ...(isLagUnknown && { isLagUnknown }),
    isUnread: isUnread({ lag, readers: group.members.length }),
    partitions,
  };
}

/** The topics that a streams group needs and that do not exist: it has no tasks without them. */
async function missingTopics(
  client: ClusterClient,
  { subtopologies }: NonNullable<DescribedGroup['topology']>,
): Promise<readonly string[]> {
  const needed = new Set(
    subtopologies.flatMap(each => [...each.sourceTopics, ...each.repartitionTopics, ...each.changelogTopics]),
  );
  for (const topic of needed) client.watchTopic(topic);
  const failure = await client.refreshMetadata();
  if (failure !== undefined) return [];
  const isMissing = (topic: string) =>
    client.metadata.topic(topic)?.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION;
  return [...needed].filter(isMissing).sort();
}

function readersOf({ members }: DescribedGroup) {
  const readers = new Map<string, { target: TopicPartition; member: DescribedGroup['members'][number] }>();
  for (const member of members) {
    for (const target of member.partitions) readers.set(partitionKey(target), { target, member });
  }
  return readers;
}
