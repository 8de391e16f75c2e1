import { readGroupRecord } from '../../../group/group_records.ts';
import { type BrokerNode, brokerNode } from '../../../handlers/cluster_view.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../../messages/02_list_offsets.ts';
import type { MetadataImage } from '../../../metadata/image/metadata_image.ts';
import { Errors } from '../../../model/error_codes.ts';
import { failed } from '../../../model/failure.ts';
import { asOffset } from '../../../model/ids.ts';
import { MAX_COORDINATOR_BATCH_BYTES } from '../../../model/limits.ts';
import { Pacer } from '../../../model/pacer.ts';
import type { Clock } from '../../../model/ports.ts';
import { GROUP_OFFSETS_TOPIC } from '../../../model/topic_name.ts';
import { askOffsets, fetchOnce, type Peer } from '../../../peers/partition_reads.ts';
import type { PeerSender } from '../../../peers/peer_sender.ts';
import { eachRecord } from '../../../records/read_records.ts';
import { splitBatches } from '../../../records/split_batches.ts';
import type { ClusterOffsets } from '../../cluster_offsets.ts';
import type { CommitWindows } from './commit_windows.ts';

interface CommitTailOptions {
  readonly peers: PeerSender;
  readonly clock: Clock;
  readonly image: () => MetadataImage;
  /** `inter.broker.listener.name` */
  readonly listenerName: () => string;
  readonly offsets: ClusterOffsets;
  readonly windows: CommitWindows;
}

const TIMEOUT_MS = 5000;
/** A new active controller reads the commits of this time, so that it can judge groups at once. */
const PAST_MS = 1_800_000;
const PARTITION_BYTES = 1024 * 1024;
const RESPONSE_BYTES = 8 * 1024 * 1024;
/** After this many fetches from a broker, the rest is left to the next round. */
const MAX_ROUND_FETCHES = 20;

/**
 * Reads the commits of all groups from `__consumer_offsets`, as Burrow does. Unlike OffsetFetch, this shows each commit
 * with its time, also when the offset stays the same. Offsets of aborted transactions are included.
 */
export class CommitTail {
  readonly #options: CommitTailOptions;
  /** The next offset to read in each partition of `__consumer_offsets`. */
  readonly #next = new Map<number, bigint>();
  #isCaughtUp = false;

  constructor(options: CommitTailOptions) {
    this.#options = options;
  }

  /** Whether the end of every partition has been reached at least once. */
  get isCaughtUp(): boolean {
    return this.#isCaughtUp;
  }

  reset(): void {
    this.#next.clear();
    this.#isCaughtUp = false;
    this.#options.windows.clear();
  }

