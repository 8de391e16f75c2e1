import { asOffset, type LeaderEpoch, type Offset } from '../../model/ids.ts';
import {
  BATCH_OVERHEAD_BYTES,
  CURRENT_MAGIC,
  LOG_OVERHEAD_BYTES,
  MAGIC_POSITION,
  RecordBatch,
} from '../../records/record_batch.ts';

/**
 * Damaged bytes in a segment's file. They stay on the disk, but the file reads as if one batch without records were in
 * their place. So all code that walks from batch to batch gets past them.
 */
export interface Hole {
  readonly position: number;
  readonly endPosition: number;
  /** The offsets between the intact batches before and after the hole. */
  readonly offset: Offset;
  readonly endOffset: Offset;
  readonly leaderEpoch: LeaderEpoch;
  readonly problem: string;
}

/** A larger hole is not read into memory to see whether it is one batch. */
export const MAX_REFRAMED_BYTES = 128 * 1024 * 1024;

const LENGTH_POSITION = 8;
const LAST_OFFSET_DELTA_POSITION = 23;
const SEQUENCE_POSITION = 53;
const RECORD_COUNT_POSITION = 57;
/** Nobody reads the sequence number of a batch without a producer. */
const OPEN_SEQUENCE = -2;

/**
 * A batch without records, timestamps or producer that takes readers to the end of a hole.
 * @param isOpen whether nobody has accepted the loss yet, so that followers report it, and backups and mirrors wait
 */
export function fillerOf(
  { offset, endOffset, leaderEpoch }: Pick<Hole, 'offset' | 'endOffset' | 'leaderEpoch'>,
  { isOpen = false } = {},
): RecordBatch {
  const batch = new RecordBatch(Buffer.alloc(BATCH_OVERHEAD_BYTES, 0xff));
  setFraming(batch, offset, leaderEpoch);
  batch.buffer.writeInt32BE(Number(endOffset - offset) - 1, LAST_OFFSET_DELTA_POSITION);
  batch.buffer.writeInt32BE(0, RECORD_COUNT_POSITION);
  if (isOpen) batch.buffer.writeInt32BE(OPEN_SEQUENCE, SEQUENCE_POSITION);
  batch.setTimestamp(-1n, 0);
  return batch;
}

/**
 * The fillers of a gap. If it spans several leader epochs, its last offset gets a filler of its own: a follower that ended
 * in an earlier epoch than the leader would truncate again and again. Fillers don't begin where epochs do, since followers
 * often end there, and would go on without the markers of their open transactions.
 */
export function fillersOf(
  gap: Pick<Hole, 'offset' | 'endOffset' | 'leaderEpoch'>,
  epochs: { epochAt(offset: Offset): LeaderEpoch | undefined },
): RecordBatch[] {
  const last = asOffset(gap.endOffset - 1n);
  const leaderEpoch = epochs.epochAt(last) ?? gap.leaderEpoch;
  if (last === gap.offset || leaderEpoch <= gap.leaderEpoch) return [fillerOf(gap)];
  return [fillerOf({ ...gap, endOffset: last }), fillerOf({ ...gap, offset: last, leaderEpoch })];
}

/** The fillers with which some batches begin. A read never has an open one after records. */
function leadingFillers(records: Buffer): RecordBatch[] {
  const fillers: RecordBatch[] = [];
  for (let at = 0; at + BATCH_OVERHEAD_BYTES <= records.length; at += BATCH_OVERHEAD_BYTES) {
    if (records.readInt32BE(at + LENGTH_POSITION) !== BATCH_OVERHEAD_BYTES - LOG_OVERHEAD_BYTES) break;
    const batch = new RecordBatch(records.subarray(at, at + BATCH_OVERHEAD_BYTES));
    if (!isFiller(batch)) break;
    fillers.push(batch);
  }
  return fillers;
}

/** The offsets of the open fillers with which some batches begin. */
export function openGapsIn(records: Buffer): Pick<Hole, 'offset' | 'endOffset'>[] {
  return leadingFillers(records)
    .filter(({ baseSequence }) => baseSequence === OPEN_SEQUENCE)
    .map(({ baseOffset, nextOffset }) => ({ offset: baseOffset, endOffset: nextOffset }));
}

/** Makes open fillers ordinary ones, in place. A stored one would stay open after the loss is accepted. */
export function closeGapsIn(records: Buffer): void {
  for (const batch of leadingFillers(records)) {
    if (batch.baseSequence !== OPEN_SEQUENCE) continue;
    batch.buffer.writeInt32BE(-1, SEQUENCE_POSITION);
    batch.setTimestamp(-1n, 0);
  }
}

export function isFiller({ recordCount, producerId, maxTimestamp }: RecordBatch): boolean {
  return recordCount === 0 && producerId < 0n && maxTimestamp < 0n;
}

/** Sets the fields of a batch that its checksum does not cover. */
function setFraming(batch: RecordBatch, offset: Offset, leaderEpoch: LeaderEpoch): void {
  batch.baseOffset = offset;
  batch.buffer.writeInt32BE(batch.sizeBytes - LOG_OVERHEAD_BYTES, LENGTH_POSITION);
  batch.partitionLeaderEpoch = leaderEpoch;
  batch.buffer.writeInt8(CURRENT_MAGIC, MAGIC_POSITION);
}

/**
 * The batch of a hole whose damage is outside the checksum: its records are intact, and its neighbours give its offset
 * and length. Undefined for other damage.
 * @param bytes the bytes of the hole, which are changed
 */
export function reframed(bytes: Buffer, hole: Hole): RecordBatch | undefined {
  if (bytes.length < BATCH_OVERHEAD_BYTES) return undefined;
  const batch = new RecordBatch(bytes);
  setFraming(batch, hole.offset, hole.leaderEpoch);
  return batch.nextOffset === hole.endOffset && batch.isCrcValid() ? batch : undefined;
}

/** Puts the header of a filler over the start of each hole, in bytes that were read at `position`. */
export function coverHoles(bytes: Buffer, position: number, holes: readonly Hole[]): Buffer {
  for (const hole of holes) {
    const at = hole.position - position;
    if (at >= bytes.length || at + BATCH_OVERHEAD_BYTES <= 0) continue;
    const { buffer } = fillerOf(hole);
    buffer.writeInt32BE(hole.endPosition - hole.position - LOG_OVERHEAD_BYTES, LENGTH_POSITION);
    buffer.copy(bytes, Math.max(0, at), Math.max(0, -at));
  }
  return bytes;
}

/** `offset 7` or `offsets 7 to 9`. */
export function offsetsText({ offset, endOffset }: Pick<Hole, 'offset' | 'endOffset'>): string {
  const last = asOffset(endOffset - 1n);
  return last > offset ? `offsets ${offset} to ${last}` : `offset ${offset}`;
}
