import type { OffsetClient } from '../../group/group.ts';
import type { FetchedGroup } from '../../group/offsets/offset_operations.ts';
import type { OffsetFetch, OffsetFetchRequest } from '../../messages/09_offset_fetch.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { asUuid } from '../../model/ids.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { type Access, accessOf, sortOut } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

type Uses = Services<'authorizer' | 'controller' | 'groups' | 'metadata'>;

type Response = MessageInput<(typeof OffsetFetch)['response']>;
type RequestGroup = OffsetFetchRequest['groups'][number];
type RequestTopic = NonNullable<RequestGroup['topics']>[number];
type FetchedTopic = FetchedGroup['topics'][number];

/** From this version on, a request can name several groups. */
const FIRST_VERSION_WITH_GROUPS = 8;
/** From this version on, requests name topics by id. */
const FIRST_VERSION_WITH_IDS = 10;
/** From this version on, the response has an error code for the group, and a request can ask for all topics. */
const FIRST_VERSION_WITH_GROUP_ERROR = 2;
const NO_OFFSET = -1n;

/** Returns the committed offsets of groups. */
export async function handleOffsetFetch(
  request: OffsetFetchRequest,
  context: RequestContext,
  services: Uses,
): Promise<Response> {
  const { apiVersion } = context;
  const { groupId, topics, requireStable } = request;
  const options = { access: accessOf(context, services), requireStable, services };
  if (apiVersion >= FIRST_VERSION_WITH_GROUPS) {
    const fetchGroup = apiVersion >= FIRST_VERSION_WITH_IDS ? fetchById : fetchByName;
    return { topics: [], groups: await Promise.all(request.groups.map(group => fetchGroup(group, options))) };
  }
  const asked = topics?.map(topic => ({ ...topic, topicId: ZERO_UUID })) ?? null;
  const fetched = await fetchByName({ groupId, topics: asked }, options);
  const errorCode = fetched.errorCode as ErrorCode;
  if (errorCode === Errors.NONE)
    return { topics: fetched.topics as Response['topics'], errorCode, groups: [] };
  // The response of older versions has error codes for partitions only.
  const isToldByPartition = apiVersion < FIRST_VERSION_WITH_GROUP_ERROR && topics !== null;
  return {
    topics: isToldByPartition ? topics.map(topic => refuse(topic, errorCode)) : [],
    errorCode,
    groups: [],
  };
}

/** The member is known from version 9 on. */
type RequestedOffsets = Pick<RequestGroup, 'groupId' | 'topics'> & Partial<RequestGroup>;

interface FetchOptions {
  readonly access: Access;
  readonly requireStable: boolean;
  readonly services: Uses;
}

/** Fetches the offsets of the topics that the client may describe, and refuses those that it may not. */
async function fetchByName(
  { groupId, memberEpoch, memberId, topics }: RequestedOffsets,
  { access, requireStable, services: { controller, groups, metadata } }: FetchOptions,
): Promise<FetchedGroup> {
  const denied = access.check('DESCRIBE Group', groupId);
  if (denied !== undefined) return { groupId, topics: [], errorCode: denied.code };
  const client: OffsetClient = {
    memberId: memberId ?? '',
    groupInstanceId: null,
    generationIdOrMemberEpoch: memberEpoch ?? -1,
  };
  if (topics === null) {
    const all = await groups.fetchOffsets({ client, groupId, topics, requireStable });
    return { ...all, topics: all.topics.filter(({ name = '' }) => access.allows('DESCRIBE Topic', name)) };
  }
  const { allowed, refused } = sortOut(topics, topic => {
    const unseen = access.check('DESCRIBE Topic', topic.name);
    return unseen === undefined ? undefined : refuse(topic, unseen.code);
  });
  // An unknown topic may have been undeleted with its offsets. A consumer that got none would skip or repeat records.
  const hasUnknown = allowed.some(({ name }) => metadata.image.topics.byName(name) === undefined);
  if (hasUnknown && !(await controller.caughtUp()))
    return { groupId, topics: [], errorCode: Errors.NOT_COORDINATOR };
  const fetched = await groups.fetchOffsets({ client, groupId, topics: allowed, requireStable });
  if (fetched.errorCode !== Errors.NONE) return fetched;
  return { ...fetched, topics: [...fetched.topics, ...refused] };
}

async function fetchById(group: RequestGroup, options: FetchOptions): Promise<FetchedGroup> {
  const { topics } = group;
  const images = options.services.metadata.image.topics;
  const { allowed: known, refused } = sortOut(topics ?? [], topic =>
    images.byId(asUuid(topic.topicId)) === undefined
      ? refuse({ ...topic, name: '' }, Errors.UNKNOWN_TOPIC_ID)
      : undefined,
  );
  const named = known.map(topic => ({ ...topic, name: images.byId(asUuid(topic.topicId))!.name }));
  const fetched = await fetchByName({ ...group, topics: topics === null ? null : named }, options);
  if (fetched.errorCode !== Errors.NONE) return fetched;
  return { ...fetched, topics: [...withIds(fetched.topics, images), ...refused] };
}

/** Adds the topics' ids. Leaves out deleted topics, which have none. */
function withIds(
  topics: readonly FetchedTopic[],
  images: Uses['metadata']['image']['topics'],
): FetchedTopic[] {
  const named: FetchedTopic[] = [];
  for (const topic of topics) {
    const image = images.byName(topic.name ?? '');
    if (image !== undefined) named.push({ ...topic, topicId: image.id });
  }
  return named;
}

function refuse(
  { name, topicId, partitionIndexes }: Pick<RequestTopic, 'name' | 'partitionIndexes'> & { topicId?: string },
  errorCode: ErrorCode,
) {
  return {
    name,
    ...(topicId === undefined ? {} : { topicId }),
    partitions: partitionIndexes.map(partitionIndex => ({
      partitionIndex,
      committedOffset: NO_OFFSET,
      metadata: '',
      errorCode,
    })),
  };
}
