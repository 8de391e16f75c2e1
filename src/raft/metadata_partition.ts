import type { NodeId } from '../model/ids.ts';
import { METADATA_PARTITION, METADATA_TOPIC } from './quorum_settings.ts';
import type { NamedEndpoint } from './voters/voter_set.ts';

/* The quorum's requests and responses have a list of partitions, which always contains the metadata log's alone. */

/** How a request arrived. */
export interface QuorumContext {
  readonly version: number;
  /** The listener that received the request; the first of the quorum's when undefined. */
  readonly listenerName?: string;
}

/** The `topics` of a message about the metadata log. */
export function metadataTopics<Partition extends object>(partition: Partition) {
  return [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: METADATA_PARTITION, ...partition }] }];
}

/** The metadata log's partition in a message; undefined when the message has another one or several. */
export function metadataPartitionOf<Partition extends { readonly partitionIndex: number }>(
  topics: readonly { readonly topicName: string; readonly partitions: readonly Partition[] }[],
): Partition | undefined {
  const [topic] = topics;
  if (topics.length !== 1 || topic?.topicName !== METADATA_TOPIC || topic.partitions.length !== 1)
    return undefined;
  const [partition] = topic.partitions;
  return partition?.partitionIndex === METADATA_PARTITION ? partition : undefined;
}

/** The leader's address for the sender of a request, which goes into the response's `nodeEndpoints`. */
export function leaderEndpoint(
  leader: { readonly leaderId: NodeId | undefined; readonly leaderEndpoints: readonly NamedEndpoint[] },
  context: QuorumContext,
): { nodeId: NodeId; host: string; port: number } | undefined {
  const { leaderId, leaderEndpoints } = leader;
  const { listenerName } = context;
  const endpoint =
    listenerName === undefined
      ? leaderEndpoints[0]
      : leaderEndpoints.find(each => each.name === listenerName);
  if (leaderId === undefined || endpoint === undefined) return undefined;
  return { nodeId: leaderId, host: endpoint.host, port: endpoint.port };
}

/** The leader's address in a response, as an endpoint of the quorum's listener. */
export function endpointsFromResponse(
  leaderId: number,
  nodeEndpoints: readonly { readonly nodeId: number; readonly host: string; readonly port: number }[],
  listenerName: string,
): readonly NamedEndpoint[] {
  return nodeEndpoints
    .filter(each => each.nodeId === leaderId && each.host !== '' && each.port > 0)
    .slice(0, 1)
    .map(({ host, port }) => ({ name: listenerName, host, port }));
}
