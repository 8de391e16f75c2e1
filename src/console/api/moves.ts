import type { MoveReason } from '../../model/move_reason.ts';
import type { Int64, Outcome } from './common.ts';

/**
 * `POST /api/v1/topics/:name/moves` → {@link Moves}: moves replicas of a topic to chosen brokers. Replicas that are
 * there already stay. Needs the role admin with `execute`. `GET /api/v1/topics/:name` has the progress, and
 * `DELETE /api/v1/topics/:name/moves` → Outcomes cancels all moves of the topic.
 */
export interface MovesRequest {
  /** Default: all. */
  readonly partitions?: readonly number[];
  /** Default: all that are alive. */
  readonly brokers?: readonly number[];
  /** The new number of replicas of each partition. Default: unchanged. */
  readonly replicationFactor?: number;
  /** Without it, the answer is a preview. */
  readonly execute?: boolean;
}

export interface Moves {
  readonly isExecuted: boolean;
  /** Only partitions that change. */
  readonly partitions: readonly PartitionMove[];
}

export interface PartitionMove {
  readonly partition: number;
  readonly before: readonly number[];
  /** The preferred leader first. */
  readonly replicas: readonly number[];
  /** Bytes that the new replicas have to copy; null if they are unknown. */
  readonly bytes: Int64 | null;
  readonly error: string | null;
}

/** A change of a partition's replicas, or only of their order. */
export interface ReplicaChange {
  readonly topic: string;
  readonly partition: number;
  readonly before: readonly number[];
  /** The preferred leader first. */
  readonly replicas: readonly number[];
  /** Null for an operator's own reassignment. */
  readonly reason: MoveReason | null;
  /** Bytes that the new replicas have to copy in all; null if they are unknown. */
  readonly bytes: Int64 | null;
}

/**
 * `GET /api/v1/moves?offset=&limit=&order=&filter=` → Page: the running moves of the topics that the visitor may
 * describe, by topic and partition. `before` has rising ids, since the metadata does not keep the former order.
 */
export interface RunningMove extends ReplicaChange {
  /** The part of `bytes` that the new replicas have; null if it is unknown. */
  readonly copiedBytes: Int64 | null;
}

/**
 * `POST /api/v1/rebalance/preview`: the plan of `odradek cluster rebalance`. It changes nothing, and takes about five
 * seconds, in which traffic is measured. Requests during that time get the same plan.
 */
export interface RebalancePreview {
  readonly brokers: readonly PlannedBroker[];
  /** The first 20,000 moves of topics that the visitor may describe, in the order in which they would start. */
  readonly moves: readonly ReplicaChange[];
  /** The number of all moves, also of those that are not listed. */
  readonly total: number;
  /** Bytes that all moves copy. */
  readonly bytes: Int64;
  /** Sentences about the brokers and partitions that the plan has to leave out. */
  readonly remarks: readonly string[];
}

export interface PlannedBroker {
  readonly id: number;
  readonly rack: string | null;
  readonly before: PlannedLoad;
  readonly after: PlannedLoad;
}

export interface PlannedLoad {
  readonly replicas: number;
  /** Partitions that prefer the broker as their leader. */
  readonly leaders: number;
  readonly sizeBytes: Int64;
  /** To and from clients. Null in a cluster of one broker, where it is not measured. */
  readonly bytesPerSecond: number | null;
}

/**
 * `POST /api/v1/elect-leaders` → {@link Election}: makes the preferred replicas leaders, where they are in sync. Needs
 * the role admin.
 */
export interface ElectionRequest {
  /** Default: all topics. */
  readonly topic?: string;
}

export interface Election {
  /** Partitions that still have another leader, at most 100. */
  readonly failures: readonly Outcome[];
  readonly failed: number;
}

/** `DELETE /api/v1/brokers/:id` → 204: unregisters a broker that has stopped and has no replicas. Needs the role admin. */

/** `DELETE /api/v1/quorum/voters/:id` → {@link Voters}: removes a controller from the quorum. Needs the role admin. */
export interface Voters {
  readonly voters: readonly number[];
}
