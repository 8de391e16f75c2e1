import { filterOf } from '../../controller/security/acl_changes.ts';
import type { DescribeAcls, DescribeAclsRequest } from '../../messages/29_describe_acls.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Pacer } from '../../model/pacer.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Acl } from '../../security/acl/acl.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

interface Pattern extends Pick<Acl, 'resourceType' | 'resourceName' | 'patternType'> {
  readonly acls: Acl[];
}

type Response = MessageInput<(typeof DescribeAcls)['response']>;

/** Lists the ACLs that match a filter, by resource pattern. */
export async function handleDescribeAcls(
  request: DescribeAclsRequest,
  _context: RequestContext,
  { authorizer, clock, metadata }: Services<'authorizer' | 'clock' | 'metadata'>,
): Promise<Response> {
  // After this error, clients such as MirrorMaker go on without ACLs.
  if (!authorizer.isEnabled) {
    return refusal(Errors.SECURITY_DISABLED, 'No authorizer is configured on the broker');
  }
  const filter = filterOf(request);
  const { resourceType: type, patternType: pattern, operation, permissionType } = filter;
  if ([type, pattern, operation, permissionType].includes(0)) {
    return refusal(Errors.INVALID_REQUEST, 'Cannot list the ACLs: a part of the filter is UNKNOWN');
  }
  const patterns = new Map<string, Pattern>();
  const pacer = new Pacer(clock);
  for (const acl of metadata.image.acls.matching(filter)) {
    const { resourceType, resourceName, patternType } = acl;
    const key = `${resourceType}:${patternType}:${resourceName}`;
    const pattern = patterns.get(key);
    if (pattern === undefined) patterns.set(key, { resourceType, resourceName, patternType, acls: [acl] });
    else pattern.acls.push(acl);
    if (pacer.step()) await pacer.rest();
  }
  const resources = [...patterns.values()];
  return { throttleTimeMs: 0, errorCode: Errors.NONE, errorMessage: null, resources };
}

function refusal(errorCode: ErrorCode, errorMessage: string): Response {
  return { throttleTimeMs: 0, errorCode, errorMessage, resources: [] };
}
