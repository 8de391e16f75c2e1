import { createTopics } from '../../client/admin/topics.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { Produce } from '../../messages/00_produce.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { PeerClient } from '../../peers/peer_client.ts';
import type { RequestOf } from '../../peers/peer_connection.ts';
import type { Api, MessageOf } from '../../protocol/schema.ts';
import { buildBatch } from '../../records/build_batch.ts';
import { ClientMachine } from '../workload/client_machine.ts';
import { Steadiness } from '../world/soundness.ts';
import { BROKER_PORT, type World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';

export interface CanaryPartition {
  readonly index: number;
  /** The time of the first attempt since the last acknowledgement. */
  failingSinceMs: number | undefined;
  acknowledgedMs: number;
  /** The time at which the last acknowledged write was sent. */
  lastWrittenMs: number;
}

/** An invariant that is checked twice a second. */
export interface CanaryInvariant {
  /** @param steadyMs the time for which machines and links have not changed */
  check(steadyMs: number): void;
}

export const CANARY_TOPIC = 'canary';
const TICK_MS = 500;
const WRITE_EVERY_MS = 2_000;
const TIMEOUT_MS = 4_000;
/** Later versions identify topics by id. */
const LAST_PRODUCE_BY_NAME = 12;

/**
 * A client that can't be at fault, and shows what the cluster does for clients. No fault touches its links, it knows which
 * brokers claim to lead, and it never waits behind an earlier request.
 */
export class Canary {
  readonly partitions: readonly CanaryPartition[];
  readonly minIsr: number;
  readonly #world: World;
  readonly #client: ClusterClient;
  readonly #idleLanes: PeerClient[] = [];

  constructor(world: World) {
    this.#world = world;
    this.#client = new ClientMachine(world, CANARY_TOPIC).connect(CANARY_TOPIC);
    this.minIsr = Math.min(2, world.brokers.length);
    this.partitions = Array.from({ length: Math.min(3, world.brokers.length) }, (_, index) => ({
      index,
      failingSinceMs: undefined,
      acknowledgedMs: -Infinity,
      lastWrittenMs: -Infinity,
    }));
  }

  /** Creates the topic, and then writes and checks until {@link stop}. */
  async start(invariants: readonly CanaryInvariant[]): Promise<void> {
    const count = this.partitions.length;
    const configs = { 'min.insync.replicas': String(this.minIsr) };
    const topic = { name: CANARY_TOPIC, partitionCount: count, replicationFactor: count, configs };
    const created = await createTopics(this.#client, [topic]);
    const failure = failed(created) ? created : created[0]!.failure;
    if (failure !== undefined) throw new Error(failure.message);
    this.#watch(invariants).catch(error => this.#world.fail('A check threw', error));
  }

  stop(): void {
    this.#client.close();
  }

  /** The time for which the partition has refused or ignored all writes. */
  outageMs({ failingSinceMs }: CanaryPartition): number {
    return failingSinceMs === undefined ? 0 : this.#world.time.nowMs - failingSinceMs;
  }

  /** The brokers that consider themselves the leader of a partition. */
  claimants(topic: string, index: number): WorldNode[] {
    return this.#world.brokers.filter(({ services }) => {
      const partition = services?.replicas.partition(topic, asPartitionIndex(index));
      return partition !== undefined && !failed(partition) && partition.isLeader;
    });
  }

  /** Makes one attempt, on a connection that nothing else uses meanwhile. */
  async send<A extends Api>(
    { name }: WorldNode,
    api: A,
    request: RequestOf<A>,
    maxVersion: number,
  ): Promise<MessageOf<A['response']> | Failure> {
    const lane = this.#idleLanes.pop() ?? this.#client.openLane();
    const response = await lane.send({ host: name, port: BROKER_PORT }, api, request, {
      timeoutMs: TIMEOUT_MS,
      maxVersion,
    });
    this.#idleLanes.push(lane);
    return response;
  }

  async #watch(invariants: readonly CanaryInvariant[]): Promise<void> {
    const { time } = this.#world;
    const steadiness = new Steadiness(this.#world);
    while (!this.#client.isClosed) {
      for (const partition of this.partitions) {
        if (time.nowMs - partition.acknowledgedMs < WRITE_EVERY_MS) continue;
        partition.failingSinceMs ??= time.nowMs;
        for (const node of this.claimants(CANARY_TOPIC, partition.index)) void this.#write(partition, node);
      }
      const steadyMs = steadiness.measureMs();
      for (const invariant of invariants) invariant.check(steadyMs);
      await wait(this.#client.ports.clock, TICK_MS);
    }
  }

  async #write(partition: CanaryPartition, leader: WorldNode): Promise<void> {
    const { time } = this.#world;
    const sentMs = time.nowMs;
    const timestamp = BigInt(this.#client.ports.clock.nowMs());
    const records = [buildBatch([{ key: null, value: null, timestamp }]).buffer];
    const topicData = [{ name: CANARY_TOPIC, partitionData: [{ index: partition.index, records }] }];
    const request = { acks: -1, timeoutMs: TIMEOUT_MS, topicData };
    const response = await this.send(leader, Produce, request, LAST_PRODUCE_BY_NAME);
    if (failed(response) || response.responses[0]?.partitionResponses[0]?.errorCode !== Errors.NONE) return;
    partition.acknowledgedMs = time.nowMs;
    partition.lastWrittenMs = Math.max(partition.lastWrittenMs, sentMs);
    partition.failingSinceMs = undefined;
  }
}
