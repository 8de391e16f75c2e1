import type {
  AlterShareGroupOffsets,
  AlterShareGroupOffsetsRequest,
} from '../../messages/91_alter_share_group_offsets.ts';
import { Errors } from '../../model/error_codes.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { accessOf, sortOut } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { checkGroupProtocol } from '../groups/group_protocols.ts';
import type { RequestContext } from '../request_context.ts';

/** Changes the offsets from which a share group without members reads. */
export async function handleAlterShareGroupOffsets(
  request: AlterShareGroupOffsetsRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'groups' | 'metadata' | 'settings'>,
): Promise<MessageInput<(typeof AlterShareGroupOffsets)['response']>> {
  const unserved = checkGroupProtocol('share', services);
  if (unserved !== undefined) {
    return { throttleTimeMs: 0, errorCode: unserved.code, errorMessage: unserved.message, responses: [] };
  }
  const access = accessOf(context, services);
  const { allowed, refused } = sortOut(request.topics, ({ partitions, topicName }) => {
    const denied = access.check('READ Topic', topicName);
    if (denied === undefined) return undefined;
    const error = { errorCode: denied.code, errorMessage: denied.message };
    return {
      topicName,
      topicId: ZERO_UUID,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...error })),
    };
  });
  const response = await services.groups.shares.alterOffsets({ ...request, topics: allowed });
  if (response.errorCode !== Errors.NONE) return response;
  return { ...response, responses: [...response.responses, ...refused] };
}
