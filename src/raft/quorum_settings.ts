import type { MetadataRetention } from './replication/raft_log.ts';

/** The quorum's settings, by Kafka's names. Times are milliseconds. */
export interface QuorumSettings {
  /**
   * `controller.quorum.election.timeout.ms`: a voter without a leader starts an election after one to two times this.
   */
  readonly electionTimeoutMs: number;
  /** `controller.quorum.election.backoff.max.ms`: the longest backoff after a lost election. */
  readonly electionBackoffMaxMs: number;
  /**
   * `controller.quorum.fetch.timeout.ms`: how long a follower waits for a response of the leader before an election.
   */
  readonly fetchTimeoutMs: number;
  /** `controller.quorum.request.timeout.ms`: how long any request of the quorum may take. */
  readonly requestTimeoutMs: number;
  /** `controller.quorum.retry.backoff.ms`: the backoff after a failed request, doubled up to eight times this. */
  readonly retryBackoffMs: number;
  /** `controller.quorum.auto.join.enable`: whether a controller that is not a voter asks to become one. */
  readonly autoJoin: boolean;
  /** `controller.quorum.fetch.max.bytes`: the size of one fetch of records. A single batch may be larger. */
  readonly fetchMaxBytes: number;
  /** `controller.quorum.fetch.snapshot.max.bytes`: the size of one fetch of a snapshot. */
  readonly snapshotFetchMaxBytes: number;
  readonly retention: MetadataRetention;
}

/** The defaults of Kafka 4.4. */
export const DEFAULT_QUORUM_SETTINGS: QuorumSettings = {
  electionTimeoutMs: 1_000,
  electionBackoffMaxMs: 1_000,
  fetchTimeoutMs: 2_000,
  requestTimeoutMs: 2_000,
  retryBackoffMs: 20,
  autoJoin: false,
  fetchMaxBytes: 1024 * 1024,
  snapshotFetchMaxBytes: 1024 * 1024,
  retention: { maxBytes: 100 * 1024 * 1024, maxAgeMs: 7 * 24 * 3_600_000 },
};

/** Time for which the leader may hold a fetch while there is nothing new; less when the fetch timeout is short. */
export const FETCH_MAX_WAIT_MS = 500;

/** The versions of the quorum's protocol that this node supports. */
export const SUPPORTED_KRAFT_VERSIONS = { min: 0, max: 1 } as const;

export const METADATA_TOPIC = '__cluster_metadata';
/** The same in every cluster. */
export const METADATA_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAQ';
export const METADATA_PARTITION = 0;
