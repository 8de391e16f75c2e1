import type { OffsetDelete, OffsetDeleteRequest } from '../../messages/47_offset_delete.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

/** Deletes a group's offsets for topics that it does not subscribe to. */
export async function handleOffsetDelete(
  request: OffsetDeleteRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'groups' | 'metadata'>,
): Promise<MessageInput<(typeof OffsetDelete)['response']>> {
  const { groups, metadata } = services;
  const access = accessOf(context, services);
  /** The error of a partition that the client may not read, or that does not exist. */
  const problemOf = (topic: string, index: number): ErrorCode => {
    const denied = access.check('READ Topic', topic);
    if (denied !== undefined) return denied.code;
    const exists = metadata.image.topics.byName(topic)?.partitions[index] !== undefined;
    return exists ? Errors.NONE : Errors.UNKNOWN_TOPIC_OR_PARTITION;
  };
  const checked = request.topics.map(({ name, partitions }) =>
    partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: problemOf(name, partitionIndex) })),
  );
  const known = request.topics.map(({ name }, at) => ({
    name,
    partitions: checked[at]!.filter(({ errorCode }) => errorCode === Errors.NONE),
  }));
  const response = await groups.deleteOffsets({ ...request, topics: known });
  if (response.errorCode !== Errors.NONE) return response;
  const topics = request.topics.map(({ name }, at) => {
    const refused = checked[at]!.filter(({ errorCode }) => errorCode !== Errors.NONE);
    return { name, partitions: [...refused, ...response.topics[at]!.partitions] };
  });
  return { ...response, topics };
}
