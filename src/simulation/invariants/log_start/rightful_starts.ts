import type { MetadataImage } from '../../../metadata/image/metadata_image.ts';
import { topicIdsInUse } from '../../../metadata/tiered_topics.ts';
import { REMOTE_METADATA_TOPIC, SHARE_STATE_TOPIC } from '../../../model/topic_name.ts';
import type { Partition } from '../../../replica/partition.ts';
import { WORLD_START_MS } from '../../simulated_clock.ts';
import type { SegmentFile } from '../../simulated_log_files.ts';
import type { SimulatedTime } from '../../simulated_time.ts';
import type { SimulatedStore } from '../../store/simulated_store.ts';
import { remoteSegmentsOf } from '../../stored_batches.ts';
import type { Coverage } from '../../world/coverage.ts';
import type { WorldNode } from '../../world/world_node.ts';
import { endOfCatalog } from './catalog_end.ts';
import { endBySize, endByTime, endOfExpiry, endOfShareState, readLog } from './rightful_ends.ts';

/** The default of `clock.max.skew.ms`: a node can't notice that its clock is ahead by less. */
const MAX_UNNOTICED_SKEW_MS = 30_000;
/** A node that starts without peers believes that it was down for up to this long. */
const MAX_PLAUSIBLE_DOWNTIME_MS = 3_600_000;
/** Stands for the high watermark in DeleteRecords. */
const ALL_RECORDS = -1n;

interface Cluster {
  readonly time: SimulatedTime;
  readonly store: SimulatedStore;
  readonly nodes: readonly WorldNode[];
  readonly controllers: readonly WorldNode[];
  readonly coverage: Coverage;
  /** The newest metadata of any node. */
  readonly image: MetadataImage | undefined;
  fail(text: string): void;
}

/** A topic of this cluster or another one. */
interface Source {
  readonly starts: RightfulStarts;
  readonly topic: string;
}

/** One partition of a DeleteRecords request. */
export interface Deletion {
  readonly topic: string;
  readonly index: number;
  readonly offset: bigint;
}

/** The offsets up to which a partition's records may be deleted, or must be. All of them only rise. */
export class Rights {
  readonly topic: string;
  readonly topicId: string;
  readonly index: number;
  /** The highest rightful log start that was derived so far. */
  start = 0n;
  /** The same for the offset below which tombstones and markers have expired. */
  expiryEnd = 0n;
  /** The highest high watermark of a leader. */
  committedEnd = 0n;
  /** By leader epoch: the log start of its leader. */
  readonly leaderStarts = new Map<number, bigint>();
  /** The highest offset that DeleteRecords has confirmed. Leaders from this epoch on must not start below it. */
  deleted = { offset: 0n, leaderEpoch: 0, missedBy: new Set<number>() };
  /** By node: when a leader last had it as fenced; infinite while one does. */
  readonly fencedAtMs = new Map<number, number>();
  /** By node: the files of its replica after its last event. They stay readable when the node deletes them. */
  readonly files = new Map<number, readonly SegmentFile[]>();
  /** The lowest limits that the topic has had with the policy `delete`. A node that is cut off may still apply them. */
  retentionMs = Infinity;
  retentionBytes = Infinity;
  wasCompacted = false;
  wasTiered = false;
  wasTierDeleted = false;

  constructor({ topic, topicId, index }: Partition) {
    this.topic = topic;
    this.topicId = topicId;
    this.index = index;
  }

  noteSettings(config: Partition['config']): void {
    const { cleanupPolicy, retentionBytes, retentionMs } = config;
    this.wasCompacted ||= cleanupPolicy.compact;
    this.wasTiered ||= config.remoteStorageEnable;
    this.wasTierDeleted ||= config.remoteLogDeleteOnDisable && !config.remoteStorageEnable;
    if (!cleanupPolicy.delete) return;
    if (retentionMs >= 0) this.retentionMs = Math.min(this.retentionMs, retentionMs);
    if (retentionBytes >= 0) this.retentionBytes = Math.min(this.retentionBytes, retentionBytes);
  }
}

/**
 * Derives how far the partitions of a cluster may start, without asking a broker what it has decided. These are all reasons:
 *
 * - a client has sent DeleteRecords;
 * - `retention.ms`, by the timestamps in the files and the true time;
 * - `retention.bytes`, by the sizes in the files and the tier;
 * - the tier was switched off with `remote.log.delete.on.disable`;
 * - the topic is gone, also from the trash, and its tier with it, but a leader has older metadata;
 * - the topic is a mirror or a restore of one that may start there;
 * - later snapshots have replaced the records of `__share_group_state` or `__remote_log_metadata`.
 *
 * The metadata log is no partition. The quorum's invariants check that its snapshots have what it has deleted.
 */
