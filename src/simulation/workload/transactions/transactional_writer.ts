import type { ClusterClient } from '../../../client/cluster_client.ts';
import type { TransactionProtocol } from '../../../client/transaction/transaction_identity.ts';
import {
  LAST_END_OF_PROTOCOL_1,
  TransactionalProducer,
} from '../../../client/transaction/transactional_producer.ts';
import { EndTxn } from '../../../messages/26_end_txn.ts';
import { Errors } from '../../../model/error_codes.ts';
import { asPartitionIndex } from '../../../model/ids.ts';
import { wait } from '../../../model/wait.ts';
import type { SeededRandom } from '../../seeded_random.ts';
import type { ClientMachine } from '../client_machine.ts';
import type { WorkloadTopic } from '../workload_topic.ts';
import type { TransactionLedger } from './transaction_ledger.ts';

interface TransactionalWriterOptions {
  readonly name: string;
  readonly machine: ClientMachine;
  readonly random: SeededRandom;
  readonly topic: WorkloadTopic;
  readonly ledger: TransactionLedger;
  readonly protocol: TransactionProtocol;
  /** The average time between two transactions. */
  readonly pauseMs: number;
}

const MAX_RECORDS = 8;
const TIMEOUT_MS = 8_000;
const DELIVERY_TIMEOUT_MS = 6_000;
/** The longest pause between the records of a program that ends soon: about as long as a partition takes to join. */
const MAX_HASTE_MS = 10;

/**
 * Writes transactions, and commits, aborts or abandons them. After the last of these, a new producer with the same id
 * takes over.
 */
export class TransactionalWriter {
  readonly #options: TransactionalWriterOptions;
  readonly #writing: Promise<void>;
  #client: ClusterClient;
  #producer: TransactionalProducer;
  #isEnding = false;

  constructor(options: TransactionalWriterOptions) {
    this.#options = options;
    [this.#client, this.#producer] = this.#connect();
    this.#writing = this.#write();
  }

  #connect(): [ClusterClient, TransactionalProducer] {
    const { machine, name, protocol } = this.#options;
    const client = machine.connect(name);
    const producer = new TransactionalProducer(client, {
      transactionalId: name,
      timeoutMs: TIMEOUT_MS,
      protocol,
      producer: { lingerMs: 1, maxBlockMs: 4_000, deliveryTimeoutMs: DELIVERY_TIMEOUT_MS },
    });
    return [client, producer];
  }

  #restart(): void {
    this.#client.close();
    [this.#client, this.#producer] = this.#connect();
  }

  /** Resolves when the last transaction is settled. */
  async end(): Promise<void> {
    this.#isEnding = true;
    await this.#writing;
    await this.#producer.close();
    this.#client.close();
  }

  async #write(): Promise<void> {
    const { machine, pauseMs, random } = this.#options;
    while (!this.#isEnding) {
      await wait(machine.clock, 2 * pauseMs * random.fraction());
      if (this.#isEnding) return;
      const refused = await this.#producer.begin();
      if (refused === undefined) await this.#writeOne();
      else if (refused.code === Errors.PRODUCER_FENCED) this.#restart();
    }
  }

  async #writeOne(): Promise<void> {
    const { ledger, random } = this.#options;
    const number = ledger.begin(1 + random.below(MAX_RECORDS));
    if (random.chance(0.2)) {
      await this.#breakOff(ledger.values(number));
      ledger.set(number, 'aborted');
      this.#restart();
      return;
    }
    await Promise.all(ledger.values(number).map(value => this.#send(value)));
    if (random.chance(0.25)) {
      ledger.set(number, 'aborted');
      await this.#producer.abort();
      return;
    }
    ledger.set(number, 'committing');
    const failure = await this.#producer.commit();
    if (failure === undefined) ledger.set(number, 'committed');
    else if (!failure.mayBeCommitted) ledger.set(number, 'aborted');
  }

  #send(value: string): Promise<unknown> {
    const { random, topic } = this.#options;
    return this.#producer.send({
      topic: topic.name,
      partition: asPartitionIndex(random.below(topic.partitions)),
      key: null,
      value: Buffer.from(value),
    });
  }

  /**
   * The program ends while its records are on their way. Sometimes it aborts the transaction first: not all clients wait
   * for their records before that. Then the last partitions join the transaction while it ends.
   */
  async #breakOff(values: readonly string[]): Promise<void> {
    const { machine, random } = this.#options;
    for (const value of values) {
      void this.#send(value);
      await wait(machine.clock, MAX_HASTE_MS * random.fraction());
    }
    if (random.chance(0.7)) this.#abortAtOnce();
    await wait(machine.clock, random.below(50));
  }

  #abortAtOnce(): void {
    const { name, protocol } = this.#options;
    const { identity } = this.#producer;
    if (identity === undefined) return;
    void this.#client.request(
      { coordinatorOf: { type: 'transaction', key: name } },
      EndTxn,
      { transactionalId: name, ...identity, committed: false },
      protocol === 1 ? { maxVersion: LAST_END_OF_PROTOCOL_1 } : { minVersion: LAST_END_OF_PROTOCOL_1 + 1 },
    );
  }
}
