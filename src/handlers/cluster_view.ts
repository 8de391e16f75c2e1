import {
  type BrokerRegistration,
  hasOnlineDirectory,
  type ListenerEndpoint,
} from '../metadata/image/broker_registration.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import type { PartitionRegistration } from '../metadata/image/partition_registration.ts';
import type { NodeId } from '../model/ids.ts';
import type { Services } from './broker_services.ts';

/* The cluster as a client sees it. Addresses are those of the listener that the client is connected to. */

/** A broker's address for clients of one listener. */
export interface BrokerNode {
  readonly id: NodeId;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

function endpointOf(broker: BrokerRegistration, listenerName: string): ListenerEndpoint | undefined {
  return broker.listeners.find(listener => listener.name === listenerName);
}

/** A broker's address; undefined if the broker does not exist or does not have the listener. */
export function brokerNode(image: MetadataImage, id: NodeId, listenerName: string): BrokerNode | undefined {
  const broker = image.cluster.brokers.get(id);
  const endpoint = broker === undefined ? undefined : endpointOf(broker, listenerName);
  if (broker === undefined || endpoint === undefined) return undefined;
  return { id, host: endpoint.host, port: endpoint.port, rack: broker.rack };
}

/** The brokers that are not fenced and have the listener. */
export function aliveBrokerNodes(image: MetadataImage, listenerName: string): BrokerNode[] {
  const nodes: BrokerNode[] = [];
  for (const broker of image.cluster.brokers.values()) {
    const node = broker.fenced ? undefined : brokerNode(image, broker.id, listenerName);
    if (node !== undefined) nodes.push(node);
  }
  return nodes;
}

/** Whether clients of the listener can use the broker's replicas. */
export function isAlive(image: MetadataImage, id: NodeId, listenerName: string): boolean {
  const broker = image.cluster.brokers.get(id);
  return broker !== undefined && !broker.fenced && endpointOf(broker, listenerName) !== undefined;
}

/** The replicas whose broker is missing or fenced, or whose log directory is offline. */
export function offlineReplicas(
  image: MetadataImage,
  partition: PartitionRegistration,
  listenerName: string,
): NodeId[] {
  return partition.replicas.filter((id, at) => {
    const broker = image.cluster.brokers.get(id);
    if (broker === undefined || broker.fenced || endpointOf(broker, listenerName) === undefined) return true;
    return !hasOnlineDirectory(broker, partition.directories[at]!);
  });
}

/**
 * The broker that clients see as the controller: the active controller if it is a broker that they can reach, else the
 * alive broker with the lowest id, which forwards their requests. Without a quorum, the metadata may show dead brokers as
 * alive, so this broker names itself. -1 if no broker is alive.
 */
export function controllerForClients(
  { metadata: { image, leader }, nodeId, quorum }: Services<'metadata' | 'nodeId' | 'quorum'>,
  listenerName: string,
): number {
  const preferred = quorum.hasLiveLeader ? leader.leaderId : nodeId;
  if (preferred !== undefined && isAlive(image, preferred, listenerName)) return preferred;
  const ids = aliveBrokerNodes(image, listenerName).map(node => node.id);
  return ids.length === 0 ? -1 : Math.min(...ids);
}
