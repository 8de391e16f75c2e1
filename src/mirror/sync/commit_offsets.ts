import { isGroupInUse } from '../../client/admin/group_positions.ts';
import type { MirrorAnswer, MirrorRequest } from '../../messages/mirror/mirror_calls.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { isMirrored, unchangedMirror } from '../../metadata/mirror_rules.ts';
import { type ErrorCode, Errors, errorText } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { mapLimited } from '../../model/tasks/in_chunks.ts';
import type { MirrorParts } from '../mirror_parts.ts';

/*
 * A coordinator's side of the copy of offsets. It never disturbs a group that has moved to this cluster: a group with
 * members keeps its offsets, and one that has had members goes back only if it was seen to go back at the source.
 */

type Group = MirrorRequest['groups'][number];

const COMMIT_VERSION = 9;
const NO_MEMBER = { memberId: '', generationIdOrMemberEpoch: -1, groupInstanceId: null };

/** @returns the groups that keep other offsets than the source's */
export async function commitCopiedOffsets(
  parts: MirrorParts,
  call: MirrorRequest,
): Promise<MirrorAnswer | Failure> {
  // Old metadata may show a topic as mirrored whose consumers have moved here.
  if (!(await parts.caughtUp())) {
    return new Failure(
      Errors.COORDINATOR_NOT_AVAILABLE,
      `Broker ${parts.nodeId} cannot store offsets, because its metadata is behind`,
    );
  }
  const known = await parts.groups.list([], []);
  if (failed(known)) return known;
  const used = new Set(known.filter(({ protocolType }) => protocolType !== '').map(({ groupId }) => groupId));
  const results = await Promise.all(
    call.groups.map(group =>
      group.isShare
        ? moveShareGroup(parts, call, group)
        : commitGroup(parts, call, { ...group, hadMembers: used.has(group.groupId) }),
    ),
  );
  return (
    results.find(failed) ?? {
      groups: call.groups.filter((_, index) => results[index] === 'kept').map(({ groupId }) => groupId),
    }
  );
}

/** @returns this coordinator's groups that have an offset above 0 in one of the partitions */
export async function findReaders(
  { groups }: MirrorParts,
  call: MirrorRequest,
): Promise<MirrorAnswer | Failure> {
  const known = await groups.list([], []);
  if (failed(known)) return known;
  const wanted = new Set(call.partitions);
  const readers = await mapLimited(known, async ({ groupId }) => {
    const { topics } = await groups.fetchOffsets({
      groupId,
      topics: null,
      requireStable: false,
      client: NO_MEMBER,
    });
    const hasRead = topics.some(({ name, partitions }) =>
      partitions.some(each => each.committedOffset > 0n && wanted.has(`${name}-${each.partitionIndex}`)),
    );
    return hasRead ? [groupId] : [];
  });
  return { groups: readers.flat() };
}

async function commitGroup(
  { groups, image }: MirrorParts,
  call: MirrorRequest,
  { groupId, hadMembers, offsets }: Group & { readonly hadMembers: boolean },
): Promise<'copied' | 'kept' | Failure> {
  const refused = (code: number) => refusal(groupId, code);
  const { errorCode = Errors.NONE, topics: stored } = await groups.fetchOffsets({
    groupId,
    topics: null,
    requireStable: false,
    client: NO_MEMBER,
  });
  if (errorCode !== Errors.NONE) return isGroupInUse(errorCode) ? 'kept' : refused(errorCode);
  const present = new Map(
    stored.flatMap(({ name, partitions }) =>
      partitions.map(each => [`${name}-${each.partitionIndex}`, each]),
    ),
  );
  const mirror = unchangedMirror(image(), call);
  if (failed(mirror)) return mirror;
  let isAhead = false;
  const due = offsets.filter(({ isRewound, metadata, offset, partition, sourceOffset, topic }) => {
    if (!isCopiedBy(image(), mirror.name, topic)) return false;
    const here = present.get(`${topic}-${partition}`);
    if (here === undefined) return true;
    const staysAhead =
      offset < here.committedOffset && sourceOffset < here.committedOffset && hadMembers && !isRewound;
    isAhead ||= staysAhead;
    return (
      !staysAhead && (call.renewsOffsets || offset !== here.committedOffset || metadata !== here.metadata)
    );
  });
  const topics = Array.from(
    groupBy(due, ({ topic }) => topic),
    ([name, partitions]) => ({
      name,
      topicId: image().topics.byName(name)!.id,
      // The source's leader epochs mean nothing here.
      partitions: partitions.map(({ metadata, offset, partition }) => ({
        partitionIndex: partition,
        committedOffset: offset,
        committedLeaderEpoch: -1,
        committedMetadata: metadata,
      })),
    }),
  );
  if (topics.length > 0) {
    const answer = await groups.commitOffsets(
      { groupId, ...NO_MEMBER, retentionTimeMs: -1n, topics },
      COMMIT_VERSION,
    );
    if (failed(answer)) return isGroupInUse(answer.code) ? 'kept' : refused(answer.code);
    const wrong = answer.topics
      .flatMap(({ partitions }) => partitions)
      .find(each => each.errorCode !== Errors.NONE);
    if (wrong !== undefined) return refused(wrong.errorCode);
  }
  return isAhead ? 'kept' : 'copied';
}

/** A share group without members always follows the source: one that is ahead here may have skipped records. */
async function moveShareGroup(
  { groups, image }: MirrorParts,
  call: MirrorRequest,
  { groupId, offsets }: Group,
): Promise<'copied' | 'kept' | Failure> {
  const outcome = (code: number) => (isGroupInUse(code) ? 'kept' : refusal(groupId, code));
  const stored = await groups.shares.describeOffsets({ groupId, topics: null }, false);
  const described = stored.topics.flatMap(({ partitions, topicName }) =>
    partitions.map(each => ({ key: `${topicName}-${each.partitionIndex}`, ...each })),
  );
  const unread = [stored, ...described].find(({ errorCode = Errors.NONE }) => errorCode !== Errors.NONE);
  if (unread !== undefined && unread.errorCode !== Errors.GROUP_ID_NOT_FOUND)
    return outcome(unread.errorCode!);
  const present = new Map(described.map(({ key, startOffset }) => [key, startOffset]));
  const mirror = unchangedMirror(image(), call);
  if (failed(mirror)) return mirror;
  const due = offsets.filter(
    ({ offset, partition, topic }) =>
      isCopiedBy(image(), mirror.name, topic) && present.get(`${topic}-${partition}`) !== offset,
  );
  if (due.length > 0) {
    const topics = Array.from(
      groupBy(due, ({ topic }) => topic),
      ([topicName, partitions]) => ({
        topicName,
        partitions: partitions.map(({ offset, partition }) => ({
          partitionIndex: partition,
          startOffset: offset,
        })),
      }),
    );
    const answer = await groups.shares.alterOffsets({ groupId, topics });
    const wrong = [answer, ...answer.responses.flatMap(({ partitions }) => partitions)].find(
      ({ errorCode = Errors.NONE }) => errorCode !== Errors.NONE,
    );
    if (wrong !== undefined) return outcome(wrong.errorCode!);
  }
  return 'copied';
}

function isCopiedBy(image: MetadataImage, mirror: string, topic: string): boolean {
  const entry = image.configs.mirrors.topics.get(topic);
  return entry?.mirror === mirror && isMirrored(image, entry);
}

function refusal(groupId: string, code: number): Failure {
  return new Failure(
    code as ErrorCode,
    `Cannot store the offsets of the group "${groupId}": ${errorText(code as ErrorCode)}`,
  );
}
