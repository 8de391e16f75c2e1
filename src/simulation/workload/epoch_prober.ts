import type { ClusterClient } from '../../client/cluster_client.ts';
import { LATEST_TIMESTAMP, ListOffsets } from '../../messages/02_list_offsets.ts';
import { failed } from '../../model/failure.ts';
import { wait } from '../../model/wait.ts';
import type { Partition } from '../../replica/partition.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import type { ClientMachine } from './client_machine.ts';

const PAUSE_MS = 1_000;
/** No partition gets so many new leader epochs while a request is under way. */
const FAR_AHEAD = 1_000;

/**
 * A client whose metadata is older or newer than that of a leader. The leader must refuse it (KIP-320): the client
 * would not notice that the log was truncated between the two epochs.
 */
export class EpochProber {
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #client: ClusterClient;
  readonly #probing: Promise<void>;
  #isEnding = false;

  constructor(world: World, machine: ClientMachine, random: SeededRandom) {
    this.#world = world;
    this.#random = random;
    this.#client = machine.connect('epoch-prober');
    this.#probing = this.#probe(machine);
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    await this.#probing;
    this.#client.close();
  }

  async #probe({ clock }: ClientMachine): Promise<void> {
    while (!this.#isEnding) {
      const led = this.#world.brokers.flatMap(node =>
        [...(node.services?.replicas.partitions() ?? [])]
          .filter(({ isLeader }) => isLeader)
          .map(partition => ({ node, partition })),
      );
      if (led.length > 0) await this.#ask(led[this.#random.below(led.length)]!);
      await wait(clock, PAUSE_MS);
    }
  }

  async #ask({
    node,
    partition,
  }: {
    readonly node: WorldNode;
    readonly partition: Partition;
  }): Promise<void> {
    const { index, leaderEpoch, name, topic } = partition;
    const { process } = node;
    const asked = leaderEpoch > 0 && this.#random.chance(0.5) ? leaderEpoch - 1 : leaderEpoch + FAR_AHEAD;
    const partitions = [{ partitionIndex: index, currentLeaderEpoch: asked, timestamp: LATEST_TIMESTAMP }];
    const response = await this.#client.request(
      { node: partition.leader },
      ListOffsets,
      { replicaId: -1, isolationLevel: 0, topics: [{ name: topic, partitions }] },
      { timeoutMs: PAUSE_MS },
    );
    // After a restart of the node, or in a new topic of the same name, the epoch may be the current one.
    if (failed(response) || node.process !== process || !partition.isLeader) return;
    if (response.topics[0]!.partitions[0]!.errorCode !== 0) return;
    this.#world.fail(
      `${node.name} leads ${name} in epoch ${leaderEpoch}, but answers a request with epoch ${asked}`,
    );
  }
}
