import type { InternalTopic } from '../../group/streams/configured_topology.ts';
import { CreateTopics } from '../../messages/19_create_topics.ts';
import { Errors } from '../../model/error_codes.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import { handleCreateTopics } from '../topics/19_create_topics.ts';

const CREATE_TIMEOUT_MS = 10_000;
const DEFAULT_REPLICATION = -1;

/**
 * Creates internal topics of a Kafka Streams application, in the name of the client that needs them.
 * @returns why topics could not be created, with the name of the first
 */
export async function createStreamsTopics(
  topics: readonly InternalTopic[],
  {
    context,
    services,
  }: {
    readonly context: RequestContext;
    readonly services: Services<'controller' | 'handlers' | 'replicas'>;
  },
): Promise<string | undefined> {
  const request = {
    topics: topics.map(({ name, partitions, replicationFactor, topicConfigs }) => ({
      name,
      numPartitions: partitions,
      replicationFactor: replicationFactor === 0 ? DEFAULT_REPLICATION : replicationFactor,
      assignments: [],
      configs: topicConfigs.map(({ key, value }) => ({ name: key, value })),
    })),
    timeoutMs: CREATE_TIMEOUT_MS,
    validateOnly: false,
    importCall: null,
    registryCall: null,
  };
  const handler = services.handlers.find(({ api }) => api === CreateTopics)!;
  const apiVersion = handler.versions.highest;
  const response = await handleCreateTopics(request, { ...context, handler, apiVersion }, services);
  const failed = response.topics.find(
    ({ errorCode }) => errorCode !== Errors.NONE && errorCode !== Errors.TOPIC_ALREADY_EXISTS,
  );
  return failed && `${failed.name}: ${failed.errorMessage ?? `error ${failed.errorCode}`}`;
}
