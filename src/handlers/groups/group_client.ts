import type { GroupClient } from '../../group/group_client.ts';
import type { RequestContext } from '../request_context.ts';

/** The client as its group stores it. The address is in Java's form, which tools expect. */
export function groupClient({ apiVersion, clientId, client }: RequestContext): GroupClient {
  return { apiVersion, clientId, clientHost: `/${client.host}` };
}
