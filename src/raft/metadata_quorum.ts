import type { Failure } from '../model/failure.ts';
import type { LeaderEpoch, NodeId, Offset } from '../model/ids.ts';

/*
 * The interface of the quorum for the state machine that uses it: a log of records that the voters agree on. The state
 * machine is the controller; the quorum does not look into the records.
 */

export interface LeaderAndEpoch {
  /** Undefined while the epoch has no leader, or none is known. */
  readonly leaderId: NodeId | undefined;
  readonly epoch: LeaderEpoch;
}

/** A committed batch. */
export interface CommittedBatch {
  readonly baseOffset: Offset;
  readonly lastOffset: Offset;
  readonly epoch: LeaderEpoch;
  /** When the leader appended it, in wall-clock milliseconds. */
  readonly appendedMs: bigint;
  /** The values of the records, without the quorum's own control records. May be empty. */
  readonly values: readonly Buffer[];
  readonly sizeBytes: number;
}

/** A snapshot of the state before `endOffset`. `epoch` is that of the last record in it. */
export interface SnapshotId {
  readonly endOffset: Offset;
  readonly epoch: LeaderEpoch;
}

/** Receives what the quorum has committed, in order, one call at a time. */
export interface QuorumListener {
  /** Whether the listener gets committed records before they are durable on this node, if its disk is slow. */
  readonly readsAhead?: boolean;
  /** These batches were committed. They continue where the last call ended. */
  committed(batches: readonly CommittedBatch[]): void;
  /** Discard the state and load this snapshot instead. The records after it come through {@link committed}. */
  loadSnapshot(id: SnapshotId, values: readonly Buffer[]): void;
  /**
   * The leader or the epoch changed. A node that learns that it leads has already received everything that was
   * committed in earlier epochs, and may propose.
   */
  leaderChanged(leader: LeaderAndEpoch): void;
  /** {@link MetadataQuorum.isHighWatermarkReported} has become true. The listener may have everything already. */
  highWatermarkReported?(): void;
}

export interface MetadataQuorum {
  readonly nodeId: NodeId;
  readonly leaderAndEpoch: LeaderAndEpoch;
  /** Everything before it is committed; undefined until the leader of the epoch has reported it. */
  readonly highWatermark: Offset | undefined;
  /**
   * Whether a leader has reported a high watermark since this node started. Until then {@link highWatermark} comes
   * from the node's own data, and may be far behind.
   */
  readonly isHighWatermarkReported: boolean;
  /** Delivers everything to the listener, from the start of the log or from the latest snapshot on. */
  register(listener: QuorumListener): void;
  /**
   * Appends records as one batch: either all of them are committed or none. They are committed when {@link
   * QuorumListener.committed} delivers the offset, and lost if the leadership ends before that.
   * @returns the offset of the last record; NOT_CONTROLLER when this node does not lead in `epoch`; MESSAGE_TOO_LARGE
   */
  propose(epoch: LeaderEpoch, values: readonly Buffer[]): Offset | Failure;
  /** Resigns the leadership because the state machine can't continue in `epoch`. */
  resign(epoch: LeaderEpoch): void;
  /**
   * Writes a snapshot of the committed state, after which the log before it can be deleted. The state machine calls
   * this when the log has grown enough.
   * @param values the records that make up the state before `endOffset`
   */
  takeSnapshot(endOffset: Offset, values: Iterable<Buffer>): Promise<SnapshotId | Failure>;
}
