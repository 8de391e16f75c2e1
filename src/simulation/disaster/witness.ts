import { createTopics } from '../../client/admin/topics.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { Consumer } from '../../client/consumer/consumer.ts';
import { Producer } from '../../client/producer/producer.ts';
import { highest } from '../../disaster_recovery/read_logs.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex, type PartitionIndex } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import { ClientMachine } from '../workload/client_machine.ts';
import type { World } from '../world/world.ts';

export const WITNESS_TOPIC = 'witness';
export const WITNESS_HOST = 'client-witness';
const PARTITIONS = [0, 1, 2, 3].map(asPartitionIndex);
const PAUSE_MS = 700;

export interface Receipt {
  readonly partition: PartitionIndex;
  readonly offset: bigint;
  readonly value: string;
  /** The highest metadata offset that any node had applied when the record was acknowledged. */
  readonly metadataOffset: bigint;
}

/** A producer that writes with acks=all before, during and after a disaster, and keeps its receipts. */
export class Witness {
  readonly receipts: Receipt[] = [];
  /** The numbers of records that {@link check} has expected and read. */
  counts = { acknowledged: 0, read: 0 };
  readonly #world: World;
  readonly #machine: ClientMachine;
  readonly #client: ClusterClient;
  #metadataOffset = 0n;
  #isEnding = false;

  constructor(world: World) {
    this.#world = world;
    this.#machine = new ClientMachine(world, WITNESS_HOST);
    this.#client = this.#machine.connect('witness');
  }

  /** Called after each event, since a node may die before its acknowledgement arrives. */
  observe(): void {
    const offsets = this.#world.nodes.map(({ services }) => services?.metadata.image.lastOffset ?? 0n);
    this.#metadataOffset = highest([this.#metadataOffset, ...offsets]);
  }

  async start(): Promise<void> {
    const configs = { 'min.insync.replicas': '2', 'internal.segment.bytes': '4096' };
    await createTopics(this.#client, [
      { name: WITNESS_TOPIC, partitionCount: PARTITIONS.length, replicationFactor: 3, configs },
    ]);
    const producer = new Producer(this.#client, {
      acks: -1,
      isIdempotent: true,
      maxBlockMs: 3_000,
      deliveryTimeoutMs: 8_000,
    });
    for (const partition of PARTITIONS) void this.#write(producer, partition);
  }

  async #write(producer: Producer, partition: PartitionIndex): Promise<void> {
    for (let count = 0; !this.#isEnding; count++) {
      const value = `${partition}/${count}`;
      const sent = await producer.send({
        topic: WITNESS_TOPIC,
        partition,
        key: null,
        value: Buffer.from(value),
      });
      if (!failed(sent))
        this.receipts.push({ partition, offset: sent.offset, value, metadataOffset: this.#metadataOffset });
      await wait(this.#machine.clock, PAUSE_MS);
    }
  }

  /** Ends the writes. @throws {Error} if one of these records is not at its offset */
  async check(promised: readonly Receipt[]): Promise<void> {
    this.#isEnding = true;
    const consumer = new Consumer(this.#machine.connect('witness-reader'), { offsetReset: 'earliest' });
    const partitions = [...new Set(promised.map(({ partition }) => partition))];
    consumer.assign(partitions.map(partition => ({ topic: WITNESS_TOPIC, partition, start: 'earliest' })));
    const read = new Set<string>();
    for (;;) {
      const records = await consumer.poll({ timeoutMs: 5_000 });
      if (failed(records)) throw new Error(`Cannot read ${WITNESS_TOPIC}: ${records.message}`);
      if (records.length === 0) break;
      for (const { offset, value } of records) read.add(`${offset} ${Buffer.from(value!)}`);
    }
    consumer.close();
    this.counts = { acknowledged: promised.length, read: read.size };
    const lost = promised.find(({ offset, value }) => !read.has(`${offset} ${value}`));
    if (lost === undefined) return;
    throw new Error(
      `Offset ${lost.offset} of ${WITNESS_TOPIC}-${lost.partition} is lost, and the recovery did not warn of it`,
    );
  }
}
