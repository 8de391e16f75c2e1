import type { ShareAcknowledge, ShareAcknowledgeRequest } from '../../messages/79_share_acknowledge.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { FINAL_EPOCH, INITIAL_EPOCH } from '../../share/share_sessions.ts';
import type { Services } from '../broker_services.ts';
import { CurrentLeaders } from '../records/current_leader.ts';
import type { RequestContext } from '../request_context.ts';
import { countAcknowledged } from './count_shared.ts';
import { acknowledge, byTopic, leaderFor, memberIn } from './share_requests.ts';

type Response = MessageInput<(typeof ShareAcknowledge)['response']>;

/** Takes what a member of a share group says of its records, and answers when it is stored. */
export async function handleShareAcknowledge(
  request: ShareAcknowledgeRequest,
  context: RequestContext,
  services: Services<
    'authorizer' | 'metadata' | 'replicas' | 'settings' | 'sharePartitions' | 'shareSessions'
  >,
): Promise<Response> {
  const member = memberIn(request, context, services);
  if (failed(member)) return refuse(member);
  const { shareSessionEpoch: epoch } = request;
  if (epoch === INITIAL_EPOCH) {
    return refuse(new Failure(Errors.INVALID_SHARE_SESSION_EPOCH, 'Only ShareFetch begins a share session'));
  }
  const session = services.shareSessions.next(member, epoch);
  if (failed(session)) return refuse(session);
  const acknowledged = await acknowledge(member, request, context, services);
  countAcknowledged(acknowledged, services.replicas.topicStatistics);
  if (epoch === FINAL_EPOCH) services.shareSessions.end(session);
  const leaders = new CurrentLeaders(services, context.client.listenerName, { canNameLeaders: true });
  const results = Array.from(acknowledged.values(), ({ partition, failure }) => ({
    topicId: partition.topicId,
    result: {
      partitionIndex: partition.index,
      errorCode: failure?.code ?? Errors.NONE,
      errorMessage: failure?.message ?? null,
      currentLeader: leaderFor(failure, partition, leaders, services),
    },
  }));
  const { shareRecordLockDurationMs } = services.sharePartitions.settingsOf(member.groupId);
  return {
    throttleTimeMs: 0,
    errorCode: Errors.NONE,
    acquisitionLockTimeoutMs: shareRecordLockDurationMs,
    responses: byTopic(results),
    nodeEndpoints: leaders.nodeEndpoints,
  };
}

export function refuseShareAcknowledge(_request: unknown, failure: Failure): Response {
  return refuse(failure);
}

function refuse({ code, message }: Failure): Response {
  return { throttleTimeMs: 0, errorCode: code, errorMessage: message, responses: [], nodeEndpoints: [] };
}
