import type { DescribeGroups, DescribeGroupsRequest } from '../../messages/15_describe_groups.ts';
import { Errors } from '../../model/error_codes.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { accessOf, sortOut } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

type Response = MessageInput<(typeof DescribeGroups)['response']>;

/** From this version on, a group that does not exist is an error, and errors have texts. */
const FIRST_VERSION_WITH_NOT_FOUND = 6;

const NOTHING = { groupState: '', protocolType: '', protocolData: '', members: [] };

/** Describes classic groups and their members. */
export async function handleDescribeGroups(
  { groups: groupIds, includeAuthorizedOperations }: DescribeGroupsRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'groups'>,
): Promise<Response> {
  const access = accessOf(context, services);
  const hasTexts = context.apiVersion >= FIRST_VERSION_WITH_NOT_FOUND;
  const { allowed, refused } = sortOut(groupIds, groupId => {
    const denied = access.check('DESCRIBE Group', groupId);
    if (denied === undefined) return undefined;
    return {
      ...NOTHING,
      groupId,
      errorCode: denied.code,
      ...(hasTexts && { errorMessage: denied.message }),
    };
  });
  const described = await services.groups.describe(allowed, hasTexts);
  const groups = [...described, ...refused];
  if (!includeAuthorizedOperations) return { groups };
  return {
    groups: groups.map(group =>
      group.errorCode === Errors.NONE
        ? { ...group, authorizedOperations: access.operationsOn('Group', group.groupId) }
        : group,
    ),
  };
}
