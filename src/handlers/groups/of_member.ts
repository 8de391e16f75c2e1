import type { MemberName } from '../../group/member_connections.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

/** The usual wait for a group that is being loaded. It is below clients' request timeouts. */
export const LOAD_WAIT_MS = 500;

/**
 * Wraps the handler of a member's request, so that the coordinator learns which connections the member uses. A request
 * waits for a group that is being loaded, since clients with few retries give up on COORDINATOR_LOAD_IN_PROGRESS.
 */
export function ofMember<Request extends MemberName, Needed, Response>(
  handle: (request: Request, context: RequestContext, services: Needed) => Response | Promise<Response>,
  loadWaitMs: (request: Request) => number = () => LOAD_WAIT_MS,
): (
  request: Request,
  context: RequestContext,
  services: Needed & Services<'groups'>,
) => Response | Promise<Response> {
  return (request, context, services) => {
    const run = () => handle(request, context, services);
    // A member that joins exists only after this call.
    const response = services.groups.loading(request.groupId, loadWaitMs(request))?.then(run) ?? run();
    const { client } = context;
    client.hasCoordinatorHere = services.groups.connectionUsed(request, client.connectionId);
    return response;
  };
}
