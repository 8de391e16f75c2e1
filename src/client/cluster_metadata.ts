import type { MetadataResponse } from '../messages/03_metadata.ts';
import { type ErrorCode, Errors } from '../model/error_codes.ts';
import {
  asLeaderEpoch,
  asNodeId,
  asPartitionIndex,
  asUuid,
  type LeaderEpoch,
  NO_NODE,
  type NodeId,
  type PartitionIndex,
  type Uuid,
} from '../model/ids.ts';
import type { Endpoint } from '../peers/peer_sender.ts';
import type { TopicPartition } from './topic_partition.ts';

interface BrokerNode extends Endpoint {
  readonly nodeId: NodeId;
  readonly rack: string | null;
}

export interface PartitionMetadata {
  readonly partition: PartitionIndex;
  /** {@link NO_NODE} while the partition has no leader. */
  readonly leader: NodeId;
  /** -1 in responses of older brokers. */
  readonly leaderEpoch: LeaderEpoch;
  readonly replicas: readonly NodeId[];
  readonly isr: readonly NodeId[];
  readonly offlineReplicas: readonly NodeId[];
}

export interface TopicMetadata {
  readonly name: string;
  /** All zeros in the responses of older brokers. */
  readonly topicId: Uuid;
  readonly isInternal: boolean;
  readonly errorCode: ErrorCode;
  /** By index. */
  readonly partitions: readonly PartitionMetadata[];
}

/** The leader of a partition, as named by a broker that got a request for it and does not lead it. */
interface LeaderHint extends TopicPartition {
  readonly leader: NodeId;
  readonly leaderEpoch: LeaderEpoch;
}

/**
 * The cluster's metadata as the client knows it. A leader is never replaced by one of an older epoch, which a broker
 * with old metadata may report, unless the topic was deleted and created again.
 */
export class ClusterMetadata {
  #brokers: ReadonlyMap<NodeId, BrokerNode> = new Map();
  readonly #topics = new Map<string, TopicMetadata>();
  #clusterId: string | null = null;
  #controllerId = NO_NODE;

  get clusterId(): string | null {
    return this.#clusterId;
  }

  /** The broker that forwards requests to the controller; {@link NO_NODE} while there is none. */
  get controllerId(): NodeId {
    return this.#controllerId;
  }

  get brokers(): ReadonlyMap<NodeId, BrokerNode> {
    return this.#brokers;
  }

  get topics(): ReadonlyMap<string, TopicMetadata> {
    return this.#topics;
  }

  topic(name: string): TopicMetadata | undefined {
    return this.#topics.get(name);
  }

  partition({ topic, partition }: TopicPartition): PartitionMetadata | undefined {
    return this.#topics.get(topic)?.partitions[partition];
  }

  topicName(topicId: string): string | undefined {
    for (const topic of this.#topics.values()) if (topic.topicId === topicId) return topic.name;
    return undefined;
  }

  apply(response: MetadataResponse): void {
    this.#clusterId = response.clusterId;
    this.#controllerId = asNodeId(response.controllerId);
    // A broker that has just started may not know any broker yet.
    if (response.brokers.length > 0) {
      this.#brokers = new Map(
        response.brokers.map(({ nodeId, ...place }) => [
          asNodeId(nodeId),
          { nodeId: asNodeId(nodeId), ...place },
        ]),
      );
    }
    for (const topic of response.topics) if (topic.name !== null) this.#applyTopic(topic.name, topic);
  }

  #applyTopic(name: string, topic: MetadataResponse['topics'][number]): void {
    const known = this.#topics.get(name);
    const isSame = known !== undefined && known.topicId === topic.topicId;
    const partitions: PartitionMetadata[] = [];
    for (const told of topic.partitions) {
      const before = isSame ? known.partitions[told.partitionIndex] : undefined;
      const isOlder = before !== undefined && told.leaderEpoch >= 0 && told.leaderEpoch < before.leaderEpoch;
      partitions[told.partitionIndex] = isOlder
        ? before
        : {
            partition: asPartitionIndex(told.partitionIndex),
            leader: asNodeId(told.leaderId),
            leaderEpoch: asLeaderEpoch(told.leaderEpoch),
            replicas: told.replicaNodes.map(asNodeId),
            isr: told.isrNodes.map(asNodeId),
            offlineReplicas: told.offlineReplicas.map(asNodeId),
          };
    }
    this.#topics.set(name, {
      name,
      topicId: asUuid(topic.topicId),
      isInternal: topic.isInternal,
      errorCode: topic.errorCode as ErrorCode,
      // With an error the response has no partitions: the known ones stay.
      partitions: topic.errorCode === Errors.NONE || known === undefined ? partitions : known.partitions,
    });
  }

  /** Updates the leader of a partition if it is newer than the known one. @returns whether it is */
  learnLeader({ topic, partition, leader, leaderEpoch }: LeaderHint): boolean {
    const known = this.#topics.get(topic);
    const before = known?.partitions[partition];
    if (known === undefined || before === undefined || leaderEpoch <= before.leaderEpoch) return false;
    if (!this.#brokers.has(leader)) return false;
    const partitions = [...known.partitions];
    partitions[partition] = { ...before, leader, leaderEpoch };
    this.#topics.set(topic, { ...known, partitions });
    return true;
  }

  /** Adds brokers that a response names. */
  learnBrokers(nodes: readonly { nodeId: number; host: string; port: number; rack: string | null }[]): void {
    if (nodes.length === 0) return;
    const brokers = new Map(this.#brokers);
    for (const node of nodes) brokers.set(asNodeId(node.nodeId), { ...node, nodeId: asNodeId(node.nodeId) });
    this.#brokers = brokers;
  }

  /** Makes the client ask the bootstrap servers again. */
  forgetBrokers(): void {
    this.#brokers = new Map();
  }

  forgetTopic(name: string): void {
    this.#topics.delete(name);
  }
}
