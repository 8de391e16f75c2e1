import type { ClusterClient } from '../../client/cluster_client.ts';
import { commitOffsets } from '../../client/group/group_offsets.ts';
import { Producer } from '../../client/producer/producer.ts';
import type { TopicPartition } from '../../client/topic_partition.ts';
import { TransactionalProducer } from '../../client/transaction/transactional_producer.ts';
import { failed } from '../../model/failure.ts';
import { asOffset, asPartitionIndex, type Offset } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { Site } from './site.ts';

const at = (topic: string, index = 0): TopicPartition => ({ topic, partition: asPartitionIndex(index) });

/** Trimmed, and read by {@link GROUP}. */
export const EVENTS = at('events');
/** Each transaction writes to both. */
export const PAYMENTS = [at('payments', 0), at('payments', 1)];
/** Compacted. A value begins with its key. */
export const TABLE = at('table');
/** At first on one replica without fsync, so that a power cut truncates it. */
export const FRAGILE = at('fragile');
export const GROUP = 'readers';

const KEYS = 5;

/** The clients of the primary, from one switch to the next. It remembers what was acknowledged. */
export class SiteLoad {
  readonly events: string[] = [];
  readonly payments: string[] = [];
  groupOffset: bigint | undefined;
  readonly #site: Site;
  readonly #client: ClusterClient;
  readonly #random: SeededRandom;
  readonly #everyMs: number;
  readonly #lanes: Promise<void>[];
  #transactions: TransactionalProducer | undefined;
  #isEnding = false;

  constructor(
    site: Site,
    {
      everyMs,
      name,
      random,
    }: { readonly name: string; readonly everyMs: number; readonly random: SeededRandom },
  ) {
    this.#site = site;
    this.#client = site.machine.connect(name);
    this.#random = random;
    this.#everyMs = everyMs;
    const producer = new Producer(this.#client, { acks: -1, isIdempotent: true });
    const plain = new Producer(this.#client, { acks: -1, isIdempotent: false });
    this.#lanes = [
      this.#repeat(name, value => this.#writeEvents(producer, value)),
      this.#repeat(name, value => this.#transact(value)),
      this.#repeat(name, value => plain.send(recordOf(FRAGILE, value))),
      this.#repeat(name, value =>
        Promise.all([0, 1].map(() => producer.send(recordOf(TABLE, `${random.below(KEYS)} ${value}`)))),
      ),
    ];
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    await Promise.all(this.#lanes);
    this.#client.close();
  }

  /** Moves the group once more, shortly before this time is over. The commit counts only if it is answered in time. */
  async commitWithin(limitMs: number): Promise<void> {
    if (this.groupOffset === undefined) return;
    const { client, machine } = this.#site;
    const dueMs = machine.clock.monotonicMs() + 0.95 * limitMs;
    const offset = asOffset(this.groupOffset - 1n);
    await wait(machine.clock, 0.8 * limitMs);
    await this.#commit(client, offset);
    if (machine.clock.monotonicMs() < dueMs) this.groupOffset = offset;
  }

  #pause(): Promise<void> {
    return wait(this.#site.machine.clock, 2 * this.#everyMs * this.#random.fraction());
  }

  async #repeat(name: string, act: (value: string) => Promise<unknown>): Promise<void> {
    for (let count = 0; !this.#isEnding; count++) {
      await act(`${name}/${count}`);
      await this.#pause();
    }
  }

  async #writeEvents(producer: Producer, prefix: string): Promise<void> {
    const values = [`${prefix}a`, `${prefix}b`];
    const sent = await Promise.all(values.map(value => producer.send(recordOf(EVENTS, value))));
    this.events.push(...values.filter((_, index) => !failed(sent[index])));
    const last = sent.at(-1)!;
    if (failed(last) || last.offset < 0n) return;
    const offset = asOffset(last.offset + 1n);
    await this.#commit(this.#client, offset);
    this.groupOffset = offset;
  }

  async #commit(client: ClusterClient, offset: Offset): Promise<void> {
    await this.#site.insist(async () => {
      const refused = await commitOffsets(client, { groupId: GROUP }, [{ ...EVENTS, offset }]);
      return failed(refused) ? refused : [...refused.values()][0];
    });
  }

  async #transact(value: string): Promise<void> {
    this.#transactions ??= new TransactionalProducer(this.#client, {
      transactionalId: 'payer',
      timeoutMs: 8_000,
      protocol: this.#random.below(2) === 0 ? 1 : 2,
    });
    const producer = this.#transactions;
    let failure = await producer.begin();
    if (failure === undefined) {
      await Promise.all(PAYMENTS.map(target => producer.send(recordOf(target, value))));
      await this.#pause();
      const isAborted = this.#random.below(4) === 0;
      failure = await (isAborted ? producer.abort() : producer.commit());
      if (failure === undefined && !isAborted) this.payments.push(value);
    }
    if (failure !== undefined) this.#transactions = undefined;
  }
}

const recordOf = (target: TopicPartition, value: string) => ({
  ...target,
  key: Buffer.from(value[0]!),
  value: Buffer.from(value),
});
