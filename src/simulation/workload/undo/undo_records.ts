import { Producer } from '../../../client/producer/producer.ts';
import { TransactionalProducer } from '../../../client/transaction/transactional_producer.ts';
import type { TrashEntry } from '../../../metadata/image/trash_image.ts';
import { failed } from '../../../model/failure.ts';
import { asPartitionIndex } from '../../../model/ids.ts';
import { wait } from '../../../model/wait.ts';
import type { SeededRandom } from '../../seeded_random.ts';
import type { World } from '../../world/world.ts';
import type { ClientMachine } from '../client_machine.ts';
import { CommittedReader } from '../transactions/committed_reader.ts';

export const PARTITIONS = 2;
const PAUSE_MS = 150;
const PRODUCER = { lingerMs: 1, maxBlockMs: 4_000, deliveryTimeoutMs: 6_000 };
const ABORTED = 'aborted';

/** The records of a topic that is deleted and undeleted. */
export class UndoRecords {
  readonly #world: World;
  readonly #machine: ClientMachine;
  readonly #random: SeededRandom;
  /** The values that were acknowledged outside of transactions, or read as committed: by partition, then offset. */
  readonly #promised = Array.from({ length: PARTITIONS }, () => new Map<bigint, string>());
  #count = 0;

  constructor(world: World, machine: ClientMachine, random: SeededRandom) {
    this.#world = world;
    this.#machine = machine;
    this.#random = random;
  }

  /** The offset after the last promised record. */
  endOf(partition: number): bigint {
    return [...this.#promised[partition]!.keys()].reduce(
      (end, offset) => (offset < end ? end : offset + 1n),
      0n,
    );
  }

  /** Writes records, also in transactions. @returns a function that ends the producers abruptly */
  write(topic: string): () => void {
    const client = this.#machine.connect('undo-writer');
    const pause = () => wait(this.#machine.clock, 2 * PAUSE_MS * this.#random.fraction());
    const record = (value: string) => ({
      topic,
      partition: asPartitionIndex(this.#random.below(PARTITIONS)),
      key: null,
      value: Buffer.from(value),
    });
    const writePlain = async (producer: Producer) => {
      for (; !client.isClosed; await pause()) {
        const sent = record(`plain ${++this.#count}`);
        const written = await producer.send(sent);
        if (!failed(written)) this.#promised[sent.partition]!.set(written.offset, String(sent.value));
      }
    };
    const writeTransactions = async (producer: TransactionalProducer) => {
      while (!client.isClosed && (await producer.begin()) === undefined) {
        const commits = this.#random.chance(0.5);
        await Promise.all(
          [1, 2, 3].map(() => producer.send(record(commits ? `committed ${++this.#count}` : ABORTED))),
        );
        await pause();
        await (commits ? producer.commit() : producer.abort());
      }
    };
    void writePlain(new Producer(client, PRODUCER));
    const transactionalId = `${topic}/${++this.#count}`;
    void writeTransactions(
      new TransactionalProducer(client, {
        transactionalId,
        timeoutMs: 8_000,
        protocol: 2,
        producer: PRODUCER,
      }),
    );
    return () => client.close();
  }

  /** Reads an undeleted topic to its end, which an open transaction would prevent, and compares it with the promises. */
  async check({ kind, partitions, target }: TrashEntry): Promise<void> {
    const read = new Map<string, string>();
    const reader = new CommittedReader({
      name: 'undo-reader',
      machine: this.#machine,
      topic: { name: target, partitions: PARTITIONS },
      seen: (value, place) => {
        if (value === ABORTED) this.#world.fail(`The aborted record ${place} is visible after a restore`);
        read.set(place, value);
      },
    });
    while (partitions.some(({ index, endOffset }) => reader.position(index) < endOffset))
      await wait(this.#machine.clock, PAUSE_MS);
    await reader.end();
    for (const { index, rangeStart, rangeEnd, endOffset, problem, abortedTransactions } of partitions) {
      if (problem !== '') continue;
      const promised = this.#promised[index]!;
      for (const [offset, value] of promised) {
        const mayBeAborted = abortedTransactions > 0 && value.startsWith('committed');
        if (kind === 'records' && (offset < rangeStart || offset >= rangeEnd || mayBeAborted)) continue;
        const place = `${target}-${index}@${offset}`;
        if (read.get(place) !== value)
          this.#world.fail(
            `${place} was restored as complete, but has ${read.get(place)} instead of ${value}`,
          );
      }
      for (let offset = 0n; offset < endOffset; offset++) {
        const value = read.get(`${target}-${index}@${offset}`);
        if (value !== undefined) promised.set(offset, value);
      }
    }
  }
}
