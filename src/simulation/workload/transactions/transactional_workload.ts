import { wait } from '../../../model/wait.ts';
import type { SeededRandom } from '../../seeded_random.ts';
import type { World } from '../../world/world.ts';
import type { ClientMachine } from '../client_machine.ts';
import type { WorkloadTopic } from '../workload_topic.ts';
import { CommittedReader } from './committed_reader.ts';
import { TransactionLedger } from './transaction_ledger.ts';
import { TransactionalWriter } from './transactional_writer.ts';
import { Transformer } from './transformer.ts';

export interface TransactionalWorkloadOptions {
  readonly world: World;
  readonly random: SeededRandom;
  readonly machines: readonly ClientMachine[];
  readonly pauseMs: number;
  /** The end offset of the leader's log. */
  readonly endOffset: (topic: WorkloadTopic, partition: number) => bigint;
}

const SOURCE = 'transactions';
const TARGET = 'copies';
export const TRANSACTIONAL_TOPICS = [SOURCE, TARGET];
const GROUP = 'copying';
const CHECK_INTERVAL_MS = 200;

/** A topic that is written in transactions, and one into which a group copies each of its records once. */
export function transactionalTopics(brokerCount: number, random: SeededRandom): readonly WorkloadTopic[] {
  const replicationFactor = Math.min(3, brokerCount);
  const minIsr = Math.min(2, replicationFactor);
  return TRANSACTIONAL_TOPICS.map(name => ({
    name,
    partitions: 2 + random.below(2),
    replicationFactor,
    minIsr,
    configs: {
      'min.insync.replicas': String(minIsr),
      'internal.segment.bytes': '4096',
      'index.interval.bytes': '256',
    },
    acks: -1,
    isIdempotent: true,
    isRead: false,
    isInTransactions: true,
  }));
}

/**
 * Producers with both transaction protocols, group members that read, process and write, and readers that check the
 * result.
 */
export class TransactionalWorkload {
  readonly #options: TransactionalWorkloadOptions;
  readonly #source: WorkloadTopic;
  readonly #target: WorkloadTopic;
  readonly #ledger = new TransactionLedger();
  #writers: readonly TransactionalWriter[] = [];
  #transformers: readonly Transformer[] = [];
  #reader: CommittedReader | undefined;

  constructor(options: TransactionalWorkloadOptions, [source, target]: readonly WorkloadTopic[]) {
    this.#options = options;
    this.#source = source!;
    this.#target = target!;
  }

  start(): void {
    const { machines, pauseMs, random } = this.#options;
    const protocols = [2, 1] as const;
    this.#writers = protocols.map(
      (protocol, index) =>
        new TransactionalWriter({
          name: `writer-v${protocol}`,
          machine: machines[index % machines.length]!,
          random: random.fork(),
          topic: this.#source,
          ledger: this.#ledger,
          protocol,
          pauseMs,
        }),
    );
    const groupProtocol = random.chance(0.5) ? 'consumer' : 'classic';
    this.#transformers = protocols.map(
      (protocol, index) =>
        new Transformer({
          name: `transformer-v${protocol}`,
          groupId: GROUP,
          groupProtocol,
          machine: machines[(index + 1) % machines.length]!,
          random: random.fork(),
          source: this.#source,
          target: this.#target,
          protocol,
        }),
    );
    this.#reader = this.#read(this.#source, 'reader');
  }

  #read(topic: WorkloadTopic, name: string): CommittedReader {
    return new CommittedReader({
      name: `${topic.name}-${name}`,
      machine: this.#options.machines[0]!,
      topic,
      seen: (value, place) => {
        try {
          this.#ledger.seen(value, place);
        } catch (error) {
          this.#options.world.fail('A reader of committed records received another record', error);
        }
      },
    });
  }

  async endWriting(): Promise<void> {
    await Promise.all(this.#writers.map(writer => writer.end()));
  }

  /**
   * Reads everything that was committed, after the group has copied it.
   * @throws {Error} when a transaction is there in part, or a record was copied twice or never
   */
  async readBack(): Promise<void> {
    await this.#reader!.end();
    const written = await this.#readAll(this.#source);
    this.#ledger.check(this.#source.name, written);
    const copies = this.#read(this.#target, 'copies');
    while (new Set(copies.values).size < written.length)
      await wait(this.#options.machines[0]!.clock, CHECK_INTERVAL_MS);
    await Promise.all([copies, ...this.#transformers].map(each => each.end()));
    this.#ledger.check(this.#target.name, await this.#readAll(this.#target));
  }

  get committedCount(): number {
    return this.#ledger.committedCount;
  }

  async #readAll(topic: WorkloadTopic): Promise<readonly string[]> {
    const reader = this.#read(topic, 'last');
    const isRead = () =>
      Array.from({ length: topic.partitions }, (_, index) => index).every(
        index => reader.position(index) >= this.#options.endOffset(topic, index),
      );
    while (!isRead()) await wait(this.#options.machines[0]!.clock, CHECK_INTERVAL_MS);
    await reader.end();
    return reader.values;
  }
}