  /** Reads the new commits. Partitions of a broker that does not answer are read in the next round. */
  async run(): Promise<void> {
    const { image, listenerName } = this.#options;
    const byLeader = new Map<BrokerNode, number[]>();
    const nodes = new Map<number, BrokerNode | undefined>();
    const topic = image().topics.byName(GROUP_OFFSETS_TOPIC);
    for (const [index, { leader }] of (topic?.partitions ?? []).entries()) {
      if (!nodes.has(leader)) nodes.set(leader, brokerNode(image(), leader, listenerName()));
      const node = nodes.get(leader);
      if (node === undefined) continue;
      const led = byLeader.get(node);
      if (led === undefined) byLeader.set(node, [index]);
      else led.push(index);
    }
    const results = await Promise.all([...byLeader].map(([node, led]) => this.#readFrom(node, led)));
    if (results.every(isDone => isDone)) this.#isCaughtUp = true;
  }

  /** @returns whether the end of all partitions was reached */
  async #readFrom(node: BrokerNode, partitions: readonly number[]): Promise<boolean> {
    const unknown = partitions.filter(index => !this.#next.has(index));
    if (unknown.length > 0) await this.#findStart(node, unknown);
    for (let round = 0; round < MAX_ROUND_FETCHES; round++) {
      const known = partitions.filter(index => this.#next.has(index));
      const progress = await this.#fetch(node, known);
      if (progress === undefined) return false;
      if (progress === 0) return known.length === partitions.length;
    }
    return false;
  }

  /** Begins at the first commit of the last half hour, or at the end of a partition without one. */
  async #findStart(node: BrokerNode, partitions: readonly number[]): Promise<void> {
    const sinceMs = BigInt(this.#options.clock.nowMs() - PAST_MS);
    const since = await this.#offsetsAt(node, partitions, sinceMs);
    const ends = await this.#offsetsAt(node, partitions, LATEST_TIMESTAMP);
    for (const [at, index] of partitions.entries()) {
      const found = since[at]!;
      const start = !failed(found) && found >= 0n ? found : ends[at]!;
      if (!failed(start)) this.#next.set(index, start);
    }
  }

  #peer(endpoint: BrokerNode): Peer {
    return { peers: this.#options.peers, endpoint, timeoutMs: TIMEOUT_MS };
  }

  #offsetsAt(node: BrokerNode, partitions: readonly number[], timestamp: bigint) {
    const asked = partitions.map(partition => ({ topic: GROUP_OFFSETS_TOPIC, partition }));
    return askOffsets(this.#peer(node), asked, { timestamp });
  }

  /** @returns how many partitions had new commits; undefined when the broker did not answer */
  async #fetch(node: BrokerNode, partitions: readonly number[]): Promise<number | undefined> {
    if (partitions.length === 0) return 0;
    const reads = partitions.map(partition => ({
      topic: GROUP_OFFSETS_TOPIC,
      partition,
      offset: this.#next.get(partition)!,
      maxBytes: PARTITION_BYTES,
    }));
    const answers = await fetchOnce(this.#peer(node), reads, {
      maxBytes: RESPONSE_BYTES,
      onlyCommitted: true,
    });
    if (answers.every(failed)) return undefined;
    let moved = 0;
    for (const answer of answers) {
      if (failed(answer)) continue;
      const { partitionIndex, errorCode, records } = answer;
      if (errorCode === Errors.OFFSET_OUT_OF_RANGE) await this.#startAgain(node, partitionIndex);
      if (errorCode !== Errors.NONE) continue;
      const before = this.#next.get(partitionIndex);
      await this.#read(partitionIndex, Buffer.concat(records ?? []));
      if (this.#next.get(partitionIndex) !== before) moved++;
    }
    return moved;
  }

  async #startAgain(node: BrokerNode, partition: number): Promise<void> {
    const [start] = await this.#offsetsAt(node, [partition], EARLIEST_TIMESTAMP);
    if (!failed(start)) this.#next.set(partition, start!);
  }

  async #read(partition: number, bytes: Buffer): Promise<void> {
    const pacer = new Pacer(this.#options.clock);
    const { batches } = splitBatches(bytes);
    const from = this.#next.get(partition)!;
    for (const batch of batches) {
      if (pacer.step()) await pacer.rest();
      // After a reset in between, everything is read again.
      if (!this.#next.has(partition)) return;
      // Records that can't be decoded are skipped: alerts are no reason to stop.
      if (!batch.isControl)
        eachRecord(batch, MAX_COORDINATOR_BATCH_BYTES, ({ offset, key, value }) => {
          if (offset >= from && key !== null) this.#take({ key, value });
        });
      const after = batch.lastOffset + 1n;
      if (after > this.#next.get(partition)!) this.#next.set(partition, after);
    }
  }

  #take(record: { readonly key: Buffer; readonly value: Buffer | null }): void {
    const { windows, offsets } = this.#options;
    const said = readGroupRecord(record, asOffset(0n));
    if (failed(said) || said.kind !== 'offset') return;
    const { group, topic, partition } = said.key;
    const of = { group, topic, partition };
    if (said.value === undefined) {
      windows.remove(of);
      return;
    }
    const { offset, commitTimestampMs } = said.value;
    const end = offsets.of(topic, partition)?.end;
    const lag = end === undefined ? undefined : end > offset ? end - offset : 0n;
    windows.add(of, { offset, atMs: commitTimestampMs, lag });
  }
}
