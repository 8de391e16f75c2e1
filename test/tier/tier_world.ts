import { listOffsets } from '../../src/client/list_offsets.ts';
import { Fetch } from '../../src/messages/01_fetch.ts';
import { asPartitionIndex } from '../../src/model/ids.ts';
import { ok, TrashWorld } from '../trash/trash_world.ts';

export const TIERED = { 'remote.storage.enable': 'true', 'local.retention.bytes': '1' };
export const TIER_SETTINGS = [
  'remote.log.storage.system.enable=true',
  'remote.log.storage.url=s3://tier',
  'remote.log.manager.task.interval.ms=500',
  'rlmm.config.remote.log.metadata.topic.num.partitions=2',
  'log.initial.task.delay.ms=0',
];
export const ORDERS = { type: 'topic', name: 'orders' } as const;

export class TierWorld extends TrashWorld {
  /** A cluster with the tiered topic `orders`. Its segments have 14 records. */
  static async tiered(brokers: 1 | 3, settings: readonly string[] = []): Promise<TierWorld> {
    const world = new TierWorld({
      ...(brokers === 1 ? { combined: 1 } : { controllers: 1, brokers }),
      settings: [
        'offsets.topic.num.partitions=1',
        'transaction.state.log.num.partitions=1',
        ...TIER_SETTINGS,
        ...settings,
      ],
    });
    await world.start();
    await world.create('orders', TIERED);
    return world;
  }

  replica(id = this.brokers[0]!.id, topic = 'orders') {
    return ok(this.machine(id).services!.replicas.partition(topic, asPartitionIndex(0)));
  }

  /** Waits until only the active segments are on the disks. */
  async offload(topic = 'orders'): Promise<void> {
    await this.until(() =>
      this.brokers.every(
        ({ id, isRunning }) => !isRunning || this.replica(id, topic).log!.segmentCount === 1,
      ),
    );
    await this.time.advance(100);
  }

  async offsetAt(timestamp: bigint): Promise<bigint> {
    const query = { topic: 'orders', partition: asPartitionIndex(0), timestamp };
    const [found] = (
      await this.use(client => listOffsets(client, [query], { isolationLevel: 'read_uncommitted' }))
    ).values();
    return ok(found!).offset;
  }

  /** Fetches topics from offset 0 in one request. @returns the topics that had records */
  async fetch(...names: string[]): Promise<string[]> {
    const topics = names.map(topic => ({
      topic,
      partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 10_000 }],
    }));
    const { responses } = await this.ask(
      1,
      Fetch,
      { maxWaitMs: 0, minBytes: 0, isolationLevel: 1, topics, forgottenTopicsData: [] },
      { maxVersion: 12 },
    );
    return responses
      .filter(({ partitions }) => (partitions[0]!.records?.[0]?.length ?? 0) > 0)
      .map(({ topic }) => topic);
  }
}
