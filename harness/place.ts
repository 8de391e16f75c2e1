/* Where a node is in its cluster, and the settings that follow from that. Settings are lines of `key=value`. */
import { freePorts } from './free_ports.ts';

export const HOST = '127.0.0.1';

export interface Place {
  readonly id: number;
  readonly host: string;
  /** The port for clients. */
  readonly port: number;
  readonly controllerPort: number;
  /** The node's only role. Without it, the node is broker and controller. */
  readonly role?: 'broker' | 'controller';
}

/**
 * Places on loopback with free ports, and ids from 1.
 * @param more names of further ports that each place gets
 */
export async function freePlaces<Name extends string = never>(
  count: number,
  ...more: Name[]
): Promise<(Place & Readonly<Record<Name, number>>)[]> {
  const names = ['port', 'controllerPort', ...more];
  const ports = await freePorts(count * names.length);
  return Array.from({ length: count }, (_, index) => ({
    id: index + 1,
    host: HOST,
    ...(Object.fromEntries(names.map(name => [name, ports.pop()])) as Record<
      Name | 'port' | 'controllerPort',
      number
    >),
  }));
}

/** The settings of a node without security. All controllers among the places are voters. */
export function placeSettings(
  { id, host, port, controllerPort, role }: Place,
  places: readonly Place[],
): string[] {
  const voters = places
    .filter(each => each.role !== 'broker')
    .map(each => `${each.id}@${each.host}:${each.controllerPort}`);
  const forClients = role === 'controller' ? [] : [`PLAINTEXT://${host}:${port}`];
  const forQuorum = role === 'broker' ? [] : [`CONTROLLER://${host}:${controllerPort}`];
  return [
    `process.roles=${role ?? 'broker,controller'}`,
    `node.id=${id}`,
    `controller.quorum.voters=${voters}`,
    `listeners=${[...forClients, ...forQuorum]}`,
    ...forClients.map(listener => `advertised.listeners=${listener}`),
    'controller.listener.names=CONTROLLER',
    'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
  ];
}

/** Three replicas of topics, offsets and transactions, of which two must be in sync; fewer in a smaller cluster. */
export function replicationSettings(nodeCount: number): string[] {
  const [replicas, inSync] = [Math.min(3, nodeCount), Math.min(2, nodeCount)];
  return [
    `default.replication.factor=${replicas}`,
    `min.insync.replicas=${inSync}`,
    `offsets.topic.replication.factor=${replicas}`,
    `transaction.state.log.replication.factor=${replicas}`,
    `transaction.state.log.min.isr=${inSync}`,
  ];
}
