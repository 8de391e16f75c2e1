import { createTopics } from '../../client/admin/topics.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { type ConsumedRecord, Consumer } from '../../client/consumer/consumer.ts';
import { readCommitted } from '../../client/consumer/read_committed.ts';
import { fetchOffsets, type GroupOffset } from '../../client/group/group_offsets.ts';
import { partitionKey, type TopicPartition } from '../../client/topic_partition.ts';
import { TransactionalProducer } from '../../client/transaction/transactional_producer.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex, offsetAfter } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';

const NAME = 'drill-bank';
const LEDGER = { topic: 'drill-ledger', partition: asPartitionIndex(0) };
const BALANCES = [0, 1, 2].map(index => ({ topic: 'drill-balances', partition: asPartitionIndex(index) }));
const ACCOUNTS = 10;
const POLL_MS = 100;
/** At this pace the bank has a backlog, and nearly always an open transaction. */
const SLOW = { maxRecords: 3, openMs: 50 };
const FAST = { maxRecords: 1_000, openMs: 0 };

/**
 * An exactly-once application. Each numbered record of its input stands for a transfer between two accounts. One
 * transaction writes the number to a ledger, the new balances to a compacted topic, and the input's offsets.
 */
export class Bank {
  /** The number of transfers in transactions that this instance has committed. */
  booked = 0;
  readonly #client: ClusterClient;
  readonly #input: readonly TopicPartition[];

  constructor(client: ClusterClient, input: readonly TopicPartition[]) {
    this.#client = client;
    this.#input = input;
  }

  async createTopics(): Promise<Failure | undefined> {
    const created = await createTopics(this.#client, [
      {
        name: LEDGER.topic,
        partitionCount: 1,
        replicationFactor: -1,
        configs: { 'cleanup.policy': 'delete' },
      },
      {
        name: BALANCES[0]!.topic,
        partitionCount: BALANCES.length,
        replicationFactor: -1,
        configs: { 'cleanup.policy': 'compact' },
      },
    ]);
    return failed(created) ? created : created.find(each => each.failure !== undefined)?.failure;
  }

  /** Books transfers slowly, until the client is closed or fails. */
  run(): Promise<Failure | undefined> {
    return this.#work(SLOW, () => false);
  }

  /**
   * Checks the books, books the rest of the input, and checks that each transfer is booked once.
   * @param leastBooked the number of transfers that must be in the ledger already
   */
  async resume(leastBooked: number): Promise<Failure | undefined> {
    const before = await this.#audit();
    if (failed(before)) return before;
    if (before.length < leastBooked)
      return wrong(`its ledger has ${before.length} of ${leastBooked} transfers`);
    const input = await readCommitted(this.#client, this.#input);
    if (failed(input)) return input;
    const last = [...new Map(input.map(record => [partitionKey(record), record])).values()];
    const isDone = (consumer: Consumer) => last.every(each => (consumer.position(each) ?? 0n) > each.offset);
    const after = (await this.#work(FAST, isDone)) ?? (await this.#audit());
    if (failed(after)) return after;
    if (String(after.sort()) === String(input.map(numberIn).sort())) return undefined;
    return wrong(
      `it booked ${after.length} transfers, ${new Set(after).size} different ones, of ${input.length}`,
    );
  }

  /** @returns the ledger, if the balances follow from it */
  async #audit(): Promise<number[] | Failure> {
    const ledger = await readCommitted(this.#client, [LEDGER]);
    if (failed(ledger)) return ledger;
    const balances = await this.#readBalances();
    if (failed(balances)) return balances;
    const expected = Array<number>(ACCOUNTS).fill(0);
    for (const record of ledger) transfer(expected, numberIn(record));
    return String(balances) === String(expected)
      ? ledger.map(numberIn)
      : wrong(`its balances are ${balances}, but by its ledger ${expected}`);
  }

  async #readBalances(): Promise<number[] | Failure> {
    const records = await readCommitted(this.#client, BALANCES);
    if (failed(records)) return records;
    const balances = Array<number>(ACCOUNTS).fill(0);
    for (const record of records) balances[Number(String(record.key))] = numberIn(record);
    return balances;
  }

  async #work(
    { maxRecords, openMs }: typeof SLOW,
    isDone: (consumer: Consumer) => boolean,
  ): Promise<Failure | undefined> {
    const client = this.#client;
    const balances = await this.#readBalances();
    if (failed(balances)) return balances;
    const offsets = await fetchOffsets(client, NAME, this.#input, { isStable: true });
    if (failed(offsets)) return offsets;
    const producer = new TransactionalProducer(client, {
      transactionalId: NAME,
      timeoutMs: 60_000,
      producer: { lingerMs: 0 },
    });
    const consumer = new Consumer(client, { isolationLevel: 'read_committed', offsetReset: 'none' });
    consumer.assign(
      this.#input.map(each => ({ ...each, start: offsets.get(partitionKey(each)) ?? 'earliest' })),
    );
    try {
      while (!client.isClosed && !isDone(consumer)) {
        const records = await consumer.poll({ timeoutMs: POLL_MS, maxRecords });
        if (failed(records)) return records;
        if (records.length === 0) continue;
        const refused = (await producer.begin()) ?? (await book(producer, records, balances));
        await wait(client.ports.clock, openMs);
        const failure = refused ?? (await producer.commit());
        if (failure !== undefined) return failure;
        this.booked += records.length;
      }
      return undefined;
    } finally {
      consumer.close();
    }
  }
}

const numberIn = ({ value }: ConsumedRecord) => Number(String(value));
const wrong = (why: string) =>
  new Failure(Errors.UNKNOWN_SERVER_ERROR, `An exactly-once bank went wrong: ${why}`);

/** @returns the two accounts */
function transfer(balances: number[], number: number): number[] {
  const from = number % ACCOUNTS;
  const to = (from + 1 + (number % (ACCOUNTS - 1))) % ACCOUNTS;
  balances[from]! -= number + 1;
  balances[to]! += number + 1;
  return [from, to];
}

/** A record that can't be sent fails the commit. */
function book(
  producer: TransactionalProducer,
  records: readonly ConsumedRecord[],
  balances: number[],
): Promise<Failure | undefined> {
  const offsets = new Map<string, GroupOffset>();
  for (const record of records) {
    const { offset, partition, topic, value } = record;
    offsets.set(partitionKey(record), { topic, partition, offset: offsetAfter(offset, 1) });
    void producer.send({ ...LEDGER, key: null, value });
    for (const account of transfer(balances, numberIn(record))) {
      void producer.send({
        ...BALANCES[account % BALANCES.length]!,
        key: Buffer.from(String(account)),
        value: Buffer.from(String(balances[account])),
      });
    }
  }
  return producer.sendOffsets({ groupId: NAME }, [...offsets.values()]);
}
