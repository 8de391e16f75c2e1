import { syncRefused } from '../../group/classic/classic_responses.ts';
import type { SyncGroup, SyncGroupRequest } from '../../messages/14_sync_group.ts';
import { Errors } from '../../model/error_codes.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

/** From this version on, a request must name the group's protocol. */
const FIRST_VERSION_WITH_PROTOCOL = 5;

/** Takes the assignment from the leader of a classic group, and responds to each member with its own part. */
export async function handleSyncGroup(
  request: SyncGroupRequest,
  { apiVersion }: RequestContext,
  { groups }: Services<'groups'>,
): Promise<MessageInput<(typeof SyncGroup)['response']>> {
  const { protocolType, protocolName } = request;
  const isMissing = protocolType === null || protocolName === null;
  if (apiVersion >= FIRST_VERSION_WITH_PROTOCOL && isMissing) {
    return syncRefused(Errors.INCONSISTENT_GROUP_PROTOCOL);
  }
  return groups.sync(request);
}
