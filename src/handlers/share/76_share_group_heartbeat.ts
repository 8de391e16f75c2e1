import type { ShareHeartbeatResponse } from '../../group/share/share_heartbeat.ts';
import type { ShareGroupHeartbeatRequest } from '../../messages/76_share_group_heartbeat.ts';
import { failed } from '../../model/failure.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { groupClient } from '../groups/group_client.ts';
import { checkGroupProtocol } from '../groups/group_protocols.ts';
import { checkSubscription, heartbeatRefused } from '../groups/subscriptions.ts';
import type { RequestContext } from '../request_context.ts';

/** Keeps a member of a share group alive, and tells it which partitions it has (KIP-932). */
export async function handleShareGroupHeartbeat(
  request: ShareGroupHeartbeatRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'groups' | 'metadata' | 'settings'>,
): Promise<ShareHeartbeatResponse> {
  const access = accessOf(context, services);
  const refused =
    checkGroupProtocol('share', services) ?? checkSubscription(request.subscribedTopicNames, access);
  const result = refused ?? (await services.groups.shares.heartbeat(request, groupClient(context)));
  return failed(result) ? heartbeatRefused(result) : result;
}
