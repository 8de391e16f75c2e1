import { failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import type { World } from './world.ts';
import type { WorldNode } from './world_node.ts';

/* The parts of a world that work, by the state of its machines and links, whatever the nodes believe. */

/** A fuller disk may refuse records. */
const MAX_USAGE = 0.7;

/** Whether the disk works and has room, apart from a failed second directory. */
export function hasSoundDisk({ disk }: WorldNode): boolean {
  const hasRoom =
    !disk.isStarved && disk.maxInodes === Infinity && disk.usedBytes < MAX_USAGE * disk.capacityBytes;
  return hasRoom && disk.faults === undefined;
}

/** Whether the node serves, and neither its disk nor its connections have a fault. */
export function isHealthy({ time }: World, node: WorldNode): boolean {
  if (!node.isServing || node.isStopping) return false;
  return hasSoundDisk(node) && node.process!.sockets.disturbedUntilMs < time.nowMs;
}

/** Whether the node has an undamaged replica of the partition, in a directory that works. */
export function hasSoundReplica({ disk, services }: WorldNode, topic: string, index: number): boolean {
  const replica = services?.replicas.partition(topic, asPartitionIndex(index));
  if (failed(replica) || replica?.log === undefined || replica.isOffline) return false;
  return disk.failedPath === undefined || !replica.log.directory.startsWith(disk.failedPath);
}

/** Whether each of these nodes can connect to each other one, over links without a fault. */
export function reachEachOther({ network }: World, nodes: readonly WorldNode[]): boolean {
  return nodes.every(({ host, name, process }) =>
    nodes.every(
      to =>
        network.isSound(name, to.name) &&
        (host.hasNameServer || to.name === name || process?.sockets.knownNames.has(to.name) === true),
    ),
  );
}

/** Tells how long the machines and links of a world have been as they are. */
export class Steadiness {
  readonly #world: World;
  #state: readonly unknown[] = [];
  #sinceMs = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** To be called several times a second. */
  measureMs(): number {
    const world = this.#world;
    const state = world.nodes.flatMap(node => [
      node.services,
      isHealthy(world, node),
      node.isServing,
      node.process?.sockets.disturbedUntilMs,
      node.disk.faults,
      node.disk.failedPath,
      node.host.hasNameServer,
      node.wallSkewMs,
      ...world.nodes.flatMap(({ name }) => {
        const { closedPort, isBlocked, maxPacketBytes, quality } = world.network.link(node.name, name);
        return [closedPort, isBlocked, maxPacketBytes, quality];
      }),
    ]);
    if (state.some((each, at) => each !== this.#state[at])) this.#sinceMs = world.time.nowMs;
    this.#state = state;
    return world.time.nowMs - this.#sinceMs;
  }
}
