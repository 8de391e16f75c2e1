import { ProducerSnapshot } from '../../messages/storage/producer_snapshot.ts';
import { failed } from '../../model/failure.ts';
import { asOffset, asProducerEpoch, asProducerId } from '../../model/ids.ts';
import { decode, encodeToBuffer } from '../../protocol/codec.ts';
import { crc32c } from '../../records/crc32c.ts';
import { NO_SEQUENCE, type ProducerEntry, type RememberedBatch } from './producer_entry.ts';

/*
 * `.snapshot`: the producer state at the offset in the file's name: int16 version, uint32 CRC-32C of everything after
 * it, entries. A producer has an entry for each remembered batch, oldest first, since all its batches in flight may be
 * written and unanswered when a node ends. Kafka and earlier releases write one entry, and keep the last that they read.
 */

const VERSION = 1;
const CRC_POSITION = 2;
const ENTRIES_POSITION = 6;
/** With more producers, only their last batches are stored, which bounds the time that a snapshot takes. */
const MAX_PRODUCERS_WITH_ALL_BATCHES = 10_000;

export function encodeProducerSnapshot(producers: Iterable<Readonly<ProducerEntry>>): Buffer {
  const entries = [...producers];
  const hasAllBatches = entries.length <= MAX_PRODUCERS_WITH_ALL_BATCHES;
  const producerEntries = entries.flatMap(entry =>
    hasAllBatches && entry.batches.length > 1
      ? entry.batches.map(batch => storedEntry(entry, batch))
      : storedEntry(entry, entry.batches.at(-1)),
  );
  const body = encodeToBuffer(ProducerSnapshot, VERSION, { crc: 0, producerEntries });
  const content = Buffer.alloc(CRC_POSITION + body.length);
  content.writeInt16BE(VERSION, 0);
  body.copy(content, CRC_POSITION);
  content.writeUInt32BE(crc32c(content.subarray(ENTRIES_POSITION)), CRC_POSITION);
  return content;
}

/** @returns what is wrong if the content is corrupt */
export function decodeProducerSnapshot(content: Buffer): ProducerEntry[] | string {
  if (content.length < ENTRIES_POSITION) return `it has only ${content.length} bytes`;
  const version = content.readInt16BE(0);
  if (version !== VERSION) return `its version is ${version}, not ${VERSION}`;
  if (crc32c(content.subarray(ENTRIES_POSITION)) !== content.readUInt32BE(CRC_POSITION)) {
    return 'its checksum is wrong';
  }
  const snapshot = decode(ProducerSnapshot, VERSION, content.subarray(CRC_POSITION));
  if (failed(snapshot)) return snapshot.message;
  const producers: ProducerEntry[] = [];
  for (const entry of snapshot.producerEntries) {
    const { lastOffset, lastSequence, offsetDelta, timestamp } = entry;
    const earlier = producers.at(-1)?.producerId === entry.producerId ? producers.pop()!.batches : [];
    producers.push({
      producerId: asProducerId(entry.producerId),
      epoch: asProducerEpoch(entry.epoch),
      coordinatorEpoch: entry.coordinatorEpoch,
      lastTimestamp: timestamp,
      transactionFirstOffset:
        entry.currentTxnFirstOffset >= 0n ? asOffset(entry.currentTxnFirstOffset) : undefined,
      batches:
        lastOffset >= 0n
          ? earlier.concat({ lastSequence, lastOffset: asOffset(lastOffset), offsetDelta, timestamp })
          : [],
    });
  }
  return producers;
}

/** All entries of a producer have its last timestamp, so that they expire together. */
function storedEntry(entry: Readonly<ProducerEntry>, batch: RememberedBatch | undefined) {
  return {
    producerId: entry.producerId,
    epoch: entry.epoch,
    lastSequence: batch?.lastSequence ?? NO_SEQUENCE,
    lastOffset: batch?.lastOffset ?? -1n,
    offsetDelta: batch?.offsetDelta ?? 0,
    timestamp: entry.lastTimestamp,
    coordinatorEpoch: entry.coordinatorEpoch,
    currentTxnFirstOffset: entry.transactionFirstOffset ?? -1n,
  };
}
