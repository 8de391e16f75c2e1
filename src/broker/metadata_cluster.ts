import { hasCapability, hearsObjections } from '../metadata/capabilities.ts';
import { isActive } from '../metadata/image/broker_registration.ts';
import type { ClusterImage } from '../metadata/image/cluster_image.ts';
import { type Impairment, isKeptOut, severityOf } from '../metadata/impairments.ts';
import type { BrokerEpoch, NodeId } from '../model/ids.ts';
import { type Endpoint, endpointOfNode } from '../peers/peer_sender.ts';
import type { PartitionState } from '../replica/partition_state.ts';
import type { ReplicaCluster } from '../replica/replica_cluster.ts';

interface MetadataClusterOptions {
  readonly cluster: () => ClusterImage;
  readonly impairments: () => readonly Impairment[];
  /** `inter.broker.listener.name`. */
  readonly listenerName: () => string;
}

/** The other brokers according to the metadata. */
export class MetadataCluster implements ReplicaCluster {
  readonly #options: MetadataClusterOptions;

  constructor(options: MetadataClusterOptions) {
    this.#options = options;
  }

  get brokerCount(): number {
    return this.#options.cluster().brokers.size;
  }

  #broker(id: NodeId) {
    return this.#options.cluster().brokers.get(id);
  }

  brokerEpoch(id: NodeId): BrokerEpoch | undefined {
    return this.#broker(id)?.epoch;
  }

  isActive(id: NodeId): boolean {
    return isActive(this.#broker(id));
  }

  isKeptOut(id: NodeId, partition: PartitionState, minIsr: number): boolean {
    return isKeptOut(this.#options.impairments(), partition, id, minIsr);
  }

  fullReplicas(partition: PartitionState): readonly NodeId[] {
    const full = this.#options.impairments().filter(({ reason }) => reason === 'disk-full');
    return full.length === 0 ? [] : partition.replicas.filter(id => severityOf(full, partition, id) > 0);
  }

  isAlive(id: NodeId): boolean {
    return this.#broker(id)?.fenced === false;
  }

  supportsTier(id: NodeId): boolean {
    const broker = this.#broker(id);
    return broker !== undefined && hasCapability(broker, 'tiered.storage');
  }

  hearsObjections(): boolean {
    return hearsObjections(this.#options.cluster());
  }

  endpoint(id: NodeId): Endpoint | undefined {
    const name = this.#options.listenerName();
    const listener = this.#broker(id)?.listeners.find(each => each.name === name);
    return listener && endpointOfNode(id, listener);
  }

  rack(id: NodeId): string | null {
    return this.#broker(id)?.rack ?? null;
  }
}
