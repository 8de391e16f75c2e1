import type { ClusterClient } from '../../client/cluster_client.ts';
import { Consumer } from '../../client/consumer/consumer.ts';
import { readCommitted } from '../../client/consumer/read_committed.ts';
import { Producer } from '../../client/producer/producer.ts';
import type { TopicPartition } from '../../client/topic_partition.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { wait } from '../../model/wait.ts';
import { type Tally, tallyRecords } from './record_tally.ts';

const SEND_INTERVAL_MS = 10;
const POLL_MS = 100;
/** A record that is not acknowledged, or not read, within this time breaks the promise. */
export const PATIENCE_MS = 30_000;

/** The experience of the clients during one step. Lost and duplicated records count from the start of the drill. */
export interface Audit extends Tally {
  readonly acknowledged: number;
  /** The longest time from sending a record until it was both acknowledged and read. */
  readonly waitedMs: number;
  /** The first error that a client reported to its caller. */
  readonly error: string | undefined;
}

/** A producer that writes numbered records with acks=all, and a consumer that reads them, until they are stopped. */
export class Workload {
  readonly partitions: readonly TopicPartition[];
  readonly #client: ClusterClient;
  /** By the number of the record. Every step has a timeout, which bounds these lists. */
  readonly #sentMs: number[] = [];
  readonly #acknowledged: number[] = [];
  readonly #read: number[] = [];
  readonly #pending = new Set<Promise<void>>();
  readonly #running: Promise<unknown>;
  #audited = 0;
  #waitedMs = 0;
  #error: string | undefined;
  #isWriting = true;
  #isReading = true;

  constructor(client: ClusterClient, partitions: readonly TopicPartition[]) {
    this.#client = client;
    this.partitions = partitions;
    this.#running = Promise.all([this.#write(), this.#follow()]);
  }

  /** Waits until all records that were sent so far are acknowledged and read, or overdue. */
  async settle(): Promise<readonly number[]> {
    await Promise.all(this.#pending);
    const acknowledged = [...this.#acknowledged];
    const endMs = this.#nowMs() + PATIENCE_MS;
    while (this.#isReading && tallyRecords(acknowledged, this.#read).lost > 0 && this.#nowMs() < endMs) {
      await wait(this.#client.ports.clock, POLL_MS);
    }
    return acknowledged;
  }

  /** Checks what the consumer has read, and reads the topic again: a record may have vanished since. */
  async audit(): Promise<Audit> {
    const acknowledged = await this.settle();
    const stored = await this.#readAll();
    const tallies = (failed(stored) ? [this.#read] : [this.#read, stored]).map(read =>
      tallyRecords(acknowledged, read),
    );
    const audit = {
      acknowledged: acknowledged.length - this.#audited,
      waitedMs: Math.round(this.#waitedMs),
      lost: Math.max(...tallies.map(({ lost }) => lost)),
      duplicated: Math.max(...tallies.map(({ duplicated }) => duplicated)),
      error: failed(stored) ? stored.message : this.#error,
    };
    this.#audited = acknowledged.length;
    this.#waitedMs = 0;
    this.#error = undefined;
    return audit;
  }

  /** Counts the time of work during which the topic can't be used as a wait of the clients. */
  async waitFor<Result>(work: () => Promise<Result>): Promise<Result> {
    const startMs = this.#nowMs();
    const result = await work();
    this.#waitedMs = Math.max(this.#waitedMs, this.#nowMs() - startMs);
    return result;
  }

  /** Stops after the consumer has read the last record. */
  async finish(): Promise<void> {
    this.#isWriting = false;
    await this.settle();
    this.stop();
    await this.#running;
  }

  stop(): void {
    this.#isWriting = false;
    this.#isReading = false;
  }

  async #write(): Promise<void> {
    const producer = new Producer(this.#client, { deliveryTimeoutMs: PATIENCE_MS, maxBlockMs: PATIENCE_MS });
    while (this.#isWriting && !this.#client.isClosed) {
      const number = this.#sentMs.push(this.#nowMs()) - 1;
      const target = this.partitions[number % this.partitions.length]!;
      const sent = producer
        .send({ key: null, value: Buffer.from(String(number)), ...target })
        .then(outcome => {
          this.#pending.delete(sent);
          this.#noteWait(number);
          if (failed(outcome)) this.#error ??= outcome.message;
          else this.#acknowledged.push(number);
        });
      this.#pending.add(sent);
      await wait(this.#client.ports.clock, SEND_INTERVAL_MS);
    }
    await producer.close();
  }

  async #follow(): Promise<void> {
    const consumer = this.#consumerFromStart();
    while (this.#isReading && !this.#client.isClosed) {
      const numbers = await poll(consumer);
      if (failed(numbers)) {
        this.#error ??= numbers.message;
        await wait(this.#client.ports.clock, POLL_MS);
        continue;
      }
      for (const number of numbers) this.#noteWait(number);
      this.#read.push(...numbers);
    }
    consumer.close();
  }

  async #readAll(): Promise<number[] | Failure> {
    const records = await readCommitted(this.#client, this.partitions, PATIENCE_MS);
    return failed(records) ? records : records.map(({ value }) => Number(String(value)));
  }

  #consumerFromStart(): Consumer {
    const consumer = new Consumer(this.#client, { offsetReset: 'none' });
    consumer.assign(this.partitions.map(target => ({ start: 'earliest', ...target })));
    return consumer;
  }

  #noteWait(number: number): void {
    const nowMs = this.#nowMs();
    this.#waitedMs = Math.max(this.#waitedMs, nowMs - (this.#sentMs[number] ?? nowMs));
  }

  #nowMs(): number {
    return this.#client.ports.clock.monotonicMs();
  }
}

async function poll(consumer: Consumer): Promise<number[] | Failure> {
  const records = await consumer.poll({ timeoutMs: POLL_MS });
  return failed(records) ? records : records.map(({ value }) => Number(String(value)));
}
