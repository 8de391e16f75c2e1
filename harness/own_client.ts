/* The few requests that benchmarks and suites send themselves, over the real network. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientPorts } from '../src/client/client_options.ts';
import { NodeClock } from '../src/io/node_clock.ts';
import { NodeNetwork } from '../src/io/node_network.ts';
import { NodeRandom } from '../src/io/node_random.ts';
import { Metadata } from '../src/messages/03_metadata.ts';
import { FindCoordinator } from '../src/messages/10_find_coordinator.ts';
import { CreateTopics } from '../src/messages/19_create_topics.ts';
import { DeleteTopics } from '../src/messages/20_delete_topics.ts';
import { ElectLeaders } from '../src/messages/43_elect_leaders.ts';
import { IncrementalAlterConfigs } from '../src/messages/44_incremental_alter_configs.ts';
import { DescribeQuorum } from '../src/messages/55_describe_quorum.ts';
import { Errors } from '../src/model/error_codes.ts';
import { failed } from '../src/model/failure.ts';
import type { Logger } from '../src/model/ports.ts';
import { type ClientSecurity, NO_SECURITY, type TlsSettings } from '../src/model/security.ts';
import { PeerClient } from '../src/peers/peer_client.ts';
import type { Endpoint } from '../src/peers/peer_sender.ts';
import { ConnectionSecurity } from '../src/security/login/connection_security.ts';
import type { ConfigResource } from '../src/settings/config_resource.ts';

const QUIET: Logger = { debug() {}, info() {}, warn() {}, error() {}, with: () => QUIET };
const TIMEOUT_MS = 30_000;
const PROBE_TIMEOUT_MS = 1_000;
/** Later versions of DeleteTopics have another field for names. */
const LAST_DELETE_BY_NAME = 5;
const SET = 0;
const NO_ID = 'AAAAAAAAAAAAAAAAAAAAAA';

let current: ClientSecurity = NO_SECURITY;
const security = new ConnectionSecurity({ security: () => current, random: new NodeRandom() });

/** Lets all clients of this process connect with TLS. */
export function secureClients(tls: TlsSettings): void {
  current = { tls };
}

/** The ports of clients that run in this process. */
export function clientPorts(): ClientPorts {
  return { clock: new NodeClock(), random: new NodeRandom(), network: new NodeNetwork(QUIET), logger: QUIET };
}

export function createClient(): PeerClient {
  const network = new NodeNetwork(QUIET);
  return new PeerClient({ network, clock: new NodeClock(), clientId: 'bench', security });
}

const metadataRequest = (names: readonly string[]) => ({
  topics: names.map(name => ({ name, topicId: NO_ID })),
  allowAutoTopicCreation: false,
  includeClusterAuthorizedOperations: false,
  includeTopicAuthorizedOperations: false,
});

/** The brokers that a node names. */
export async function metadataOf(endpoint: Endpoint): Promise<readonly Endpoint[]> {
  const client = createClient();
  try {
    const response = await client.send(endpoint, Metadata, metadataRequest([]), {
      timeoutMs: PROBE_TIMEOUT_MS,
    });
    if (failed(response)) throw new Error(response.message);
    return response.brokers;
  } finally {
    client.close();
  }
}

interface TopicOptions {
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly configs?: Readonly<Record<string, string>>;
}

/** Makes a topic, and waits until every partition has a leader that all nodes know. */
export async function createTopic(
  bootstrap: readonly Endpoint[],
  name: string,
  { partitions, replicationFactor, configs = {} }: TopicOptions,
): Promise<void> {
  const client = createClient();
  try {
    const topic = {
      name,
      numPartitions: partitions,
      replicationFactor,
      assignments: [],
      configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
    };
    const request = { topics: [topic], timeoutMs: TIMEOUT_MS, validateOnly: false };
    const response = await client.send(bootstrap[0]!, CreateTopics, request, { timeoutMs: TIMEOUT_MS });
    if (failed(response)) throw new Error(response.message);
    const [result] = response.topics;
    if (result?.errorCode !== Errors.NONE) throw new Error(`Cannot create ${name}: ${result?.errorMessage}`);
    for (const endpoint of bootstrap) {
      while (!(await isKnown(client, endpoint, { name, partitions }))) {
        await sleep(20);
      }
    }
  } finally {
    client.close();
  }
}

/** To be awaited before the first records of a new topic: Kafka names leaders a moment before they answer. */
export const untilLeadersAnswer = (): Promise<void> => sleep(1_000);

