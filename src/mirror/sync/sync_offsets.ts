import { listGroups } from '../../client/admin/groups.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { fetchOffsets, fetchOffsetsOfGroups, type GroupOffset } from '../../client/group/group_offsets.ts';
import { partitionOf } from '../../coordinator/partition_of.ts';
import type { MirrorRequest, PartitionReport, TopicReport } from '../../messages/mirror/mirror_calls.ts';
import { findIncapableNode } from '../../metadata/capabilities.ts';
import { listed } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { NO_NODE, type NodeId } from '../../model/ids.ts';
import { chunksOf, mapLimited } from '../../model/tasks/in_chunks.ts';
import { GROUP_OFFSETS_TOPIC } from '../../model/topic_name.ts';
import type { MirrorCall } from '../../peers/calls/mirror_calls.ts';
import { basedOn, type MirrorParts } from '../mirror_parts.ts';
import { matcherOf } from '../name_pattern.ts';
import { isOtherTopic } from '../source/source_client.ts';
import { readShareGroup } from './share_groups.ts';
import type { SyncRound } from './sync_topics.ts';

const GROUPS_PER_CALL = 200;
const GROUPS_PER_FETCH = 100;

export const deniedGroupsText = (groups: readonly string[]): string =>
  `The offsets of ${listed(groups, 10)} are not copied: the source's user needs Describe on the groups. Grant it, or leave them out with --groups.`;

const shareGroupsText = (groups: readonly string[]): string =>
  `The progress of share groups is not copied: ${listed(groups, 10)}. The source does not tell it, or this cluster does not serve or copy it yet. Set their offsets here before they start.`;

export interface SourceGroup {
  readonly groupId: string;
  readonly hasMembers: boolean;
  readonly isShare: boolean;
  /** By `topic-partition`. */
  readonly offsets: ReadonlyMap<string, GroupOffset>;
}

interface SourceGroups {
  readonly groups: readonly SourceGroup[];
  /** The groups whose offsets the mirror's user may not read. */
  readonly denied: readonly string[];
  /** The reasons why share groups might skip records here. */
  readonly warnings: readonly string[];
  /** Set if groups are missing for another reason. */
  readonly failure: Failure | undefined;
}

/** Asks all coordinators of this cluster for groups. */
export async function localGroups(
  parts: MirrorParts,
  call: MirrorCall<'toBrokers'>,
): Promise<string[] | Failure> {
  const coordinators = new Set(
    parts
      .image()
      .topics.byName(GROUP_OFFSETS_TOPIC)
      ?.partitions.map(({ leader }) => leader),
  );
  const answers = await mapLimited([...coordinators], id => parts.askBroker(id, call));
  return (
    answers.find(failed) ?? [...new Set(answers.flatMap(answer => (failed(answer) ? [] : answer.groups)))]
  );
}

/** A source leaves the groups of a coordinator that is down or moving out of its list. This cluster knows most of them. */
async function unlistedGroups(
  parts: MirrorParts,
  found: readonly { readonly groupId: string }[],
): Promise<string[] | Failure> {
  const known = await localGroups(parts, { operation: 'groups', mirror: '' });
  const listedIds = new Set(found.map(({ groupId }) => groupId));
  return failed(known) ? known : known.filter(groupId => !listedIds.has(groupId));
}

function takesShareGroups(parts: MirrorParts): boolean {
  const { cluster, features } = parts.image();
  return (
    features.levelOf('share.version') > 0 &&
    findIncapableNode(cluster, 'mirror.share.groups', 'unfenced brokers') === undefined
  );
}

/** Asks each coordinator for many groups at once. The groups that this leaves out have to be asked for one by one. */
async function fetchTogether(
  source: ClusterClient,
  groups: readonly { readonly coordinator: NodeId; readonly groupId: string }[],
  options: { readonly isStable: boolean },
) {
  const fetched = new Map<string, SourceGroup['offsets']>();
  const failures = new Map<NodeId, Failure>();
  await mapLimited([...groupBy(groups, each => each.coordinator)], async ([coordinator, own]) => {
    for (const some of chunksOf(own, GROUPS_PER_FETCH)) {
      const ids = some.map(({ groupId }) => groupId);
      const found = await fetchOffsetsOfGroups(source, coordinator, ids, options);
      if (failed(found) && found.code !== Errors.UNSUPPORTED_VERSION) failures.set(coordinator, found);
      if (failed(found)) return;
      for (const [groupId, offsets] of found) fetched.set(groupId, offsets);
    }
  });
  return { fetched, failures };
}

/** @param isFinal whether to wait for transactions that commit offsets, and to ask for groups that are not listed */
export async function readSourceGroups(round: SyncRound, { isFinal = false } = {}): Promise<SourceGroups> {
  const { mirror, parts, source } = round;
  const all = await listGroups(source);
  if (failed(all)) return { groups: [], denied: [], warnings: [], failure: all };
  const unlisted = isFinal ? await unlistedGroups(parts, all) : [];
  if (failed(unlisted)) return { groups: [], denied: [], warnings: [], failure: unlisted };
  for (const groupId of unlisted)
    all.push({ groupId, coordinator: NO_NODE, protocolType: '', state: '', type: '' });
  const matches = matcherOf(mirror.groupPattern);
  const groups: SourceGroup[] = [];
  const denied: string[] = [];
  const shareGroups: string[] = [];
  const warnings: string[] = [];
  const { failures, fetched } = await fetchTogether(
    source,
    all.filter(
      each => matches(each.groupId) && each.protocolType !== 'share' && each.coordinator !== NO_NODE,
    ),
    { isStable: isFinal },
  );
  await mapLimited(all, async ({ coordinator, groupId, protocolType, state }) => {
    // Each further group of a dead coordinator would wait for the same timeout.
    if (!matches(groupId) || failures.has(coordinator)) return;
    const isShare = protocolType === 'share';
    if (isShare && !takesShareGroups(parts)) return void shareGroups.push(groupId);
    const offsets = await (isShare
      ? readShareGroup(round, groupId, warnings)
      : (fetched.get(groupId) ?? fetchOffsets(source, groupId, 'all', { isStable: isFinal })));
    if (!failed(offsets))
      groups.push({ groupId, hasMembers: !['', 'Empty', 'Dead'].includes(state), isShare, offsets });
    else if (isShare && offsets.code === Errors.UNSUPPORTED_VERSION) shareGroups.push(groupId);
    else if (offsets.code === Errors.GROUP_AUTHORIZATION_FAILED) denied.push(groupId);
    else if (offsets.code !== Errors.GROUP_ID_NOT_FOUND) failures.set(coordinator, offsets);
  });
  if (shareGroups.length > 0) warnings.unshift(shareGroupsText(shareGroups));
  return { groups, denied, warnings, failure: [...failures.values()][0] };
}

