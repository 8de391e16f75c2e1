import type { DeleteGroups, DeleteGroupsRequest } from '../../messages/42_delete_groups.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { accessOf, sortOut } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

/** Deletes empty groups and their offsets. */
export async function handleDeleteGroups(
  { groupsNames }: DeleteGroupsRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'groups'>,
): Promise<MessageInput<(typeof DeleteGroups)['response']>> {
  const access = accessOf(context, services);
  const { allowed, refused } = sortOut(groupsNames, groupId => {
    const denied = access.check('DELETE Group', groupId);
    return denied === undefined ? undefined : { groupId, errorCode: denied.code };
  });
  return { throttleTimeMs: 0, results: [...(await services.groups.delete(allowed)), ...refused] };
}
