import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { asNodeId, type PartitionIndex } from '../../model/ids.ts';
import type { Services } from '../broker_services.ts';
import { type BrokerNode, brokerNode } from '../cluster_view.ts';

/** A partition's leader, for a client that asked another broker. */
export interface CurrentLeader {
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

/** Whether the error means that another broker leads the partition, or that the client's leader epoch is old. */
export function isLeadershipError(errorCode: ErrorCode): boolean {
  return errorCode === Errors.NOT_LEADER_OR_FOLLOWER || errorCode === Errors.FENCED_LEADER_EPOCH;
}

/**
 * Collects the leaders that a response names, with their addresses, for a client that asked the wrong broker. The
 * client can then go on without a Metadata request (KIP-951).
 */
export class CurrentLeaders {
  readonly #services: Services<'metadata' | 'replicas'>;
  readonly #listenerName: string;
  readonly #canNameLeaders: boolean;
  /** Undefined for most responses, which name no leader. */
  #nodes: Map<number, BrokerNode> | undefined;

  /** @param canNameLeaders whether the response's version can name leaders; if not, none are collected */
  constructor(
    services: Services<'metadata' | 'replicas'>,
    listenerName: string,
    { canNameLeaders }: { readonly canNameLeaders: boolean },
  ) {
    this.#services = services;
    this.#listenerName = listenerName;
    this.#canNameLeaders = canNameLeaders;
  }

  /**
   * The partition's leader according to the metadata. Undefined if the partition does not exist, and if this broker is
   * isolated: it would name itself, and clients would not look elsewhere.
   */
  of(topic: string, index: PartitionIndex): CurrentLeader | undefined {
    if (!this.#canNameLeaders || this.#services.replicas.isIsolated(topic, index)) return undefined;
    const { image } = this.#services.metadata;
    const partition = image.topics.byName(topic)?.partitions[index];
    if (partition === undefined) return undefined;
    const node = brokerNode(image, asNodeId(partition.leader), this.#listenerName);
    if (node !== undefined) {
      this.#nodes ??= new Map();
      this.#nodes.set(node.id, node);
    }
    return { leaderId: partition.leader, leaderEpoch: partition.leaderEpoch };
  }

  /** The addresses of the collected leaders. */
  get nodeEndpoints(): { nodeId: number; host: string; port: number; rack: string | null }[] {
    if (this.#nodes === undefined) return [];
    return Array.from(this.#nodes.values(), ({ id, ...node }) => ({ nodeId: id, ...node }));
  }
}
