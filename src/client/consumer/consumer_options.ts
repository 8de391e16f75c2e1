import type { IsolationLevel } from '../list_offsets.ts';

/** Where to start without a position, or when the log does not contain it any more. */
type OffsetReset = 'earliest' | 'latest' | 'none';

/** The defaults are Kafka's. */
export interface ConsumerOptions {
  readonly isolationLevel: IsolationLevel;
  /** `auto.offset.reset`. */
  readonly offsetReset: OffsetReset;
  /** `fetch.max.wait.ms`. */
  readonly fetchMaxWaitMs: number;
  /** `fetch.min.bytes`. */
  readonly fetchMinBytes: number;
  /** `fetch.max.bytes`: the records of one fetch. Memory holds one fetch of each broker; a larger batch comes whole. */
  readonly fetchMaxBytes: number;
  /** `max.partition.fetch.bytes`. */
  readonly maxPartitionFetchBytes: number;
  /** `check.crcs`. */
  readonly checksCrcs: boolean;
}

export const DEFAULT_CONSUMER_OPTIONS: ConsumerOptions = {
  isolationLevel: 'read_uncommitted',
  offsetReset: 'latest',
  fetchMaxWaitMs: 500,
  fetchMinBytes: 1,
  fetchMaxBytes: 52_428_800,
  maxPartitionFetchBytes: 1_048_576,
  checksCrcs: true,
};
