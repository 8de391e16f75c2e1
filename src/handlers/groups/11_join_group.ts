import { timeoutsOf } from '../../group/classic/classic_join.ts';
import { type JoinResponse, joinRefused } from '../../group/classic/classic_responses.ts';
import type { JoinGroup, JoinGroupRequest } from '../../messages/11_join_group.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Refuse } from '../api_handler.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import { groupClient } from './group_client.ts';
import { LOAD_WAIT_MS } from './of_member.ts';

/** Before this version, the protocol name can't be null. */
const FIRST_VERSION_WITHOUT_NAME = 7;
/** Some clients give up on any request after 30 s, whatever their rebalance timeout is. */
const MAX_LOAD_WAIT_MS = 20_000;

/**
 * The time for which a join waits for its group to be loaded. Loads of seconds are common, and a kafkajs consumer can crash
 * if its join is refused. Clients expect a join to take up to their rebalance timeout.
 *
 * A join runs even if its client has gone meanwhile, and the group then waits until that member's session ends. So a
 * newcomer, whom the group would not miss otherwise, waits no longer than other requests.
 */
export const joinLoadWaitMs = (request: JoinGroupRequest): number =>
  request.memberId === '' ? LOAD_WAIT_MS : Math.min(timeoutsOf(request).rebalanceTimeoutMs, MAX_LOAD_WAIT_MS);

export const refuseJoin: Refuse<typeof JoinGroup> = (_request, { code }, version) =>
  forVersion(joinRefused('', code), version);

/** Joins a classic group. Responds when the group has all of its members. */
export async function handleJoinGroup(
  request: JoinGroupRequest,
  context: RequestContext,
  { groups }: Services<'groups'>,
): Promise<MessageInput<(typeof JoinGroup)['response']>> {
  return forVersion(await groups.join(request, groupClient(context)), context.apiVersion);
}

function forVersion(response: JoinResponse, version: number): JoinResponse {
  if (version >= FIRST_VERSION_WITHOUT_NAME) return response;
  return { ...response, protocolName: response.protocolName ?? '' };
}
