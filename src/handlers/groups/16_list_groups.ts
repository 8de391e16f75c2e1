import type { ListGroups, ListGroupsRequest } from '../../messages/16_list_groups.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

/** Lists the groups that this broker coordinates and that the client may describe. */
export async function handleListGroups(
  { statesFilter, typesFilter }: ListGroupsRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'groups'>,
): Promise<MessageInput<(typeof ListGroups)['response']>> {
  const listed = await services.groups.list(statesFilter, typesFilter);
  if (failed(listed)) return { errorCode: listed.code, groups: [] };
  const access = accessOf(context, services);
  const groups = access.allows('DESCRIBE Cluster')
    ? listed
    : listed.filter(({ groupId }) => access.allows('DESCRIBE Group', groupId));
  return { errorCode: Errors.NONE, groups };
}
