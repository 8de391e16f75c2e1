import assert from 'node:assert/strict';
import { alterConfigs, type ConfigResource } from '../../src/client/admin/configs.ts';
import { deleteRecords } from '../../src/client/admin/records.ts';
import { createTopics, deleteTopics } from '../../src/client/admin/topics.ts';
import { listTrash, undeleteTopic } from '../../src/client/admin/trash.ts';
import type { ClusterClient } from '../../src/client/cluster_client.ts';
import { Consumer } from '../../src/client/consumer/consumer.ts';
import { commitOffsets, fetchOffsets } from '../../src/client/group/group_offsets.ts';
import { Producer } from '../../src/client/producer/producer.ts';
import { TransactionalProducer } from '../../src/client/transaction/transactional_producer.ts';
import { type Failure, failed } from '../../src/model/failure.ts';
import { asOffset, asPartitionIndex } from '../../src/model/ids.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { ClusterWorld } from '../support/cluster_world.ts';
import { openClient } from '../support/secured_world.ts';

const firstOf = (topic: string) => ({ topic, partition: asPartitionIndex(0) });

/** The values that {@link TrashWorld.write} gives these offsets, as {@link TrashWorld.read} returns them. */
export const numbered = (from: number, to: number) =>
  Array.from({ length: to - from }, (_, at) => `${from + at}=${from + at}`);

export function ok<T>(result: T | Failure): T {
  if (failed(result)) assert.fail(String(result));
  return result;
}

/** Three brokers with the ids 2 to 4, or one node. Records go to partition 0, and each step has a new client. */
export class TrashWorld extends ClusterWorld {
  static async start(brokers: 1 | 3, settings: readonly string[] = []): Promise<TrashWorld> {
    const world = new TrashWorld({
      ...(brokers === 1 ? { combined: 1 } : { controllers: 1, brokers }),
      settings: ['offsets.topic.num.partitions=1', 'transaction.state.log.num.partitions=1', ...settings],
    });
    await world.start();
    return world;
  }

  get brokers() {
    return this.all.filter(({ roles }) => roles.includes('broker'));
  }

  async use<T>(step: (client: ClusterClient) => Promise<T>): Promise<T> {
    const client = openClient(this, 'user', undefined);
    const result = await this.time.run(step(client), { limitMs: 120_000 });
    client.close();
    return result;
  }

  async create(name: string, configs: Record<string, string> = {}): Promise<void> {
    const ids = this.brokers.map(({ id }) => id);
    const topic = {
      name,
      partitionCount: -1,
      replicationFactor: -1,
      assignments: [ids, ids],
      configs: { 'internal.segment.bytes': '1024', 'min.insync.replicas': '1', ...configs },
    };
    ok(ok(await this.use(client => createTopics(client, [topic])))[0]!.failure);
  }

  async write(topic: string, from: number, to: number, key: Buffer | null = null): Promise<void> {
    await this.use(async client => {
      const producer = new Producer(client, { lingerMs: 0 });
      for (let at = from; at < to; at++)
        ok(await producer.send({ ...firstOf(topic), key, value: Buffer.from(String(at)) }));
    });
  }

  /** Writes a transaction of two records, whose value is its end. */
  async transact(
    topic: string,
    end: 'commit' | 'abort' | 'open',
    transactionalId: string = end,
  ): Promise<void> {
    await this.use(async client => {
      const producer = new TransactionalProducer(client, {
        transactionalId,
        timeoutMs: 600_000,
        protocol: 2,
        producer: { lingerMs: 0 },
      });
      ok(await producer.begin());
      for (let count = 0; count < 2; count++)
        ok(await producer.send({ ...firstOf(topic), key: null, value: Buffer.from(end) }));
      if (end !== 'open') ok(await producer[end]());
    });
    await this.time.advance(200);
  }

  /** The committed records, as `offset=value`. */
  read(topic: string): Promise<string[]> {
    return this.use(async client => {
      const consumer = new Consumer(client, { isolationLevel: 'read_committed', offsetReset: 'earliest' });
      consumer.assign([{ ...firstOf(topic), start: 'earliest' }]);
      const read: string[] = [];
      for (;;) {
        const records = ok(await consumer.poll({ timeoutMs: 1_500, maxRecords: 1_000 }));
        if (records.length === 0) break;
        for (const { offset, value } of records) read.push(`${offset}=${Buffer.from(value!)}`);
      }
      consumer.close();
      return read;
    });
  }

  async commit(topic: string, offset: bigint): Promise<void> {
    assert.equal(
      ok(
        await this.use(client =>
          commitOffsets(client, { groupId: 'group' }, [{ ...firstOf(topic), offset: asOffset(offset) }]),
        ),
      ).size,
      0,
    );
  }

  async offsets(): Promise<Record<string, bigint>> {
    const all = ok(await this.use(client => fetchOffsets(client, 'group', 'all')));
    return Object.fromEntries([...all.values()].map(({ topic, offset }) => [topic, offset]));
  }

  async delete(topic: string, options: { purge?: boolean } = {}): Promise<void> {
    ok(ok(await this.use(client => deleteTopics(client, [topic], options)))[0]!.failure);
    await this.time.advance(500);
  }

  async trim(topic: string, offset: bigint): Promise<void> {
    for (const result of (
      await this.use(client => deleteRecords(client, [{ ...firstOf(topic), offset: asOffset(offset) }]))
    ).values())
      ok(result);
  }

  async set(resource: ConfigResource, key: string, value: string): Promise<void> {
    ok(await this.use(client => alterConfigs(client, resource, [{ key, value, operation: 'set' }])));
    await this.time.advance(1_500);
  }

  async applyRetention(): Promise<void> {
    for (const { services } of this.brokers)
      if (services !== undefined) await this.time.run(services.directories.runDatedTasks());
    await this.time.advance(500);
  }

  undelete(topic: string, options: Omit<Parameters<typeof undeleteTopic>[1], 'topic'> = {}) {
    return this.use(client => undeleteTopic(client, { topic, ...options }));
  }

  async items() {
    return ok(await this.use(listTrash)).items;
  }

  async kill(...ids: number[]): Promise<void> {
    for (const id of ids) this.machine(id).kill();
    await this.time.advance(1_000);
  }

  async cutPower(): Promise<void> {
    for (const machine of this.all) {
      machine.kill();
      machine.disk.crash('drop-unsynced');
    }
    await this.start();
    const topics = () => [...this.machine(1).services!.metadata.image.topics.all()];
    await this.until(() =>
      topics().every(topic => topic.partitions.every(each => each.isr.length === each.replicas.length)),
    );
  }

  files(id: number) {
    return this.machine(id).disk.mount(new SimulatedClock(this.time));
  }

  /** The folders of deleted and stray logs on all brokers. */
  get leftovers(): string[] {
    return this.brokers.flatMap(({ id }) =>
      this.files(id)
        .list('/data')
        .filter(name => /-(delete|stray)$/.test(name)),
    );
  }

  /** Lets the trash of a broker give way, as on a full disk. */
  giveWay(id: number): void {
    const { logs } = this.machine(id).services!.directories.trash;
    for (const { directory } of logs.folders) logs.giveWay(directory);
  }
}
