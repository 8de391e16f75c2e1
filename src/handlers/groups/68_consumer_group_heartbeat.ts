import type { ConsumerHeartbeatResponse } from '../../group/consumer/consumer_heartbeat.ts';
import type { ConsumerGroupHeartbeatRequest } from '../../messages/68_consumer_group_heartbeat.ts';
import { failed } from '../../model/failure.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { traitsOf } from '../client_software.ts';
import type { RequestContext } from '../request_context.ts';
import { groupClient } from './group_client.ts';
import { checkGroupProtocol } from './group_protocols.ts';
import { checkSubscription, heartbeatRefused } from './subscriptions.ts';

/** Keeps a member of a consumer group alive, and tells it which partitions it has (KIP-848). */
export async function handleConsumerGroupHeartbeat(
  request: ConsumerGroupHeartbeatRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'groups' | 'metadata' | 'settings'>,
): Promise<ConsumerHeartbeatResponse> {
  const access = accessOf(context, services);
  const refused =
    checkGroupProtocol('consumer', services) ?? checkSubscription(request.subscribedTopicNames, access);
  const client = {
    ...groupClient(context),
    needsFullInterval: traitsOf(context).needsFullInterval,
    mayDescribe: (topic: string) => access.allows('DESCRIBE Topic', topic),
  };
  const result = refused ?? (await services.groups.consumerHeartbeat(request, client));
  return failed(result) ? heartbeatRefused(result) : result;
}
