import type { Int64, ListQuery } from './common.ts';
import type { MissWarning } from './groups.ts';

/** `GET /api/v1/topics?…` → `Page<Topic>` */
export interface TopicsQuery extends ListQuery {
  /** Default: `name`. */
  readonly sort?:
    | 'name'
    | 'partitions'
    | 'replication'
    | 'records'
    | 'size'
    | 'messagesIn'
    | 'bytesIn'
    | 'bytesOut'
    | 'underReplicated';
  /** Includes internal topics. Default: false. */
  readonly internal?: boolean;
  /** Only topics with offline or under-replicated partitions. */
  readonly unhealthy?: boolean;
}

export interface Topic {
  readonly name: string;
  readonly topicId: string;
  readonly isInternal: boolean;
  readonly partitions: number;
  /** The replication factor of the first partition. */
  readonly replicationFactor: number;
  readonly underReplicated: number;
  readonly underMinIsr: number;
  readonly offline: number;
  /** Present while a restore from a backup has not copied all records. */
  readonly isHalfRestored?: true;
  /** The mirror that copies the topic, and keeps it read-only. */
  readonly mirror?: string;
  /**
   * The distance from the first to the end offsets, at most some seconds old; null until the leaders have answered.
   * Compacted topics have fewer records.
   */
  readonly records: Int64 | null;
  /** Size of all replicas on disk, at most some seconds old; null until the brokers have answered. */
  readonly sizeBytes: Int64 | null;
  /** Bytes in tiered storage, if there are any. */
  readonly remoteBytes?: Int64;
  /** Recent traffic, summed over the nodes that answered (see `History.nodes`); null until there are two samples. */
  readonly rates: TopicRates | null;
  /** Settings that are set for this topic. */
  readonly configs: Readonly<Record<string, string>>;
}

export interface TopicRates {
  readonly messagesInPerSecond: number;
  readonly bytesInPerSecond: number;
  readonly bytesOutPerSecond: number;
}

/** `GET /api/v1/topics/:name` */
export interface TopicDetails extends Topic {
  readonly partitionDetails: readonly Partition[];
  /** Groups with committed offsets in this topic. */
  readonly groups: readonly string[];
  /** The effective `min.insync.replicas`. */
  readonly minInsyncReplicas: number;
}

export interface Partition {
  readonly partition: number;
  /** -1 if the partition has no leader. */
  readonly leader: number;
  readonly leaderEpoch: number;
  /** The preferred leader first. */
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  /** Eligible leader replicas: they are not in sync, but may be elected (KIP-966). */
  readonly elr: readonly number[];
  readonly offlineReplicas: readonly number[];
  readonly addingReplicas: readonly number[];
  readonly removingReplicas: readonly number[];
  /** Bytes that the replicas that are being added have already; null if they are unknown. */
  readonly copiedBytes: Int64 | null;
  readonly isOffline: boolean;
  readonly isUnderReplicated: boolean;
  readonly isUnderMinIsr: boolean;
  /** Null if the leader did not answer. */
  readonly startOffset: Int64 | null;
  /** The offset after the last record that consumers can read. */
  readonly endOffset: Int64 | null;
  /** Size of the leader's replica on disk. */
  readonly sizeBytes: Int64 | null;
  /** Bytes in tiered storage, if there are any. */
  readonly remoteBytes?: Int64;
  /** The timestamp of the first record; null if there is none or it is unknown. */
  readonly earliestTimestampMs: number | null;
}

/**
 * `GET /api/v1/topics/:name/configs` → Configs; `PATCH` with ConfigsChange → Configs after the change. `PATCH` needs
 * the role admin.
 */

/** `POST /api/v1/topics` → 201 {@link CreatedTopic}. Needs the role admin. */
export interface CreateTopicRequest {
  readonly name: string;
  /** Default: the cluster's. */
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly configs?: Readonly<Record<string, string>>;
  readonly validateOnly?: boolean;
}

export interface CreatedTopic {
  readonly name: string;
  readonly partitions: number;
  readonly replicationFactor: number;
}

/** `POST /api/v1/topics/:name/partitions` → 204. Needs the role admin. */
export interface AddPartitionsRequest {
  /** The new number of partitions. */
  readonly count: number;
  readonly validateOnly?: boolean;
}

/** `DELETE /api/v1/topics/:name` → 204. Needs the role admin. */

/** `POST /api/v1/topics/:name/trim` → {@link TrimResult}: deletes the oldest records. Needs the role admin. */
export interface TrimRequest {
  /** Default: all. */
  readonly partitions?: readonly number[];
  /** The first record to keep: an offset, a time, or `end` to delete all. */
  readonly before: { readonly offset: Int64 } | { readonly timeMs: number } | 'end';
}

/** `POST /api/v1/topics/:name/trim/preview` with {@link TrimRequest}. It changes nothing. */
export interface TrimPreview {
  /** The groups that have not read what the trim would delete; null if their coordinators did not answer. */
  readonly misses: readonly MissWarning[] | null;
}

export interface TrimResult {
  readonly partitions: readonly {
    readonly partition: number;
    readonly startOffset: Int64 | null;
    readonly error: string | null;
  }[];
}
