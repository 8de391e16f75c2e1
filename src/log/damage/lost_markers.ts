import { type Offset, offsetAfter } from '../../model/ids.ts';
import { buildControlBatch } from '../../records/control_records.ts';
import { BATCH_OVERHEAD_BYTES, RecordBatch } from '../../records/record_batch.ts';
import { fillersOf, type Hole, reframed } from '../files/holes.ts';
import type { LogCore } from '../log_core.ts';
import type { ProducerEntry } from '../producers/producer_entry.ts';
import { batchSizeAt } from '../segments/batch_headers.ts';
import type { DamagedPlace, Substitutes } from './log_damage.ts';

/*
 * A hole that may contain a transaction marker can't be skipped: the producer's next marker would decide two
 * transactions, and commit aborted records. Abort markers are written in its place, which consumers, followers,
 * coordinators and compaction all understand. The transaction index names them, unless it was rebuilt without the hole.
 * Then every transaction that may have ended there is aborted.
 */

/** The parts of a log that tell which transactions were open. */
type TransactionalLog = Pick<LogCore, 'epochs' | 'loadProducers' | 'persistence' | 'segments'>;

const MARKER_BYTES = 78;

/** The marker of a hole in which one bit has flipped. At this size, no other bit makes the checksum right. */
export function correctedMarker(bytes: Buffer, hole: Hole): RecordBatch | undefined {
  if (bytes.length !== MARKER_BYTES) return undefined;
  for (let bit = 0; bit < 8 * MARKER_BYTES; bit++) {
    const changed = Buffer.from(bytes);
    changed[bit >> 3]! ^= 1 << (bit & 7);
    const batch = reframed(changed, hole);
    if (batch?.isControl) return batch;
  }
  return undefined;
}

/** To be run exclusively. @throws {DiskError} */
export async function substitutesFor(core: TransactionalLog, place: DamagedPlace): Promise<Substitutes> {
  const { hole, segment, wasSkippedByReplay } = place;
  const producers = await producersInDoubt(core, place);
  if (producers.length === 0) return 'no markers';
  const aborts = wasSkippedByReplay
    ? producers.map((producer, index) => ({ producer, offset: offsetAfter(hole.offset, index) }))
    : segment.transactionIndex().transactions.flatMap(({ producerId, lastOffset: offset }) => {
        const producer = producers.find(each => each.producerId === producerId);
        return producer && offset >= hole.offset && offset < hole.endOffset ? { producer, offset } : [];
      });
  if (aborts.some(({ offset }) => offset >= hole.endOffset)) return 'undecidable';
  const batches: RecordBatch[] = [];
  const fillUpTo = (endOffset: Offset) => {
    const offset = batches.at(-1)?.nextOffset ?? hole.offset;
    const leaderEpoch = core.epochs.epochAt(offset) ?? hole.leaderEpoch;
    if (offset < endOffset) batches.push(...fillersOf({ offset, endOffset, leaderEpoch }, core.epochs));
  };
  for (const { producer, offset } of aborts) {
    fillUpTo(offset);
    batches.push(abortMarker(producer, offset));
  }
  fillUpTo(hole.endOffset);
  for (const batch of batches)
    batch.partitionLeaderEpoch = core.epochs.epochAt(batch.baseOffset) ?? hole.leaderEpoch;
  return batches;
}

/** The producers whose transaction may have ended in the hole. */
async function producersInDoubt(
  core: TransactionalLog,
  { hole, segment }: DamagedPlace,
): Promise<ProducerEntry[]> {
  const sizeBytes = hole.endPosition - hole.position;
  const header = await segment.file.readStored(hole.position, Math.min(sizeBytes, BATCH_OVERHEAD_BYTES));
  const isOneBatch = header.length === BATCH_OVERHEAD_BYTES && batchSizeAt(header, 0) === sizeBytes;
  if (isOneBatch && sizeBytes !== MARKER_BYTES) return [];
  const batch = isOneBatch ? new RecordBatch(header) : undefined;
  const { all } = core.segments;
  await core.persistence.storeClosed();
  const { producers } = await core.loadProducers(all.slice(0, all.indexOf(segment) + 1), {
    endOffset: hole.offset,
    endPosition: hole.position,
  });
  const open = [...producers].filter(({ transactionFirstOffset }) => transactionFirstOffset !== undefined);
  // Zeroed bytes name producer 0, but no control batch with one record.
  const isMarker = batch?.isControl && batch.baseSequence === -1 && batch.recordCount === 1;
  const named = open.filter(({ producerId }) => isMarker && producerId === batch.producerId);
  return named.length > 0 ? named : open;
}

export function abortMarker(producer: ProducerEntry, offset: Offset): RecordBatch {
  const { producerId, epoch, coordinatorEpoch, lastTimestamp } = producer;
  const batch = buildControlBatch([{ type: 'ABORT', coordinatorEpoch: Math.max(0, coordinatorEpoch) }], {
    timestamp: lastTimestamp,
    producerId,
    producerEpoch: epoch,
    isTransactional: true,
  });
  batch.baseOffset = offset;
  return batch;
}
