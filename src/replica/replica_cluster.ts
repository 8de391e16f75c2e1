import type { BrokerEpoch, NodeId } from '../model/ids.ts';
import type { Endpoint } from '../peers/peer_sender.ts';
import type { PartitionState } from './partition_state.ts';

/** The metadata of brokers, as far as replication needs it. */
export interface ReplicaCluster {
  /** The number of registered brokers. */
  readonly brokerCount: number;
  /** The epoch of the broker's registration; undefined when it has none. */
  brokerEpoch(id: NodeId): BrokerEpoch | undefined;
  /** Whether the broker may be in sync: it is neither fenced nor shutting down. */
  isActive(id: NodeId): boolean;
  /** Whether the broker's replica is demoted, and the partition has enough in-sync replicas without it. */
  isKeptOut(id: NodeId, partition: PartitionState, minIsr: number): boolean;
  /** The replicas whose disks are full. */
  fullReplicas(partition: PartitionState): readonly NodeId[];
  /** Whether the broker is not fenced. */
  isAlive(id: NodeId): boolean;
  /** Whether the broker's registration shows a release with tiered storage. */
  supportsTier(id: NodeId): boolean;
  /** Whether all nodes take part in settling an objection to a leader's log. */
  hearsObjections(): boolean;
  /** The address for other brokers; undefined when it is unknown. */
  endpoint(id: NodeId): Endpoint | undefined;
  /** The broker's rack; null when it has none. */
  rack(id: NodeId): string | null;
}
