import { murmur2 } from '../../client/producer/partitioner.ts';
import type { TopicImage } from '../../metadata/image/topics_image.ts';
import type { Failure } from '../../model/failure.ts';
import { REMOTE_METADATA_TOPIC } from '../../model/topic_name.ts';
import { type TierParts, unavailable } from '../tier_parts.ts';
import { CatalogShard } from './catalog_shard.ts';
import type { TieredPartition } from './remote_segments.ts';

/** The catalog of remote segments: the topic `__remote_log_metadata`, as far as this broker needs it. */
export class Catalog {
  readonly #parts: TierParts;
  #topicId: string | undefined;
  readonly #shards = new Map<number, CatalogShard>();

  constructor(parts: TierParts) {
    this.#parts = parts;
  }

  get topic(): TopicImage | undefined {
    return this.#parts.image().topics.byName(REMOTE_METADATA_TOPIC);
  }

  shardOf(partition: Omit<TieredPartition, 'name'>): CatalogShard | Failure {
    const { topic } = this;
    if (topic === undefined) return unavailable(`${REMOTE_METADATA_TOPIC} does not exist yet`);
    return this.#shard(topic, hashOf(partition) % topic.partitions.length);
  }

  /** The shards whose partitions this broker leads. */
  ledShards(): CatalogShard[] {
    const { topic } = this;
    return (
      topic?.partitions.flatMap(({ leader }, index) =>
        leader === this.#parts.nodeId ? [this.#shard(topic, index)] : [],
      ) ?? []
    );
  }

  /** The shard of a replica, if it belongs to the present topic and is loaded. */
  loadedShard({
    index,
    topicId,
  }: {
    readonly index: number;
    readonly topicId: string;
  }): CatalogShard | undefined {
    const shard = topicId === this.#topicId ? this.#shards.get(index) : undefined;
    return shard?.isLoaded === true ? shard : undefined;
  }

  #shard({ id }: TopicImage, index: number): CatalogShard {
    if (this.#topicId !== id) this.#shards.clear();
    this.#topicId = id;
    if (!this.#shards.has(index)) this.#shards.set(index, new CatalogShard(this.#parts, id, index));
    return this.#shards.get(index)!;
  }
}

/** Kafka's hash: murmur2 of Java's hash code of the low half of the id, its high half, and the index. */
function hashOf({ id, partition }: Omit<TieredPartition, 'name'>): number {
  const bytes = Buffer.from(id, 'base64url');
  const halfAt = (position: number) => bytes.readInt32BE(position) ^ bytes.readInt32BE(position + 4);
  bytes.writeInt32BE(
    [halfAt(8), halfAt(0), partition].reduce((hash, part) => (Math.imul(hash, 31) + part) | 0, 1),
  );
  return murmur2(bytes.subarray(0, 4)) & 0x7fff_ffff;
}
