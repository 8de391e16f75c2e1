import type { InternalTopic } from '../../group/streams/configured_topology.ts';
import { type GroupStatus, STATUS } from '../../group/streams/status.ts';
import { namedTopics } from '../../group/streams/topology.ts';
import type {
  StreamsGroupHeartbeat,
  StreamsGroupHeartbeatRequest,
} from '../../messages/88_streams_group_heartbeat.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { isInternalTopic, topicNameProblem } from '../../model/topic_name.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { type Access, accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { groupClient } from '../groups/group_client.ts';
import { checkGroupProtocol } from '../groups/group_protocols.ts';
import type { RequestContext } from '../request_context.ts';
import { createStreamsTopics } from './create_streams_topics.ts';

/**
 * Keeps a member of a streams group alive, and tells it its tasks (KIP-1071). Creates the internal topics that its
 * application needs.
 */
export async function handleStreamsGroupHeartbeat(
  request: StreamsGroupHeartbeatRequest,
  context: RequestContext,
  services: Services<
    | 'authorizer'
    | 'controller'
    | 'groups'
    | 'handlers'
    | 'metadata'
    | 'replicas'
    | 'settings'
    | 'streamsTopics'
  >,
): Promise<MessageInput<(typeof StreamsGroupHeartbeat)['response']>> {
  const access = accessOf(context, services);
  const refused = checkGroupProtocol('streams', services) ?? checkTopics(request, access);
  const answer = refused ?? (await services.groups.streamsHeartbeat(request, groupClient(context)));
  if (failed(answer)) {
    return {
      throttleTimeMs: 0,
      errorCode: answer.code,
      errorMessage: answer.message,
      memberId: '',
      memberEpoch: 0,
      heartbeatIntervalMs: 0,
      acceptableRecoveryLagLegacy: 0,
      taskOffsetIntervalMs: 0,
      status: [],
      endpointInformationEpoch: 0,
    };
  }
  const { missingTopics, response } = answer;
  if (missingTopics.length === 0) return response;
  const problem =
    notAllowed(missingTopics, access) ??
    services.streamsTopics.create(request.groupId, () =>
      createStreamsTopics(missingTopics, { context, services }),
    );
  return problem === undefined
    ? response
    : { ...response, status: response.status.map(withProblem(problem)) };
}

/** Checks the topics of a member that joins. */
function checkTopics({ topology }: StreamsGroupHeartbeatRequest, access: Access): Failure | undefined {
  if (topology === null) return undefined;
  const topics = namedTopics(topology.subtopologies);
  for (const topic of topics) {
    const problem = isInternalTopic(topic)
      ? `The topic ${topic} belongs to the brokers, and no application can use it`
      : topicNameProblem(topic);
    if (problem !== undefined) return new Failure(Errors.STREAMS_INVALID_TOPOLOGY, problem);
  }
  for (const topic of topics) {
    const denied = access.check('DESCRIBE Topic', topic);
    if (denied !== undefined) return denied;
  }
  return undefined;
}

function notAllowed(topics: readonly InternalTopic[], access: Access): string | undefined {
  if (access.allows('CREATE Cluster')) return undefined;
  const denied = topics.find(({ name }) => access.check('CREATE Topic', name) !== undefined);
  return denied && `the client needs the right CREATE on ${denied.name}`;
}

/** Adds the reason why internal topics are still missing. */
const withProblem = (problem: string) => (status: GroupStatus) =>
  status.statusCode === STATUS.MISSING_INTERNAL_TOPICS
    ? { ...status, statusDetail: `${status.statusDetail}. They could not be created: ${problem}` }
    : status;
