import { FetchedRecords } from '../../../client/consumer/fetched_records.ts';
import { partitionKey, type TopicPartition } from '../../../client/topic_partition.ts';
import { brokerNode } from '../../../handlers/cluster_view.ts';
import type { MetadataImage } from '../../../metadata/image/metadata_image.ts';
import { failed } from '../../../model/failure.ts';
import { asOffset, asPartitionIndex, NO_NODE, type NodeId } from '../../../model/ids.ts';
import { MAX_WATCHED_GROUP_PARTITIONS } from '../../../model/limits.ts';
import { Pacer } from '../../../model/pacer.ts';
import type { Clock } from '../../../model/ports.ts';
import { type FetchedPartition, fetchOnce, unlessRefused } from '../../../peers/partition_reads.ts';
import type { PeerSender } from '../../../peers/peer_sender.ts';
import type { ClusterOffsets } from '../../cluster_offsets.ts';

/** The offset of the first record that a consumer at `offset` would get, or a lower bound of it. */
export type NextRecord = (topic: string, partition: number, offset: bigint) => bigint;

interface RecordSearchOptions {
  readonly peers: PeerSender;
  readonly clock: Clock;
  readonly image: () => MetadataImage;
  /** `inter.broker.listener.name` */
  readonly listenerName: () => string;
  readonly offsets: ClusterOffsets;
}

interface Search extends TopicPartition {
  /** No record lies between the start of the search and this offset. */
  position: bigint;
  isFound: boolean;
  /** The high watermark, if an open transaction holds back everything from the position on. */
  blockedUntil: bigint | undefined;
  /** Grows with each fetch: most searches end at the first batch, and a few cross large aborted transactions. */
  maxBytes: number;
}

const FIRST_BYTES = 1024;
const RESPONSE_BYTES = 4 * 1024 * 1024;
const PARTITIONS_A_FETCH = 1_000;
/** After this many fetches from a broker, the rest is left to the next round. */
const MAX_ROUND_FETCHES = 20;
const TIMEOUT_MS = 5_000;

/**
 * Finds out whether the lag of a group consists of records. Offsets also count transaction markers and aborted or deleted
 * records, which a consumer never gets and so never commits. The search reads as a consumer with read_committed does, and
 * only where an alert depends on it. Offsets that it has not read count as records.
 */
export class RecordSearch {
  readonly #options: RecordSearchOptions;
  #searches = new Map<string, Search>();
  /** The searches that were asked for since the last round. The others are dropped. */
  #wanted = new Map<string, Search>();

  constructor(options: RecordSearchOptions) {
    this.#options = options;
  }

  /** Answers from what is known, and leaves the rest to the next {@link run}. */
  readonly nextRecord: NextRecord = (topic, partition, offset) => {
    const { image, offsets } = this.#options;
    const oldest = offsets.lastKnown(topic, partition)?.oldest ?? 0n;
    const position = offset > oldest ? offset : oldest;
    const key = `${image().topics.byName(topic)?.id} ${partition} ${position}`;
    const search = this.#searches.get(key) ?? {
      topic,
      partition: asPartitionIndex(partition),
      position,
      isFound: false,
      blockedUntil: undefined,
      maxBytes: FIRST_BYTES,
    };
    if (this.#wanted.size < MAX_WATCHED_GROUP_PARTITIONS) this.#wanted.set(key, search);
    return search.blockedUntil ?? search.position;
  };

  /** Continues the open searches. @returns whether there were any */
  async run(): Promise<boolean> {
    const { image, offsets } = this.#options;
    this.#searches = this.#wanted;
    this.#wanted = new Map();
    const byLeader = new Map<NodeId, Set<Search>>();
    for (const search of this.#searches.values()) {
      const { isFound, partition, position, topic } = search;
      if (isFound || position >= (offsets.of(topic, partition)?.end ?? 0n)) continue;
      const leader = image().topics.byName(topic)?.partitions[partition]?.leader ?? NO_NODE;
      byLeader.set(leader, (byLeader.get(leader) ?? new Set<Search>()).add(search));
    }
    await Promise.all(Array.from(byLeader, ([leader, open]) => this.#searchAt(leader, open)));
    return byLeader.size > 0;
  }

  async #searchAt(leader: NodeId, open: Set<Search>): Promise<void> {
    const { clock, image, listenerName, peers } = this.#options;
    const endpoint = brokerNode(image(), leader, listenerName());
    if (endpoint === undefined) return;
    const pacer = new Pacer(clock);
    for (let fetches = 0; fetches < MAX_ROUND_FETCHES && open.size > 0; fetches++) {
      const asked = [...takeForFetch(open).values()];
      const answers = await fetchOnce(
        { peers, endpoint, timeoutMs: TIMEOUT_MS },
        asked.map(({ maxBytes, partition, position, topic }) => ({
          topic,
          partition,
          offset: position,
          maxBytes,
        })),
        { maxBytes: RESPONSE_BYTES, onlyCommitted: true },
      );
      if (answers.every(failed)) return;
      for (const [at, search] of asked.entries()) {
        const answer = unlessRefused(answers[at]!);
        if (!failed(answer) && advance(search, answer)) open.add(search);
        if (pacer.step()) await pacer.rest();
      }
    }
  }
}

/** Removes the first searches from the queue, one for each partition. */
function takeForFetch(open: Set<Search>): ReadonlyMap<string, Search> {
  const taken = new Map<string, Search>();
  for (const search of open) {
    if (taken.size === PARTITIONS_A_FETCH) break;
    if (taken.has(partitionKey(search))) continue;
    taken.set(partitionKey(search), search);
    open.delete(search);
  }
  return taken;
}

/** @returns whether the search needs another fetch */
function advance(search: Search, answer: FetchedPartition): boolean {
  const records = new FetchedRecords({
    name: partitionKey(search),
    bytes: Buffer.concat(answer.records ?? []),
    abortedTransactions: answer.abortedTransactions,
    position: asOffset(search.position),
    checksCrcs: false,
  });
  const record = records.next();
  // A batch that can't be decoded stops consumers too, so it counts as a record.
  search.isFound = record !== undefined;
  search.position = record === undefined || failed(record) ? records.position : record.offset;
  search.maxBytes = Math.min(RESPONSE_BYTES, search.maxBytes * 4);
  const isAtEnd = !search.isFound && search.position >= answer.lastStableOffset;
  search.blockedUntil = isAtEnd && answer.highWatermark > search.position ? answer.highWatermark : undefined;
  return !search.isFound && !isAtEnd;
}
