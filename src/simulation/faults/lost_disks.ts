import { electLeaders } from '../../client/admin/cluster.ts';
import type { TopicPartition } from '../../client/topic_partition.ts';
import { NO_NODE } from '../../model/ids.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import { wait } from '../../model/wait.ts';
import type { SimulatedDisk } from '../simulated_disk.ts';
import { ClientMachine } from '../workload/client_machine.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { lostLastCopies } from './last_copy.ts';

export interface LostDisksOptions {
  readonly world: World;
  /** Whether the operator finds a lost disk again. If not, the operator accepts the loss as the manual says. */
  readonly findsLostDisks: boolean;
  /** Called before a node's disk is replaced. */
  readonly diskLost: (node: WorldNode) => void;
}

const ELECTION_PAUSE_MS = 1_000;

/**
 * Disks that machines have lost, and the operator who acts if one had the last in-sync replica of a partition. Only
 * users' topics with `min.insync.replicas=1`, and those that have just been undeleted, may need that.
 */
export class LostDisks {
  readonly #options: LostDisksOptions;
  /** The disk that each node lost last. */
  readonly #disks = new Map<WorldNode, SimulatedDisk>();

  constructor(options: LostDisksOptions) {
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#disks.size === 0;
  }

  lose(node: WorldNode): void {
    this.#options.diskLost(node);
    this.#disks.set(node, node.disk);
    node.wipe();
  }

  hadLastCopy(node: WorldNode): boolean {
    return this.#disks.has(node) && lostLastCopies(this.#options.world, node).length > 0;
  }

  /** Helps a node that would wait for its lost disk forever. The caller starts the node. */
  resolve(node: WorldNode): void {
    const { world, diskLost, findsLostDisks } = this.#options;
    const disk = this.#disks.get(node);
    if (disk === undefined) return;
    const partitions = lostLastCopies(world, node);
    const promised = partitions.filter(({ minIsr, topic }) => minIsr > 1 || isInternalTopic(topic));
    if (partitions.length === 0 || promised.some(({ isUndeleted }) => !isUndeleted)) return;
    const isFound = (promised.length > 0 && world.coverage.exempts('longest copy')) || findsLostDisks;
    this.#disks.delete(node);
    world.trace.note('world', isFound ? 'mounts the lost disk' : 'accepts the lost disk', {
      node: node.id,
    });
    if (isFound) {
      diskLost(node);
      node.replaceDisk(disk);
      return;
    }
    for (const { topic, partition } of partitions) node.givenUp.add(`${topic}-${partition}`);
    node.kill();
    world.setProperties(node.id, ['empty.log.dirs=accept']);
    void this.#elect(node, partitions);
  }

  /** Requests unclean elections once all nodes are back, until the partitions have leaders. */
  async #elect(node: WorldNode, partitions: readonly TopicPartition[]): Promise<void> {
    const { world } = this.#options;
    const machine = new ClientMachine(world, `operator-${node.id}`);
    const client = machine.connect('operator');
    for (let left = partitions; left.length > 0; ) {
      await wait(machine.clock, ELECTION_PAUSE_MS);
      if (!world.nodes.every(({ isServing }) => isServing)) continue;
      const { topics } = node.services!.metadata.image;
      left = left.filter(
        ({ topic, partition }) => topics.byName(topic)?.partitions[partition]?.leader === NO_NODE,
      );
      if (left.length > 0) await electLeaders(client, left, { isUnclean: true });
    }
    client.close();
  }
}
