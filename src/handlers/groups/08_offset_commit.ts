import type { OffsetCommit, OffsetCommitRequest } from '../../messages/08_offset_commit.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Refuse } from '../api_handler.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import { commitKnownOffsets, refuseTopics } from './known_offsets.ts';

type Response = MessageInput<(typeof OffsetCommit)['response']>;

/** From this version on, requests name topics by id. */
const FIRST_VERSION_WITH_IDS = 10;

export const refuseOffsetCommit: Refuse<typeof OffsetCommit> = ({ topics }, failure) => ({
  topics: refuseTopics(topics, failure),
});

/** Commits a group's offsets for the partitions that exist. */
export async function handleOffsetCommit(
  request: OffsetCommitRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'groups' | 'metadata'>,
): Promise<Response> {
  const { apiVersion } = context;
  const topics = await commitKnownOffsets(request.topics, {
    byId: apiVersion >= FIRST_VERSION_WITH_IDS,
    image: services.metadata.image,
    access: accessOf(context, services),
    commit: known => services.groups.commitOffsets({ ...request, topics: known }, apiVersion),
  });
  return { topics };
}
