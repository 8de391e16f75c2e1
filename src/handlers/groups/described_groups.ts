import { undescribed } from '../../group/undescribed.ts';
import { Errors } from '../../model/error_codes.ts';
import { accessOf, sortOut } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import { checkGroupProtocol, type GroupProtocol } from './group_protocols.ts';

interface DescribeRequest {
  readonly groupIds: readonly string[];
  readonly includeAuthorizedOperations: boolean;
}

interface Kind<Description> {
  readonly protocol: GroupProtocol;
  readonly describe: (groupIds: readonly string[]) => Promise<readonly Description[]>;
  /** The topics of the group. A client that may not describe one of them sees nothing of the group. */
  readonly topicsOf: (group: Description) => Iterable<string>;
}

/** Describes consumer, share or streams groups as far as the client may see them. */
export async function describeGroups<
  Description extends { readonly groupId: string; readonly errorCode: number },
>(
  { groupIds, includeAuthorizedOperations }: DescribeRequest,
  {
    context,
    services,
  }: {
    readonly context: RequestContext;
    readonly services: Services<'authorizer' | 'metadata' | 'settings'>;
  },
  { describe, protocol, topicsOf }: Kind<Description>,
) {
  const unserved = checkGroupProtocol(protocol, services);
  const access = accessOf(context, services);
  const { allowed, refused } = sortOut(groupIds, groupId => {
    const denied = unserved ?? access.check('DESCRIBE Group', groupId);
    return denied === undefined ? undefined : undescribed(groupId, denied);
  });
  const described = (await describe(allowed)).map(group => {
    if (group.errorCode !== Errors.NONE) return group;
    for (const topic of new Set(topicsOf(group))) {
      const denied = access.check('DESCRIBE Topic', topic);
      if (denied !== undefined) return undescribed(group.groupId, denied);
    }
    if (!includeAuthorizedOperations) return group;
    return { ...group, authorizedOperations: access.operationsOn('Group', group.groupId) };
  });
  return { throttleTimeMs: 0, groups: [...refused, ...described] };
}
