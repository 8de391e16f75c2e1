import type { Failure } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import type { AbortedTransaction } from '../indexes/transaction_index.ts';
import type { EpochEntry } from '../leader_epochs.ts';
import type { LogRead } from '../log_types.ts';
import type { ReadBounds } from '../segments/tail_cache.ts';
import type { FoundTimestamp } from '../timestamp_lookup.ts';

/**
 * `.tiered` marks a log that may start before its first segment. Logs in the trash and stray logs are opened without
 * their topic's settings, and must keep their start and their leader epochs.
 */
export const TIERED_MARK = '.tiered';

/** A result that is there at once if the cache has all that it needs. */
export type Remote<T> = T | Failure | Promise<T | Failure>;

/** The records of a log in tiered storage (KIP-405). Readers get them below the local log start offset. */
export interface RemotePart {
  /** Whether followers have to copy remote records, because no remote segment has the state that they could start with. */
  readonly servesFollowers: boolean;
  /** `remote.fetch.max.wait.ms` */
  readonly fetchWaitMs: number;
  readonly status: RemoteStatus;
  /** The remote segments, also those below the log start offset that wait in the trash. */
  readonly files: readonly RemoteFile[];
  read(startOffset: Offset, bounds: ReadBounds): Remote<LogRead>;
  /** Includes the transactions whose markers are in local segments. */
  abortedTransactions(startOffset: Offset, endOffset: Offset): Remote<readonly AbortedTransaction[]>;
  /** Searches the records below `endOffset`. The default timeout is `remote.list.offsets.request.timeout.ms`. */
  offsetForTimestamp(
    timestamp: bigint,
    endOffset: Offset,
    timeoutMs?: number,
  ): Remote<FoundTimestamp | undefined>;
  /** The offset up to which the tier has the log without a gap; the log start offset if it has nothing. */
  tieredEnd(): Remote<Offset>;
  /** The states with which a follower could start at `offset` or soon after it, the earliest first. */
  startsFrom(offset: Offset): Remote<readonly RemoteStart[]>;
}

export interface RemoteStatus {
  readonly sizeBytes: number;
  readonly segmentCount: number;
  /** The closed segments that the leader has not copied yet, and the reason if copies or deletions fail. */
  readonly work: {
    readonly pendingBytes: number;
    readonly pendingSegments: number;
    readonly problem: string | undefined;
  };
  /** The reason if a recent read has failed. */
  readonly readProblem: string | undefined;
}

export interface RemoteFile {
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly sizeBytes: number;
  readonly read: (offset: Offset) => Remote<LogRead>;
}

/** The end of a remote segment. */
export interface RemoteStart {
  readonly offset: Offset;
  /** The leader epoch of the record before. */
  readonly leaderEpoch: number;
  load(): Remote<LocalStart>;
}

/** The state that follows from the records below `offset`, for a log that lacks them. */
export interface LocalStart {
  readonly offset: Offset;
  readonly epochs: readonly EpochEntry[];
  readonly producerSnapshot: Buffer;
}
