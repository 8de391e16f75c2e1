import type { Offset, ProducerEpoch, ProducerId } from '../../model/ids.ts';

export const NO_SEQUENCE = -1;

/** A batch that a producer has written before. */
export interface RememberedBatch {
  readonly lastSequence: number;
  readonly lastOffset: Offset;
  /** The difference between the first and the last offset, and between the first and the last sequence number. */
  readonly offsetDelta: number;
  /** The largest timestamp in the batch. */
  readonly timestamp: bigint;
}

/** The state of one producer in a partition. */
export interface ProducerEntry {
  readonly producerId: ProducerId;
  epoch: ProducerEpoch;
  /** Epoch of the coordinator that wrote the last marker; -1 if there was none. */
  coordinatorEpoch: number;
  /** Timestamp of the last batch or marker. It decides when the producer expires. */
  lastTimestamp: bigint;
  /** First offset of the open transaction, if there is one. */
  transactionFirstOffset: Offset | undefined;
  /** The last batches of {@link epoch}, oldest first. */
  batches: RememberedBatch[];
}

/** Whether the producer was idle for so long that it is forgotten. False if its last timestamp is unknown. */
export function isExpired(entry: Readonly<ProducerEntry>, nowMs: number, expirationMs: number): boolean {
  const { lastTimestamp, transactionFirstOffset } = entry;
  return (
    transactionFirstOffset === undefined &&
    lastTimestamp >= 0n &&
    BigInt(nowMs) - lastTimestamp >= BigInt(expirationMs)
  );
}

/** Sequence number of the last batch; -1 if no batch of the current epoch is known. */
export function lastSequenceOf(entry: Readonly<ProducerEntry>): number {
  return entry.batches.at(-1)?.lastSequence ?? NO_SEQUENCE;
}
