import { ApiVersions, type ApiVersionsResponse } from '../../messages/18_api_versions.ts';
import { AlterReplicaLogDirs } from '../../messages/34_alter_replica_log_dirs.ts';
import { DescribeLogDirs } from '../../messages/35_describe_log_dirs.ts';
import { ElectLeaders } from '../../messages/43_elect_leaders.ts';
import { DescribeQuorum } from '../../messages/55_describe_quorum.ts';
import { DescribeCluster, type DescribeClusterResponse } from '../../messages/60_describe_cluster.ts';
import { UnregisterBroker } from '../../messages/64_unregister_broker.ts';
import { AddRaftVoter } from '../../messages/80_add_raft_voter.ts';
import { RemoveRaftVoter } from '../../messages/81_remove_raft_voter.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asNodeId, asPartitionIndex, type NodeId } from '../../model/ids.ts';
import type { MessageOf } from '../../protocol/schema.ts';
import type { ClusterClient } from '../cluster_client.ts';
import { groupByTopic, partitionKey, type TopicPartition } from '../topic_partition.ts';
import { answeredFailure, type Outcome } from './answers.ts';

/** The first version that can include fenced brokers. */
const FIRST_WITH_FENCED = 2;
const METADATA_TOPIC = '__cluster_metadata';

export async function describeCluster(client: ClusterClient): Promise<DescribeClusterResponse | Failure> {
  return await client.request(
    'any',
    DescribeCluster,
    version => ({
      includeClusterAuthorizedOperations: false,
      includeFencedBrokers: version >= FIRST_WITH_FENCED,
      includeVersions: true,
    }),
    {
      errorOf: ({ errorCode, errorMessage }) =>
        answeredFailure(errorCode, errorMessage, 'Cannot describe the cluster'),
    },
  );
}

/** The reasons of a broker's health. There are none from Kafka, from older releases, or without DESCRIBE on the cluster. */
export async function healthReasonsOf(
  client: ClusterClient,
  nodeId: NodeId,
): Promise<DescribeClusterResponse['healthReasons'] | Failure> {
  const request = {
    includeClusterAuthorizedOperations: false,
    includeFencedBrokers: false,
    includeHealth: true,
  };
  const response = await client.request({ node: nodeId }, DescribeCluster, request);
  return failed(response) ? response : response.healthReasons;
}

export async function apiVersionsOf(
  client: ClusterClient,
  nodeId: NodeId,
): Promise<ApiVersionsResponse | Failure> {
  return await client.request(
    { node: nodeId },
    ApiVersions,
    { clientSoftwareName: 'odradek', clientSoftwareVersion: '0' },
    {
      maxVersion: 4,
      errorOf: ({ errorCode }) =>
        answeredFailure(errorCode, undefined, `Cannot ask ${nodeId} for its versions`),
    },
  );
}

type QuorumPartition = MessageOf<typeof DescribeQuorum.response>['topics'][number]['partitions'][number];

interface QuorumDescription extends QuorumPartition {
  /** The listeners of the voters; empty in responses of older brokers. */
  readonly nodes: MessageOf<typeof DescribeQuorum.response>['nodes'];
}

/** Describes the quorum of the controllers: its leader, and how far each replica is. */
export async function describeQuorum(client: ClusterClient): Promise<QuorumDescription | Failure> {
  const what = 'Cannot describe the quorum';
  const response = await client.request(
    'any',
    DescribeQuorum,
    { topics: [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }] },
    {
      errorOf: ({ errorCode, errorMessage, topics }) => {
        const partition = topics[0]?.partitions[0];
        return (
          answeredFailure(errorCode, errorMessage, what) ??
          answeredFailure(partition?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR, partition?.errorMessage, what)
        );
      },
    },
  );
  if (failed(response)) return response;
  return { ...response.topics[0]!.partitions[0]!, nodes: response.nodes };
}

export type LogDirs = MessageOf<typeof DescribeLogDirs.response>['results'];

/** Describes the log directories of a broker. @param partitions includes only these partitions; without it, all */
export async function describeLogDirs(
  client: ClusterClient,
  nodeId: NodeId,
  partitions?: readonly TopicPartition[],
  timeoutMs = client.timeouts.apiTimeoutMs,
): Promise<LogDirs | Failure> {
  const topics =
    partitions === undefined
      ? null
      : Array.from(groupByTopic(partitions), ([topic, group]) => ({
          topic,
          partitions: group.map(({ partition }) => partition),
        }));
  const response = await client.request(
    { node: nodeId },
    DescribeLogDirs,
    { topics },
    {
      timeoutMs,
      errorOf: ({ errorCode }) =>
        answeredFailure(errorCode, undefined, `Cannot describe the log directories of broker ${nodeId}`),
    },
  );
  return failed(response) ? response : response.results;
}

