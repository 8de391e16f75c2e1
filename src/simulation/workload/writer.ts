import type { ClusterClient } from '../../client/cluster_client.ts';
import { Producer } from '../../client/producer/producer.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { ClientMachine } from './client_machine.ts';
import type { HistoryRecorder } from './history_recorder.ts';
import type { WorkloadTopic } from './workload_topic.ts';

interface WriterOptions {
  readonly name: string;
  readonly machine: ClientMachine;
  readonly random: SeededRandom;
  readonly topic: WorkloadTopic;
  readonly recorder: HistoryRecorder;
  /** The average time between two records of a lane. */
  readonly pauseMs: () => number;
  /** The most padding that records have after their value. */
  readonly maxPaddingBytes: number;
  /** Returns a value that was never sent before. */
  readonly nextValue: () => number;
  /** A producer was told that all in-sync replicas have the record. */
  readonly acknowledged: (topic: WorkloadTopic, partition: number, offset: bigint) => void;
}

/** Records that one writer sends at the same time. */
const LANES = 3;
const DELIVERY_TIMEOUT_MS = 12_000;

/** A producer that writes records to random partitions of a topic, until {@link end} is called. */
export class Writer {
  readonly #options: WriterOptions;
  readonly #client: ClusterClient;
  readonly #producer: Producer;
  readonly #lanes: readonly Promise<void>[];
  #isEnding = false;

  constructor(options: WriterOptions) {
    this.#options = options;
    const { machine, name, topic } = options;
    this.#client = machine.connect(name);
    this.#producer = new Producer(this.#client, {
      acks: topic.acks,
      isIdempotent: topic.isIdempotent,
      lingerMs: topic.isTrimmed === true ? 200 : 2,
      maxBlockMs: 5_000,
      deliveryTimeoutMs: DELIVERY_TIMEOUT_MS,
    });
    this.#lanes = Array.from({ length: LANES }, (_, lane) => this.#write(`${name}.${lane}`));
  }

  /** Resolves when all sent records are settled. */
  async end(): Promise<void> {
    this.#isEnding = true;
    await Promise.all(this.#lanes);
    await this.#producer.close();
    this.#client.close();
  }

  async #write(lane: string): Promise<void> {
    const { machine, random, pauseMs } = this.#options;
    while (!this.#isEnding) {
      await wait(machine.clock, 2 * pauseMs() * random.fraction());
      if (!this.#isEnding) await this.#send(lane);
    }
  }

  async #send(lane: string): Promise<void> {
    const { recorder, topic, random, nextValue, acknowledged, maxPaddingBytes } = this.#options;
    const partition = random.below(topic.partitions);
    const value = nextValue();
    recorder.invoke(lane, 'send', [{ key: `${topic.name}-${partition}`, value }]);
    const delivered = await this.#producer.send({
      topic: topic.name,
      partition: asPartitionIndex(partition),
      key: null,
      value: Buffer.from(`${value} ${'.'.repeat(random.below(maxPaddingBytes))}`),
    });
    if (failed(delivered)) {
      recorder.complete(lane, delivered.mayBeWritten ? 'info' : 'fail', { error: delivered.message });
      return;
    }
    const offset = delivered.offset < 0n ? null : Number(delivered.offset);
    if (topic.acks !== -1) {
      // An offset from the leader alone may not be the final one.
      recorder.complete(lane, 'info');
      return;
    }
    recorder.complete(lane, 'ok', { offsets: [offset] });
    if (offset !== null) acknowledged(topic, partition, delivered.offset);
  }
}

/** The value in a record of a {@link Writer}; undefined for other records. */
export function valueIn(bytes: Uint8Array | null): number | undefined {
  const match = /^(\d{1,15}) \.*$/.exec(bytes === null ? '' : Buffer.from(bytes).toString('latin1'));
  return match === null ? undefined : Number(match[1]);
}
