import type { JoinGroupRequest } from '../../messages/11_join_group.ts';
import type { GroupClient } from '../group_client.ts';
import type { MemberProtocol } from './classic_member.ts';
import type { JoinResponse, Respond } from './classic_responses.ts';

/** A JoinGroup request. */
export interface Join {
  readonly request: JoinGroupRequest;
  readonly client: GroupClient;
  /** Copied from the request, whose bytes are freed after it. */
  readonly protocols: readonly MemberProtocol[];
  readonly respond: Respond<JoinResponse>;
}
