import { createTopics } from '../../client/admin/topics.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { Produce } from '../../messages/00_produce.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { PeerClient } from '../../peers/peer_client.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';
import { buildBatch } from '../../records/build_batch.ts';
import { ClientMachine } from '../workload/client_machine.ts';
import type { World } from '../world/world.ts';

interface Canary {
  readonly index: number;
  /** The time of the first attempt since the last acknowledgement. */
  failingSinceMs: number | undefined;
  acknowledgedMs: number;
  /** A node that said green too late. It was right if the outage had just ended, which the next writes show. */
  suspect: { readonly name: string; readonly atMs: number } | undefined;
}

const TOPIC = 'canary';
const OUTAGE_MS = 10_000;
const TICK_MS = 500;
const WRITE_EVERY_MS = 2_000;
const CONFIRM_MS = 2_000;
/** Later versions of Produce identify topics by id. */
const OPTIONS = { timeoutMs: 4_000, maxVersion: 12 };

/**
 * Truth: when a partition has acknowledged no write for 10 s, no node says green.
 *
 * The writes come from a client that can't be at fault. No fault touches its links, it knows which brokers claim to lead,
 * and it never waits behind an earlier request. `run/reported_health.ts` has the other half: no alert after the repair.
 */
export class TruthInvariant {
  readonly #world: World;
  readonly #client: ClusterClient;
  readonly #canaries: readonly Canary[];
  readonly #idleLanes: PeerClient[] = [];

  constructor(world: World) {
    this.#world = world;
    this.#client = new ClientMachine(world, TOPIC).connect(TOPIC);
    this.#canaries = Array.from({ length: Math.min(3, world.brokers.length) }, (_, index) => ({
      index,
      failingSinceMs: undefined,
      acknowledgedMs: -Infinity,
      suspect: undefined,
    }));
  }

  /** Creates the topic, and writes to it until {@link stop}. */
  async start(): Promise<void> {
    const topic = { name: TOPIC, partitionCount: this.#canaries.length, replicationFactor: -1, configs: {} };
    const created = await createTopics(this.#client, [topic]);
    const failure = failed(created) ? created : created[0]!.failure;
    if (failure !== undefined) throw new Error(failure.message);
    void this.#watch();
  }

  stop(): void {
    this.#client.close();
  }

  async #watch(): Promise<void> {
    while (!this.#client.isClosed) {
      for (const canary of this.#canaries) this.#check(canary);
      await wait(this.#client.ports.clock, TICK_MS);
    }
  }

  #check(canary: Canary): void {
    const { bootstrapServers, brokers, nodes, time } = this.#world;
    const { nowMs } = time;
    if (nowMs - canary.acknowledgedMs < WRITE_EVERY_MS) return;
    canary.failingSinceMs ??= nowMs;
    for (const [at, { services }] of brokers.entries()) {
      const partition = services?.replicas.partition(TOPIC, asPartitionIndex(canary.index));
      if (partition !== undefined && !failed(partition) && partition.isLeader)
        void this.#write(canary, bootstrapServers[at]!);
    }
    if (nowMs - canary.failingSinceMs < OUTAGE_MS) return;
    const green = nodes.find(
      node => node.isServing && node.process!.node.monitor.clusterHealth()?.status === 'green',
    );
    canary.suspect ??= green && { name: green.name, atMs: nowMs };
    if (canary.suspect === undefined || nowMs - canary.suspect.atMs < CONFIRM_MS) return;
    const seconds = ((canary.suspect.atMs - canary.failingSinceMs) / 1000).toFixed(1);
    this.#world.fail(
      `Truth: ${canary.suspect.name} said green when ${TOPIC}-${canary.index} had taken no write for ${seconds} s`,
    );
  }

  async #write(canary: Canary, leader: Endpoint): Promise<void> {
    const timestamp = BigInt(this.#client.ports.clock.nowMs());
    const records = [buildBatch([{ key: null, value: null, timestamp }]).buffer];
    const topicData = [{ name: TOPIC, partitionData: [{ index: canary.index, records }] }];
    const lane = this.#idleLanes.pop() ?? this.#client.openLane();
    const response = await lane.send(
      leader,
      Produce,
      { acks: -1, timeoutMs: OPTIONS.timeoutMs, topicData },
      OPTIONS,
    );
    this.#idleLanes.push(lane);
    if (failed(response) || response.responses[0]?.partitionResponses[0]?.errorCode !== Errors.NONE) return;
    canary.acknowledgedMs = this.#world.time.nowMs;
    canary.failingSinceMs = undefined;
    canary.suspect = undefined;
  }
}
