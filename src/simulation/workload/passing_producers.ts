import type { ClusterClient } from '../../client/cluster_client.ts';
import { Produce } from '../../messages/00_produce.ts';
import { type ErrorCode, Errors, errorText, isRetriable } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { asProducerEpoch, asProducerId, type ProducerId } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import { buildBatch } from '../../records/build_batch.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { World } from '../world/world.ts';
import type { ClientMachine } from './client_machine.ts';
import type { WorkloadTopic } from './workload_topic.ts';

const BUDGET = 120;
/** Longer than any client of the workload retries a batch. */
const IDLE_MS = 20_000;
export const PRODUCER_BUDGET_PROPERTIES = [
  `producer.state.max.entries=${BUDGET}`,
  `producer.id.eviction.idle.ms=${IDLE_MS}`,
];

export const PASSING_TOPIC: WorkloadTopic = {
  name: 'passing',
  partitions: 1,
  replicationFactor: 3,
  minIsr: 2,
  configs: { 'min.insync.replicas': '2', 'internal.segment.bytes': '8192' },
  acks: -1,
  isIdempotent: true,
  isRead: false,
};

/** Producers that live at the same time. */
const LANES = 24;
/** Far above the ids that a simulated cluster hands out. */
const FIRST_ID = 1_000_000_000n;
const PAUSE_MS = 1_000;
const TIMEOUT_MS = 2_000;

interface Answer {
  readonly errorCode: number;
  readonly baseOffset: bigint;
  /** Whether the leader had no room for the producer. */
  readonly isRefused: boolean;
  /** The leader's partition object and epoch. */
  readonly leadership: readonly unknown[];
}

/**
 * Short-lived producers, more than the brokers' budget allows. Each repeats its batch as after a lost response, or sends
 * a second one behind a refused one. Their timestamps are an hour old, as in a copy of older records.
 */
export class PassingProducers {
  readonly #world: World;
  readonly #machine: ClientMachine;
  readonly #random: SeededRandom;
  readonly #client: ClusterClient;
  readonly #lanes: readonly Promise<void>[];
  #nextId = FIRST_ID;
  /** The times at which the producers that were accepted lately had sent their batch. */
  #acceptedMs: number[] = [];
  #isEnding = false;

  constructor(world: World, machine: ClientMachine, random: SeededRandom) {
    this.#world = world;
    this.#machine = machine;
    this.#random = random;
    this.#client = machine.connect('passing');
    this.#lanes = Array.from({ length: LANES }, async () => {
      while (!this.#isEnding) await this.#live(asProducerId(this.#nextId++));
    });
  }

  /** Resolves when the producers have been idle for so long that the brokers must have room again. */
  async end(): Promise<void> {
    this.#isEnding = true;
    await Promise.all(this.#lanes);
    this.#client.close();
    await wait(this.#machine.clock, IDLE_MS);
  }

  async #live(id: ProducerId): Promise<void> {
    const { clock } = this.#machine;
    await wait(clock, 2 * PAUSE_MS * this.#random.fraction());
    const sentMs = clock.monotonicMs();
    const first = await this.#send(id, 0);
    if (first === undefined) return;
    if (first.errorCode === Errors.NONE) this.#accepted(sentMs);
    await wait(clock, (this.#random.chance(0.1) ? 0.7 * IDLE_MS : PAUSE_MS) * this.#random.fraction());
    const second = await this.#send(id, first.isRefused ? 1 : 0);
    if (second === undefined) return;
    const isWritten = second.errorCode === Errors.NONE;
    if (first.isRefused && isWritten && first.leadership.every((each, at) => each === second.leadership[at]))
      this.#world.fail(`The second batch of producer ${id} was written although its first was refused`);
    if (
      first.errorCode === Errors.NONE &&
      (second.isRefused || (isWritten && second.baseOffset !== first.baseOffset))
    )
      this.#world.fail(
        `Producer ${id} was forgotten ${Math.round(clock.monotonicMs() - sentMs)} ms after its write`,
      );
  }

  #accepted(sentMs: number): void {
    const nowMs = this.#machine.clock.monotonicMs();
    this.#acceptedMs = [...this.#acceptedMs, sentMs].filter(atMs => nowMs - atMs < IDLE_MS);
    if (this.#acceptedMs.length > BUDGET)
      this.#world.fail(
        `${this.#acceptedMs.length} new producers were accepted within ${IDLE_MS} ms, with a budget of ${BUDGET}`,
      );
  }

  async #send(producerId: ProducerId, baseSequence: number): Promise<Answer | undefined> {
    const { name } = PASSING_TOPIC;
    const partition = this.#world.brokers
      .flatMap(({ services }) => [...(services?.replicas.partitions() ?? [])])
      .find(({ isLeader, topic }) => isLeader && topic === name);
    if (partition === undefined) return undefined;
    const { leader, leaderEpoch } = partition;
    const record = { timestamp: BigInt(this.#machine.clock.nowMs() - 3_600_000), key: null, value: null };
    const { buffer } = buildBatch([record], { producerId, producerEpoch: asProducerEpoch(0), baseSequence });
    const topicData = [{ name, partitionData: [{ index: 0, records: [buffer] }] }];
    const response = await this.#client.request(
      { node: leader },
      Produce,
      { transactionalId: null, acks: -1, timeoutMs: TIMEOUT_MS, topicData },
      // Retries begin with a producer's earliest batch. One of the second batch alone says that the first was given up.
      { timeoutMs: TIMEOUT_MS, maxVersion: 12, isWanted: () => baseSequence === 0 },
    );
    const isCurrent = this.#world.brokers.some(
      ({ services }) => services?.replicas.partition(name, partition.index) === partition,
    );
    if (failed(response) || !isCurrent) return undefined;
    const { baseOffset, errorCode, errorMessage } = response.responses[0]!.partitionResponses[0]!;
    const isRefused = errorMessage?.includes('producer.state.max.entries') === true;
    if (isRefused && !isRetriable(errorCode as ErrorCode))
      this.#world.fail(
        `A new producer got an error that clients don't retry: ${errorText(errorCode as ErrorCode)}`,
      );
    return { errorCode, baseOffset, isRefused, leadership: [partition, leaderEpoch] };
  }
}