export class RightfulStarts {
  readonly #cluster: Cluster;
  /** By topic id and index, oldest first. */
  readonly #rights = new Map<string, Rights>();
  /** The requests that a broker may still carry out, with the time at which they were sent. */
  readonly #underWay = new Map<Deletion, number>();
  /** By the name of a topic that an operator has had copied from another one. */
  readonly #sources = new Map<string, Source>();
  /** How far the clock of a node has been ahead, as far as it need not notice. */
  #aheadMs = 0;
  readonly #started = new WeakSet<object>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  of(partition: Partition): Rights {
    const key = `${partition.topicId} ${partition.index}`;
    const rights = this.#rights.get(key) ?? new Rights(partition);
    this.#rights.set(key, rights);
    return rights;
  }

  noteClock(node: WorldNode): void {
    const { process, wallSkewMs } = node;
    const isStarting = !this.#started.has(process!);
    if (isStarting) this.#started.add(process!);
    if (wallSkewMs <= this.#aheadMs) return;
    const { controllers, coverage, nodes } = this.#cluster;
    const mayBeAlone = () =>
      controllers.every(each => each === node) &&
      wallSkewMs <= MAX_PLAUSIBLE_DOWNTIME_MS &&
      coverage.exempts('short downtime');
    const agrees = (other: WorldNode) =>
      other !== node && Math.abs(other.wallSkewMs - wallSkewMs) <= MAX_UNNOTICED_SKEW_MS;
    const isUnnoticed =
      wallSkewMs <= MAX_UNNOTICED_SKEW_MS ||
      (nodes.some(agrees) && coverage.exempts('agreeing clocks')) ||
      (isStarting && mayBeAlone());
    this.#aheadMs = Math.max(this.#aheadMs, isUnnoticed ? wallSkewMs : MAX_UNNOTICED_SKEW_MS);
  }

  /** An operator has asked for a mirror or a restore of `source` under this name. */
  noteCopy(topic: string, source: Source): void {
    this.#sources.set(topic, source);
  }

  noteSent(deletion: Deletion): void {
    this.#underWay.set(deletion, this.#cluster.time.nowMs);
  }

  /** @param lowWatermark undefined if the answer is an error */
  noteAnswered(deletion: Deletion, lowWatermark: bigint | undefined): void {
    const sentMs = this.#underWay.get(deletion)!;
    this.#underWay.delete(deletion);
    const named = this.#named(deletion.topic, deletion.index);
    for (const rights of named) rights.start = maximum(rights.start, endOf(deletion, rights));
    // Without invariants no partition is known.
    if (lowWatermark === undefined || named.length === 0) return;
    const offset = deletion.offset === ALL_RECORDS ? lowWatermark : deletion.offset;
    for (const rights of named.toReversed()) {
      const epochs = [...rights.leaderStarts].filter(([, start]) => start >= offset).map(([epoch]) => epoch);
      if (epochs.length === 0) continue;
      const missedBy = new Set([...rights.fencedAtMs].filter(([, ms]) => ms >= sentMs).map(([id]) => id));
      if (offset > rights.deleted.offset)
        rights.deleted = { offset, leaderEpoch: Math.max(...epochs), missedBy };
      return;
    }
    const name = `${deletion.topic}-${deletion.index}`;
    this.#cluster.fail(`DeleteRecords has succeeded, but no leader of ${name} has started at ${offset}`);
  }

  /**
   * Raises the offsets of `rights` as far as the reasons allow now.
   * @param files the present files of the replica in question
   * @param originId the topic from whose trash the partition was undeleted
   */
  derive(rights: Rights, files: readonly SegmentFile[], originId: string | undefined): void {
    const { topic, index } = rights;
    const source = this.#sources.get(topic);
    const origin = originId === undefined ? undefined : this.#rights.get(`${originId} ${index}`);
    const sources = source === undefined ? [] : source.starts.#named(source.topic, index);
    for (const { start, expiryEnd } of origin === undefined ? sources : [origin, ...sources]) {
      rights.start = maximum(rights.start, start);
      rights.expiryEnd = maximum(rights.expiryEnd, expiryEnd);
    }
    for (const deletion of this.#underWay.keys()) {
      if (deletion.topic === topic && deletion.index === index)
        rights.start = maximum(rights.start, endOf(deletion, rights));
    }
    const { image } = this.#cluster;
    if (rights.wasTiered && image !== undefined && !topicIdsInUse(image).has(rights.topicId))
      rights.wasTierDeleted = true;
    // Replicas compact at different times, and any of them may have led.
    for (const each of [...rights.files.values(), files]) this.#deriveFromFiles(rights, each);
  }

  #deriveFromFiles(rights: Rights, files: readonly SegmentFile[]): void {
    const { image, store, time } = this.#cluster;
    const { topic, topicId, index: partition, start: from, wasCompacted } = rights;
    const log = readLog(files, remoteSegmentsOf(store, { topic, topicId, partition }).flat());
    const nowMs = WORLD_START_MS + time.nowMs + this.#aheadMs;
    rights.start = [
      endByTime(log, { from, beforeMs: nowMs - rights.retentionMs, mayHaveGaps: wasCompacted }),
      endBySize(log, rights.retentionBytes),
      rights.wasTierDeleted ? (files[0]?.baseOffset ?? 0n) : 0n,
      topic === SHARE_STATE_TOPIC ? endOfShareState(files, rights.committedEnd) : 0n,
      topic === REMOTE_METADATA_TOPIC && image !== undefined
        ? endOfCatalog(files, rights.committedEnd, topicIdsInUse(image))
        : 0n,
    ].reduce(maximum);
    if (wasCompacted) rights.expiryEnd = maximum(rights.expiryEnd, endOfExpiry(log, nowMs));
  }

  /** Clients name topics, and a name may have had several ids. */
  #named(topic: string, index: number): Rights[] {
    return [...this.#rights.values()].filter(each => each.topic === topic && each.index === index);
  }
}

function endOf({ offset }: Deletion, { committedEnd }: Rights): bigint {
  return offset === ALL_RECORDS || offset > committedEnd ? committedEnd : offset;
}

const maximum = (left: bigint, right: bigint) => (left > right ? left : right);
