import type { OffsetCommitRequest, OffsetCommitResponse } from '../../messages/08_offset_commit.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asUuid } from '../../model/ids.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Access } from '../authorization/access.ts';

type Response = MessageInput<typeof OffsetCommitResponse>;
type TopicResponse = Response['topics'][number];
type RequestTopic = OffsetCommitRequest['topics'][number];

interface OffsetTopics {
  /** Whether the request names topics by id. */
  readonly byId: boolean;
  readonly image: MetadataImage;
  readonly access: Access;
  /** Commits the offsets of existing partitions. The topics have their names. */
  readonly commit: (topics: RequestTopic[]) => Promise<Response | Failure>;
}

/** Commits the offsets of partitions that exist and that the client may read, and refuses the others. */
export async function commitKnownOffsets(
  topics: readonly RequestTopic[],
  { commit, ...options }: OffsetTopics,
): Promise<TopicResponse[]> {
  const checked = topics.map(topic => check(topic, options));
  const known = checked.map(({ known: topic }) => topic).filter(topic => topic !== undefined);
  if (known.length === 0) return checked.map(({ refused }) => refused);
  const committed = await commit(known);
  if (failed(committed)) return refuseTopics(topics, committed);
  let at = 0;
  return checked.map(({ known: topic, refused }) => {
    if (topic === undefined) return refused;
    return { ...refused, partitions: [...refused.partitions, ...committed.topics[at++]!.partitions] };
  });
}

/** Refuses all partitions of the topics that a request names. */
export function refuseTopics(topics: readonly RequestTopic[], { code }: Failure): TopicResponse[] {
  return topics.map(topic => refuse(topic, code));
}

/** A topic of a request: its existing partitions, and the response for the others. */
interface CheckedTopic {
  readonly known: RequestTopic | undefined;
  readonly refused: TopicResponse;
}

function check(
  topic: RequestTopic,
  { access, byId, image: { topics } }: Omit<OffsetTopics, 'commit'>,
): CheckedTopic {
  const refused = (code: ErrorCode) => ({ known: undefined, refused: refuse(topic, code) });
  const found = byId ? topics.byId(asUuid(topic.topicId)) : topics.byName(topic.name);
  if (byId && found === undefined) return refused(Errors.UNKNOWN_TOPIC_ID);
  const denied = access.check('READ Topic', found?.name ?? topic.name);
  if (denied !== undefined) return refused(denied.code);
  if (found === undefined) return refused(Errors.UNKNOWN_TOPIC_OR_PARTITION);
  const exists = ({ partitionIndex }: { partitionIndex: number }) =>
    found.partitions[partitionIndex] !== undefined;
  const partitions = topic.partitions.filter(exists);
  const missing = { ...topic, partitions: topic.partitions.filter(each => !exists(each)) };
  return {
    known: partitions.length === 0 ? undefined : { name: found.name, topicId: found.id, partitions },
    refused: refuse(missing, Errors.UNKNOWN_TOPIC_OR_PARTITION),
  };
}

function refuse({ name, topicId, partitions }: RequestTopic, errorCode: ErrorCode): TopicResponse {
  return {
    name,
    topicId,
    partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
  };
}
