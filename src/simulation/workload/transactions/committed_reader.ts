import type { ClusterClient } from '../../../client/cluster_client.ts';
import { Consumer } from '../../../client/consumer/consumer.ts';
import { partitionKey, type TopicPartition } from '../../../client/topic_partition.ts';
import { failed } from '../../../model/failure.ts';
import { asPartitionIndex } from '../../../model/ids.ts';
import type { ClientMachine } from '../client_machine.ts';
import type { WorkloadTopic } from '../workload_topic.ts';

interface CommittedReaderOptions {
  readonly name: string;
  readonly machine: ClientMachine;
  readonly topic: Pick<WorkloadTopic, 'name' | 'partitions'>;
  /** Called with each record. */
  readonly seen: (value: string, place: string) => void;
}

const POLL_MS = 1_000;
const MAX_POLL_RECORDS = 200;

/** Reads the committed records of a topic from its start, and keeps their values. */
export class CommittedReader {
  readonly values: string[] = [];
  readonly #options: CommittedReaderOptions;
  readonly #client: ClusterClient;
  readonly #consumer: Consumer;
  readonly #targets: readonly TopicPartition[];
  readonly #reading: Promise<void>;
  #isEnding = false;

  constructor(options: CommittedReaderOptions) {
    this.#options = options;
    const { machine, name, topic } = options;
    this.#client = machine.connect(name);
    this.#consumer = new Consumer(this.#client, {
      isolationLevel: 'read_committed',
      offsetReset: 'earliest',
      fetchMaxWaitMs: 500,
    });
    this.#targets = Array.from({ length: topic.partitions }, (_, index) => ({
      topic: topic.name,
      partition: asPartitionIndex(index),
    }));
    this.#consumer.assign(this.#targets.map(target => ({ ...target, start: 'earliest' })));
    this.#reading = this.#read();
  }

  position(partition: number): bigint {
    return this.#consumer.position(this.#targets[partition]!) ?? 0n;
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    this.#consumer.wake();
    await this.#reading;
    this.#consumer.close();
    this.#client.close();
  }

  async #read(): Promise<void> {
    while (!this.#isEnding) {
      const records = await this.#consumer.poll({ timeoutMs: POLL_MS, maxRecords: MAX_POLL_RECORDS });
      if (failed(records)) continue;
      for (const record of records) {
        const value = Buffer.from(record.value ?? []).toString('latin1');
        this.values.push(value);
        this.#options.seen(value, `${partitionKey(record)}@${record.offset}`);
      }
    }
  }
}
