import { TransactionalProducer } from '../../client/transaction/transactional_producer.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { ClientMachine } from './client_machine.ts';
import { CommittedReader } from './transactions/committed_reader.ts';
import type { TransactionalWorkloadOptions } from './transactions/transactional_workload.ts';
import type { WorkloadTopic } from './workload_topic.ts';

const KEYS = 40;
const MAX_RECORDS = 8;
const PAUSE_MS = 300;
/** The value of records whose transaction is never committed. */
const ABORTED = 'aborted';
const POLICIES = {
  // Without the policy `delete`, retention must have no effect.
  table: { 'cleanup.policy': 'compact', 'retention.ms': '5000' },
  window: { 'cleanup.policy': 'compact,delete', 'retention.ms': '5000' },
  capped: { 'cleanup.policy': 'delete', 'retention.bytes': '1500' },
};

export const TABLE_TOPICS = Object.keys(POLICIES);

/** Topics whose records, tombstones and markers are removed in less time than a broker is away. */
export function tableTopics(random: SeededRandom): readonly WorkloadTopic[] {
  return Object.entries(POLICIES).map(([name, policy]) => ({
    name,
    partitions: 1,
    replicationFactor: 3,
    minIsr: 2,
    configs: {
      ...policy,
      'min.insync.replicas': '2',
      'internal.segment.bytes': '2048',
      'segment.ms': '500',
      'min.cleanable.dirty.ratio': '0',
      'delete.retention.ms': random.chance(0.5) ? '0' : '1000',
    },
    acks: -1,
    isIdempotent: true,
    isRead: false,
    isInTransactions: true,
  }));
}

/** Producers that set and delete keys in transactions. invariants/table_invariants.ts checks the replicas. */
export class TableWorkload {
  readonly #options: Omit<TransactionalWorkloadOptions, 'pauseMs'>;
  readonly #topics: readonly WorkloadTopic[];
  #writing: readonly Promise<void>[] = [];
  #isEnding = false;
  committedCount = 0;

  constructor(options: Omit<TransactionalWorkloadOptions, 'pauseMs'>, topics: readonly WorkloadTopic[]) {
    this.#options = options;
    this.#topics = topics;
  }

  start(): void {
    this.#writing = this.#options.machines.map(async machine => {
      while (!this.#isEnding) await this.#runProducer(machine);
    });
  }

  async endWriting(): Promise<void> {
    this.#isEnding = true;
    await Promise.all(this.#writing);
  }

  /** Writes transactions until one can't begin, or is left open on purpose. */
  async #runProducer(machine: ClientMachine): Promise<void> {
    const { random } = this.#options;
    const transactionalId = `tables-${machine.name}`;
    const client = machine.connect(transactionalId);
    const producer = new TransactionalProducer(client, {
      transactionalId,
      timeoutMs: 8_000,
      protocol: 2,
      producer: { lingerMs: 1, maxBlockMs: 4_000, deliveryTimeoutMs: 6_000 },
    });
    await wait(machine.clock, PAUSE_MS);
    while (!this.#isEnding && (await producer.begin()) === undefined) {
      const commits = random.chance(0.7);
      const value = commits ? `value ${this.committedCount}` : ABORTED;
      await Promise.all(
        this.#topics.flatMap(topic => (random.chance(0.6) ? this.#send(producer, topic, value) : [])),
      );
      await wait(machine.clock, 2 * PAUSE_MS * random.fraction());
      if (!commits && random.chance(0.1)) break;
      if (!commits) await producer.abort();
      else if ((await producer.commit()) === undefined) this.committedCount++;
    }
    client.close();
  }

  #send(producer: TransactionalProducer, { name }: WorkloadTopic, value: string): Promise<unknown>[] {
    const { random } = this.#options;
    return Array.from({ length: 1 + random.below(MAX_RECORDS) }, () =>
      producer.send({
        topic: name,
        partition: asPartitionIndex(0),
        key: Buffer.from(`key ${random.below(KEYS)}`),
        value: random.chance(0.4) ? null : Buffer.from(value),
      }),
    );
  }

  /** A reader of committed records must reach the end of each topic, without a record of an aborted transaction. */
  async readBack(): Promise<void> {
    const { endOffset, machines, world } = this.#options;
    const machine = machines[0]!;
    const seen = (value: string, place: string): void => {
      if (value === ABORTED) world.fail(`A reader of committed records received the aborted record ${place}`);
    };
    for (const topic of this.#topics) {
      const reader = new CommittedReader({ name: `${topic.name}-last`, machine, topic, seen });
      while (reader.position(0) < endOffset(topic, 0)) await wait(machine.clock, PAUSE_MS);
      await reader.end();
    }
  }
}