async function isKnown(
  client: PeerClient,
  endpoint: Endpoint,
  { name, partitions }: { readonly name: string; readonly partitions: number },
): Promise<boolean> {
  const request = metadataRequest([name]);
  const response = await client.send(endpoint, Metadata, request, { timeoutMs: TIMEOUT_MS });
  if (failed(response)) throw new Error(response.message);
  const found = response.topics[0]?.partitions ?? [];
  return found.length === partitions && found.every(each => each.leaderId >= 0);
}

export async function deleteTopic(endpoint: Endpoint, name: string): Promise<void> {
  const client = createClient();
  try {
    const request = { topics: [], topicNames: [name], timeoutMs: TIMEOUT_MS };
    const options = { timeoutMs: TIMEOUT_MS, maxVersion: LAST_DELETE_BY_NAME };
    const response = await client.send(endpoint, DeleteTopics, request, options);
    if (failed(response)) throw new Error(response.message);
  } finally {
    client.close();
  }
}

/** Sets configs of a topic or a group. */
export async function alterConfig(
  endpoint: Endpoint,
  { name, type }: ConfigResource,
  configs: Readonly<Record<string, string>>,
): Promise<void> {
  const client = createClient();
  try {
    const changes = Object.entries(configs).map(([key, value]) => ({
      name: key,
      configOperation: SET,
      value,
    }));
    const resource = { resourceType: type, resourceName: name, configs: changes };
    const request = { resources: [resource], validateOnly: false };
    const response = await client.send(endpoint, IncrementalAlterConfigs, request, { timeoutMs: TIMEOUT_MS });
    if (failed(response)) throw new Error(response.message);
    const [result] = response.responses;
    if (result?.errorCode !== Errors.NONE)
      throw new Error(`Cannot configure ${name}: ${result?.errorMessage}`);
  } finally {
    client.close();
  }
}

/** The id of the active controller. */
export async function activeController(client: PeerClient, bootstrap: Endpoint): Promise<number> {
  const request = { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] };
  const response = await client.send(bootstrap, DescribeQuorum, request, { timeoutMs: TIMEOUT_MS });
  if (failed(response)) throw new Error(response.message);
  return response.topics[0]?.partitions[0]?.leaderId ?? -1;
}

/** The id of a group's coordinator; -1 while it has none. */
export async function coordinatorOf(client: PeerClient, bootstrap: Endpoint, group: string): Promise<number> {
  const request = { key: '', keyType: 0, coordinatorKeys: [group] };
  const response = await client.send(bootstrap, FindCoordinator, request, { timeoutMs: TIMEOUT_MS });
  if (failed(response)) throw new Error(response.message);
  return response.coordinators[0]?.nodeId ?? -1;
}

/** Asks for the preferred leaders. @returns whether all partitions had them already, and all their replicas in sync */
export async function electPreferred(client: PeerClient, bootstrap: Endpoint): Promise<boolean> {
  const options = { timeoutMs: TIMEOUT_MS };
  const response = await client.send(bootstrap, Metadata, { ...metadataRequest([]), topics: null }, options);
  if (failed(response)) return false;
  const partitions = response.topics.flatMap(topic => topic.partitions);
  if (partitions.some(each => each.isrNodes.length < each.replicaNodes.length)) return false;
  if (partitions.every(each => each.leaderId === each.replicaNodes[0])) return true;
  await client.send(bootstrap, ElectLeaders, { electionType: 0, topicPartitions: null, ...options }, options);
  return false;
}

interface PartitionLeader {
  readonly partition: number;
  readonly endpoint: Endpoint;
}

/** The id of a topic, and the leaders of those partitions that have one. */
export async function leadersOf(
  client: PeerClient,
  bootstrap: Endpoint,
  name: string,
): Promise<{ readonly topicId: string; readonly leaders: readonly PartitionLeader[] }> {
  const request = metadataRequest([name]);
  const response = await client.send(bootstrap, Metadata, request, { timeoutMs: TIMEOUT_MS });
  if (failed(response)) throw new Error(response.message);
  const [topic] = response.topics;
  if (topic === undefined || topic.errorCode !== Errors.NONE) throw new Error(`There is no topic ${name}`);
  const leaders = topic.partitions.flatMap(({ partitionIndex: partition, leaderId }) => {
    const endpoint = response.brokers.find(broker => broker.nodeId === leaderId);
    return endpoint === undefined ? [] : [{ partition, endpoint }];
  });
  return { topicId: topic.topicId, leaders };
}