interface OffsetCopy {
  readonly groups: readonly SourceGroup[];
  /** The groups as they were last copied. */
  readonly earlier?: readonly SourceGroup[];
  readonly topics: readonly TopicReport[];
  readonly renewsOffsets: boolean;
}

/**
 * Sends the source's offsets to this cluster's coordinators. An offset is lowered to the end of the copied records:
 * after a failover, other records get the offsets beyond it.
 * @returns the groups that keep other offsets, because they are used in this cluster
 */
export function copyOffsets(round: SyncRound, copy: OffsetCopy): Promise<string[] | Failure> {
  return commitOffsets(round, commitsOf(round, copy), copy);
}

/** @returns as {@link copyOffsets} */
export async function commitOffsets(
  { mirror, parts }: SyncRound,
  commits: MirrorRequest['groups'],
  { renewsOffsets = false } = {},
): Promise<string[] | Failure> {
  if (commits.length === 0) return [];
  if (parts.image().topics.byName(GROUP_OFFSETS_TOPIC) === undefined) await parts.createOffsetsTopic();
  const partitions = parts.image().topics.byName(GROUP_OFFSETS_TOPIC)?.partitions;
  if (partitions === undefined)
    return new Failure(
      Errors.COORDINATOR_NOT_AVAILABLE,
      `${GROUP_OFFSETS_TOPIC} does not exist yet in this cluster`,
    );
  const byCoordinator = groupBy(
    commits,
    ({ groupId }) => partitions[partitionOf(groupId, partitions.length)]?.leader ?? NO_NODE,
  );
  const kept: string[] = [];
  let failure: Failure | undefined;
  await mapLimited([...byCoordinator], async ([id, all]) => {
    for (const groups of chunksOf(all, GROUPS_PER_CALL)) {
      const answer = await parts.askBroker(id, {
        operation: 'commit',
        ...basedOn(mirror),
        groups,
        renewsOffsets,
      });
      if (failed(answer)) failure ??= answer;
      else kept.push(...answer.groups);
    }
  });
  return failure ?? kept;
}

/** The partitions that the source still has, by `topic-partition`. One without a leader has no report. */
function reportsOf(
  { sourceTopics }: SyncRound,
  topics: readonly TopicReport[],
): Map<string, PartitionReport | undefined> {
  const reports = new Map<string, PartitionReport | undefined>();
  for (const { name, partitionCount, partitions, sourceTopicId } of topics) {
    const atSource = sourceTopics.get(name);
    if (atSource === undefined || isOtherTopic(sourceTopicId, atSource.topicId)) continue;
    for (let index = 0; index < partitionCount; index++) reports.set(`${name}-${index}`, undefined);
    for (const report of partitions) reports.set(`${name}-${report.index}`, report);
  }
  return reports;
}

const takesOffsets = (report: PartitionReport | undefined): report is PartitionReport =>
  report?.isConnected === true && report.highWatermark >= 0n;

/**
 * The age that a copy of offsets has at its start, by `topic-partition`. An offset that is lowered is as old as the copied records.
 * @returns Infinity for partitions that get none of their offsets
 */
export function agesOfOffsets(
  round: SyncRound,
  { groups, topics }: Pick<OffsetCopy, 'groups' | 'topics'>,
): Map<string, number> {
  const reports = reportsOf(round, topics);
  const ages = new Map<string, number>();
  for (const [key, { offset }] of groups.flatMap(({ offsets }) => [...offsets])) {
    if (!reports.has(key)) continue;
    const report = reports.get(key);
    const lowered = takesOffsets(report) && offset > report.highWatermark ? Number(report.lagMs) : 0;
    ages.set(key, Math.max(ages.get(key) ?? 0, takesOffsets(report) ? lowered : Infinity));
  }
  return ages;
}

function commitsOf(round: SyncRound, { earlier = [], groups, topics }: OffsetCopy): MirrorRequest['groups'] {
  const reports = reportsOf(round, topics);
  const before = new Map(earlier.map(({ groupId, offsets }) => [groupId, offsets]));
  return groups
    .map(({ groupId, isShare, offsets }) => ({
      groupId,
      isShare,
      offsets: [...offsets].flatMap(([key, { metadata, offset, partition, topic }]) => {
        const report = reports.get(key);
        if (!takesOffsets(report)) return [];
        const end = report.highWatermark;
        const isRewound = offset < (before.get(groupId)?.get(key)?.offset ?? 0n);
        return {
          topic,
          partition,
          offset: offset < end ? offset : end,
          metadata: metadata ?? '',
          isRewound,
          sourceOffset: 0n,
        };
      }),
    }))
    .filter(({ offsets }) => offsets.length > 0);
}
