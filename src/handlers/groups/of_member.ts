import type { MemberName } from '../../group/member_connections.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

/** Wraps the handler of a member's request, so that the coordinator learns which connections the member uses. */
export function ofMember<Request extends MemberName, Needed, Response>(
  handle: (request: Request, context: RequestContext, services: Needed) => Response,
): (request: Request, context: RequestContext, services: Needed & Services<'groups'>) => Response {
  return (request, context, services) => {
    // A member that joins exists only after this call.
    const response = handle(request, context, services);
    const { client } = context;
    client.hasCoordinatorHere = services.groups.connectionUsed(request, client.connectionId);
    return response;
  };
}
