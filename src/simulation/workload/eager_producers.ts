import type { ClusterClient } from '../../client/cluster_client.ts';
import { Produce } from '../../messages/00_produce.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { asProducerEpoch, asProducerId, type NodeId, type ProducerId } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { PeerClient } from '../../peers/peer_client.ts';
import { buildBatch } from '../../records/build_batch.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { World } from '../world/world.ts';
import type { ClientMachine } from './client_machine.ts';

interface EagerProducersOptions {
  readonly world: World;
  readonly machine: ClientMachine;
  readonly random: SeededRandom;
  /** A topic that nobody reads. */
  readonly topic: string;
}

/** Far above the ids that a simulated cluster hands out, and those of passing producers. */
const FIRST_ID = 2_000_000_000_000n;
const MAX_PAUSE_MS = 2_000;
const TIMEOUT_MS = 2_000;
/** The age of the oldest metadata that a producer uses. */
const STALE_MS = 20_000;

/**
 * New producers, one after the other, that send their second batch without the answer to the first. The first may go to
 * a former leader. `order_invariant.ts` judges the answers.
 */
export class EagerProducers {
  readonly #options: EagerProducersOptions;
  readonly #client: ClusterClient;
  readonly #lane: PeerClient;
  readonly #running: Promise<void>;
  /** The last time at which each broker was seen to lead. */
  readonly #ledMs = new Map<NodeId, number>();
  #isEnding = false;

  constructor(options: EagerProducersOptions) {
    this.#options = options;
    this.#client = options.machine.connect('eager');
    this.#lane = this.#client.openLane();
    this.#running = this.#run();
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    await this.#running;
    this.#client.close();
  }

  async #run(): Promise<void> {
    const { machine, random } = this.#options;
    const pause = () => wait(machine.clock, MAX_PAUSE_MS * random.fraction());
    for (let next = FIRST_ID; !this.#isEnding; next++) {
      const id = asProducerId(next);
      const first = this.#send(id, 0, this.#recentLeader());
      await pause();
      const areWritten = await Promise.all([first, this.#send(id, 1, this.#leader())]);
      for (const [sequence, isWritten] of areWritten.entries())
        if (!isWritten && !(await this.#send(id, sequence, this.#leader()))) break;
      await pause();
    }
  }

  /** A broker that considers itself the leader. */
  #leader(): NodeId | undefined {
    const { machine, topic, world } = this.#options;
    const leader = world.brokers
      .flatMap(({ services }) => [...(services?.replicas.partitions() ?? [])])
      .find(each => each.isLeader && each.topic === topic && each.index === 0)?.leader;
    if (leader !== undefined) this.#ledMs.set(leader, machine.clock.monotonicMs());
    return leader;
  }

  #recentLeader(): NodeId | undefined {
    const { machine, random } = this.#options;
    const recent = [...this.#ledMs].filter(([, atMs]) => machine.clock.monotonicMs() - atMs < STALE_MS);
    return recent.length === 0 ? this.#leader() : recent[random.below(recent.length)]![0];
  }

  /** Makes one attempt. @returns whether the batch was acknowledged */
  async #send(producerId: ProducerId, baseSequence: number, node: NodeId | undefined): Promise<boolean> {
    if (node === undefined) return false;
    const { machine, topic } = this.#options;
    const record = { timestamp: BigInt(machine.clock.nowMs()), key: null, value: null };
    const { buffer } = buildBatch([record], { producerId, producerEpoch: asProducerEpoch(0), baseSequence });
    const topicData = [{ name: topic, partitionData: [{ index: 0, records: [buffer] }] }];
    const response = await this.#client.request(
      { node },
      Produce,
      { transactionalId: null, acks: -1, timeoutMs: TIMEOUT_MS, topicData },
      { timeoutMs: TIMEOUT_MS, maxVersion: 12, lane: this.#lane, isWanted: () => false },
    );
    return !failed(response) && response.responses[0]!.partitionResponses[0]!.errorCode === Errors.NONE;
  }
}
