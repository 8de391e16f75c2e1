import type { TransactionProtocol } from '../log/producers/transaction_guards.ts';
import type { ProducerEpoch, ProducerId } from '../model/ids.ts';

/** In the order of the numbers that __transaction_state stores. */
export const TRANSACTION_STATES = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
] as const;

/**
 *     Empty           the producer is initialized and has begun no transaction
 *     Ongoing         the open transaction has partitions or offsets
 *     Prepare…        the end is decided, and some partitions may lack their marker
 *     Complete…       every partition has its marker
 */
export type TransactionState = (typeof TRANSACTION_STATES)[number];

/** Partitions by topic. */
export type PartitionsByTopic = ReadonlyMap<string, ReadonlySet<number>>;

/** The coordinator's state of a transactional id. Immutable: a transition makes a new object. */
export interface Transaction {
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
  /** The producer id before the last transition; -1 at first. */
  readonly previousProducerId: ProducerId;
  /** The producer id after the end of this transaction if the epochs of the present one are used up; otherwise -1. */
  readonly nextProducerId: ProducerId;
  readonly timeoutMs: number;
  readonly state: TransactionState;
  readonly partitions: PartitionsByTopic;
  /** Wall-clock milliseconds; -1 before the first partition is added. */
  readonly startedMs: number;
  readonly updatedMs: number;
  readonly protocol: TransactionProtocol;
}

export const NO_PARTITIONS: PartitionsByTopic = new Map();

/** The largest epoch that clients get. The coordinator keeps the one above it to fence them. */
export const LAST_CLIENT_EPOCH = 0x7ffe;

export const isExhausted = (epoch: ProducerEpoch): boolean => epoch >= LAST_CLIENT_EPOCH;

/** A transaction with this timeout is never aborted: an external coordinator ends it. */
const NEVER_MS = 0x7fffffff;

/** Whether the transaction has been open for longer than its timeout. */
export function hasTimedOut({ startedMs, state, timeoutMs }: Transaction, nowMs: number): boolean {
  return state === 'Ongoing' && timeoutMs !== NEVER_MS && startedMs + timeoutMs < nowMs;
}

/** Whether the transaction is in PrepareCommit or PrepareAbort. */
export const isEnding = ({ state }: Transaction): boolean =>
  state === 'PrepareCommit' || state === 'PrepareAbort';

export function hasPartition({ partitions }: Transaction, topic: string, partition: number): boolean {
  return partitions.get(topic)?.has(partition) === true;
}

/** @returns the same map if it already has all partitions of `added` */
export function withPartitions(partitions: PartitionsByTopic, added: PartitionsByTopic): PartitionsByTopic {
  let all: Map<string, ReadonlySet<number>> | undefined;
  for (const [topic, indexes] of added) {
    const present = partitions.get(topic);
    if (present !== undefined && [...indexes].every(index => present.has(index))) continue;
    all ??= new Map(partitions);
    all.set(topic, new Set([...(present ?? []), ...indexes]));
  }
  return all ?? partitions;
}
