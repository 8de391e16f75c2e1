import { CompressionTypes, Kafka, logLevel, Partitioners, type Producer } from 'kafkajs';
import type { StoredRecord } from './stage.ts';

/** With this header in each record, a hundred records fill a segment of the smallest size that Kafka allows. */
const PADDING = { padding: '.'.repeat(10_000) };

export interface Written extends StoredRecord {
  readonly key: string;
  isAborted: boolean;
}

interface BatchOptions {
  readonly areTombstones?: boolean;
  readonly isCompressed?: boolean;
}

/** Writes the only partition of a topic with kafkajs, and notes what it has written. */
export class LogWriter {
  readonly written: Written[] = [];
  readonly #kafka: Kafka;
  readonly #topic: string;
  readonly #producers = new Map<string, Producer>();

  constructor(address: string, topic: string) {
    this.#kafka = new Kafka({
      brokers: address.split(','),
      logLevel: logLevel.NOTHING,
      connectionTimeout: 10_000,
      retry: { retries: 12, initialRetryTime: 50 },
    });
    this.#topic = topic;
  }

  async #producer(name: string, options: Parameters<Kafka['producer']>[0]): Promise<Producer> {
    if (!this.#producers.has(name)) {
      this.#producers.set(
        name,
        this.#kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner, ...options }),
      );
      await this.#producers.get(name)!.connect();
    }
    return this.#producers.get(name)!;
  }

  /** @param producer the name of an idempotent producer. Compaction keeps its last batch, even without records */
  async batch(
    keys: readonly string[],
    { producer, ...options }: BatchOptions & { readonly producer?: string } = {},
  ): Promise<void> {
    await this.#send(
      await this.#producer(producer ?? '', { idempotent: producer !== undefined }),
      keys,
      options,
    );
  }

  /** Begins a transaction with these batches. @returns the function that ends it */
  async transaction(
    producer: string,
    batches: readonly (readonly string[])[],
  ): Promise<(how: 'commit' | 'abort') => Promise<void>> {
    const transaction = await (
      await this.#producer(producer, { transactionalId: `${this.#topic}-${producer}` })
    ).transaction();
    const records: Written[] = [];
    for (const keys of batches) records.push(...(await this.#send(transaction, keys, {})));
    return async how => {
      await transaction[how]();
      for (const record of records) record.isAborted = how === 'abort';
    };
  }

  async #send(
    sender: Pick<Producer, 'send'>,
    keys: readonly string[],
    { areTombstones = false, isCompressed = false }: BatchOptions,
  ): Promise<Written[]> {
    const topic = this.#topic;
    const messages = keys.map((key, at) => ({
      key,
      value: areTombstones ? null : `${key}=${this.written.length + at}`,
      headers: PADDING,
    }));
    const compression = isCompressed ? CompressionTypes.GZIP : CompressionTypes.None;
    const [result] = await sender.send({ topic, messages, compression });
    const records = messages.map(({ key, value }, at) => ({
      topic,
      partition: 0,
      offset: Number(result!.baseOffset) + at,
      key,
      value: value ?? '-',
      isAborted: false,
    }));
    this.written.push(...records);
    return records;
  }

  async close(): Promise<void> {
    await Promise.all([...this.#producers.values()].map(producer => producer.disconnect()));
  }
}
