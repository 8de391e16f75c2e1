import type { DeleteTopicsRequest, DeleteTopicsResponse } from '../../messages/20_delete_topics.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import type { TopicImage } from '../../metadata/image/topics_image.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata/metadata_record.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import type { Uuid } from '../../model/ids.ts';
import { MAX_REQUEST_RESOURCES } from '../../model/limits.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { ControllerContext } from '../controller_context.ts';
import { atomically, type Decision } from '../decision.ts';
import type { StepRules } from '../request_steps.ts';
import { TrashChanges } from '../trash/trash_changes.ts';
import { type ChargeMutations, FREE_OF_CHARGE } from './mutation_charge.ts';
import { protectCatalog } from './tier_rules.ts';

type TopicResponse = MessageInput<typeof DeleteTopicsResponse>['responses'][number];

/** A topic as a client names it: by its name, or by its id (KIP-516). */
type NamedTopic = DeleteTopicsRequest['topics'][number];

export interface DeleteTopicsOptions {
  /** The version of the request. */
  readonly version: number;
  readonly charge?: ChargeMutations;
  readonly rights?: TopicRights;
}

/** The client's rights on topics. */
interface TopicRights {
  /** Checks whether the client may know if the topic exists. */
  readonly checkDescribe: (topic: string) => Failure | undefined;
  readonly checkDelete: (topic: string) => Failure | undefined;
}

const ALL_RIGHTS: TopicRights = { checkDescribe: () => undefined, checkDelete: () => undefined };

export const DELETED_TOPICS: StepRules<DeleteTopicsRequest, 'topics', 'responses'> = {
  entriesIn: 'topics',
  resultsIn: 'responses',
  keyOf: (named, { image }) => findTopic(image, named)?.id ?? `${named.topicId} ${named.name ?? ''}`,
  maxSize: MAX_REQUEST_RESOURCES,
  // Brokers delete a log for each partition.
  costOf: (named, { image }) => findTopic(image, named)?.partitions.length ?? 1,
};

function findTopic({ topics }: MetadataImage, { name, topicId }: NamedTopic): TopicImage | undefined {
  return name === null ? topics.byId(topicId as Uuid) : topics.byName(name);
}

/** Requests before version 6 list names apart from `topics`. */
export function inOneList(request: DeleteTopicsRequest): DeleteTopicsRequest {
  const named = request.topicNames.map(name => ({ name, topicId: ZERO_UUID }));
  return { ...request, topicNames: [], topics: [...named, ...request.topics] };
}

/** Deletes topics by name or by id. A topic that is refused does not affect the others. */
export function deleteTopics(
  context: ControllerContext,
  request: DeleteTopicsRequest,
  { version: requestVersion, charge = FREE_OF_CHARGE, rights = ALL_RIGHTS }: DeleteTopicsOptions,
): Decision<MessageInput<typeof DeleteTopicsResponse>> | Failure {
  const { image, settings } = context;
  if (!settings.deleteTopicEnable) {
    const code = requestVersion < 3 ? Errors.INVALID_REQUEST : Errors.TOPIC_DELETION_DISABLED;
    return new Failure(code, 'Cannot delete topics: delete.topic.enable is false');
  }
  const records: MetadataRecord[] = [];
  const trash = new TrashChanges(context);
  const deleted = new Set<TopicImage>();
  const responses: TopicResponse[] = [];
  for (const same of groupBy(request.topics, ({ name, topicId }) => `${topicId} ${name ?? ''}`).values()) {
    const topic = same[0]!;
    const found = topicToDelete(image, topic, { count: same.length, rights });
    const once = failed(found)
      ? found
      : (protectCatalog(image, found.name, 'delete') ?? checkOnce(found, deleted));
    const checked = failed(once) ? once : (charge(once.partitions.length) ?? once);
    if (failed(checked)) {
      const name = topic.name ?? visibleName(image, topic, rights);
      responses.push({ ...topic, name, errorCode: checked.code, errorMessage: checked.message });
      continue;
    }
    deleted.add(checked);
    records.push(metadataRecord('RemoveTopicRecord', 0, { topicId: checked.id }));
    records.push(...((request.purge ? undefined : trash.keepTopic(checked)) ?? trash.purgeTopic(checked)));
    responses.push({ name: checked.name, topicId: checked.id, errorCode: Errors.NONE, errorMessage: null });
  }
  return atomically({ throttleTimeMs: 0, responses }, records);
}

/** The name of a topic that the request names by id; null if the client may not know it. */
function visibleName({ topics }: MetadataImage, { topicId }: NamedTopic, rights: TopicRights): string | null {
  const name = topics.byId(topicId as Uuid)?.name;
  return name === undefined || rights.checkDescribe(name) !== undefined ? null : name;
}

const refuse = (code: ErrorCode, why: string) => new Failure(code, `Cannot delete the topic: ${why}`);

function topicToDelete(
  image: MetadataImage,
  { name, topicId }: NamedTopic,
  { count, rights }: { readonly count: number; readonly rights: TopicRights },
): TopicImage | Failure {
  const what = name === null ? `the id ${topicId}` : `the name ${name}`;
  if (name === null && topicId === ZERO_UUID) {
    return refuse(Errors.INVALID_REQUEST, 'the request has neither its name nor its id');
  }
  if (name !== null && topicId !== ZERO_UUID) {
    return refuse(Errors.INVALID_REQUEST, `the request has both its name ${name} and its id ${topicId}`);
  }
  if (count > 1) return refuse(Errors.INVALID_REQUEST, `${what} is in the request ${count} times`);
  if (name === null) {
    const found = image.topics.byId(topicId as Uuid);
    if (found === undefined) return refuse(Errors.UNKNOWN_TOPIC_ID, `no topic has ${what}`);
    return rights.checkDelete(found.name) ?? found;
  }
  const hidden = rights.checkDescribe(name);
  if (hidden !== undefined) return hidden;
  const found = image.topics.byName(name);
  if (found === undefined) return refuse(Errors.UNKNOWN_TOPIC_OR_PARTITION, `no topic has ${what}`);
  return rights.checkDelete(name) ?? found;
}

function checkOnce(topic: TopicImage, deleted: ReadonlySet<TopicImage>): TopicImage | Failure {
  if (!deleted.has(topic)) return topic;
  return refuse(Errors.INVALID_REQUEST, `${topic.name} is in the request by its name and by its id`);
}
