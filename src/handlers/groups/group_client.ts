import type { GroupClient } from '../../group/group_client.ts';
import { traitsOf } from '../client_software.ts';
import type { RequestContext } from '../request_context.ts';

/** The client as its group stores it. The address is in Java's form, which tools expect. */
export function groupClient(context: RequestContext): GroupClient {
  const { apiVersion, clientId, client } = context;
  const { needsFullInterval } = traitsOf(context);
  return { apiVersion, clientId, clientHost: `/${client.host}`, needsFullInterval };
}