/** Starts to move replicas of a broker to another of its log directories. DescribeLogDirs shows the progress. */
export async function moveReplicasToLogDir(
  client: ClusterClient,
  nodeId: NodeId,
  { partitions, path }: { readonly partitions: readonly TopicPartition[]; readonly path: string },
): Promise<Outcome[] | Failure> {
  const topics = Array.from(groupByTopic(partitions), ([name, group]) => ({
    name,
    partitions: group.map(({ partition }) => partition),
  }));
  const response = await client.request({ node: nodeId }, AlterReplicaLogDirs, { dirs: [{ path, topics }] });
  if (failed(response)) return response;
  return response.results.flatMap(({ partitions: answers, topicName }) =>
    answers.map(({ errorCode, partitionIndex }) => {
      const name = partitionKey({ topic: topicName, partition: asPartitionIndex(partitionIndex) });
      // The protocol has no field for the broker's reason.
      const causes =
        errorCode === Errors.KAFKA_STORAGE_ERROR
          ? 'a directory is offline or has no room, or the log reports lost records. Run odradek cluster health'
          : undefined;
      return { name, failure: answeredFailure(errorCode, causes, `Cannot move ${name} to ${path}`) };
    }),
  );
}

/** Removes the registration of a broker that will not come back. */
export async function unregisterBroker(client: ClusterClient, nodeId: NodeId): Promise<Failure | undefined> {
  const response = await client.request(
    'any',
    UnregisterBroker,
    { brokerId: nodeId },
    {
      errorOf: ({ errorCode, errorMessage }) =>
        answeredFailure(errorCode, errorMessage, `Cannot unregister broker ${nodeId}`),
    },
  );
  return failed(response) ? response : undefined;
}

/** Removes a controller from the voters of the quorum. */
export async function removeVoter(
  client: ClusterClient,
  { directoryId, nodeId }: { readonly nodeId: NodeId; readonly directoryId: string },
): Promise<Failure | undefined> {
  const response = await client.request(
    'any',
    RemoveRaftVoter,
    { clusterId: null, voterId: nodeId, voterDirectoryId: directoryId },
    {
      errorOf: ({ errorCode, errorMessage }) =>
        answeredFailure(errorCode, errorMessage, `Cannot remove controller ${nodeId} from the quorum`),
    },
  );
  return failed(response) ? response : undefined;
}

/** Makes a controller a voter, at the listeners that it has registered. */
export async function addVoter(
  client: ClusterClient,
  { directoryId, nodeId }: { readonly nodeId: NodeId; readonly directoryId: string },
): Promise<Failure | undefined> {
  const timeoutMs = client.timeouts.requestTimeoutMs;
  const response = await client.request(
    'any',
    AddRaftVoter,
    { clusterId: null, timeoutMs, voterId: nodeId, voterDirectoryId: directoryId, listeners: [] },
    {
      errorOf: ({ errorCode, errorMessage }) =>
        answeredFailure(errorCode, errorMessage, `Cannot add controller ${nodeId} to the quorum`),
    },
  );
  return failed(response) ? response : undefined;
}

/**
 * Elects the preferred replicas as leaders. An unclean election elects any replica that is alive for partitions without
 * an in-sync replica, and loses the records that it lacks.
 * @param partitions without it, all partitions
 * @returns an outcome for each partition; ELECTION_NOT_NEEDED counts as a success
 */
export async function electLeaders(
  client: ClusterClient,
  partitions: readonly TopicPartition[] | undefined,
  { isUnclean }: { readonly isUnclean: boolean },
): Promise<Outcome[] | Failure> {
  const topicPartitions =
    partitions === undefined
      ? null
      : Array.from(groupByTopic(partitions), ([topic, group]) => ({
          topic,
          partitions: group.map(({ partition }) => partition),
        }));
  const what = 'Cannot elect leaders';
  const response = await client.request(
    'controller',
    ElectLeaders,
    { electionType: isUnclean ? 1 : 0, topicPartitions, timeoutMs: client.timeouts.requestTimeoutMs },
    { minVersion: 1, errorOf: ({ errorCode }) => answeredFailure(errorCode, undefined, what) },
  );
  if (failed(response)) return response;
  return response.replicaElectionResults.flatMap(({ partitionResult, topic }) =>
    partitionResult.map(({ errorCode, errorMessage, partitionId }) => {
      const name = partitionKey({ topic, partition: asPartitionIndex(partitionId) });
      const isNeedless = errorCode === Errors.ELECTION_NOT_NEEDED;
      return {
        name,
        failure: isNeedless
          ? undefined
          : answeredFailure(errorCode, errorMessage, `Cannot elect a leader of ${name}`),
      };
    }),
  );
}

/** Finds a broker, fenced or not. @returns a failure that lists the existing brokers when there is none with this id */
export async function findBroker(
  client: ClusterClient,
  nodeId: number,
): Promise<DescribeClusterResponse['brokers'][number] | Failure> {
  const cluster = await describeCluster(client);
  if (failed(cluster)) return cluster;
  const found = cluster.brokers.find(({ brokerId }) => brokerId === asNodeId(nodeId));
  if (found !== undefined) return found;
  const ids = cluster.brokers.map(({ brokerId }) => brokerId).sort((left, right) => left - right);
  return new Failure(
    Errors.BROKER_NOT_AVAILABLE,
    `There is no broker ${nodeId}: the brokers are ${ids.join(', ')}`,
  );
}
