import { batchSizeAt } from '../../log/segments/batch_headers.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset } from '../../model/ids.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import type { RecordInput } from '../../records/build_batch.ts';
import { eachRecord } from '../../records/read_records.ts';
import type { RecordHeader } from '../../records/record.ts';
import { RecordBatch } from '../../records/record_batch.ts';
import type { Partition } from '../../replica/partition.ts';
import { originHeaders } from './origin_headers.ts';

/** Consecutive records that a share group has given up. */
export interface GivenUp {
  readonly groupId: string;
  readonly partition: Partition;
  readonly first: bigint;
  readonly last: bigint;
  readonly deliveryCount: number;
  /** Whether a member has rejected them. If not, they were delivered too often. */
  readonly isRejected: boolean;
}

interface DeadLetterContent {
  /** Whether dead letters have the keys and values of the records. */
  readonly isCopied: boolean;
  readonly timestamp: bigint;
}

/** Size of the records in one batch. A larger record has a batch of its own. */
const BATCH_BYTES = 1024 * 1024;
/** The size of a record without its key and value, roughly. */
const PLAIN_BYTES = 300;

interface Original {
  readonly offset: bigint;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

/** Some of the records, and the offset behind them. */
interface Piece {
  readonly originals: readonly Original[];
  readonly next: bigint;
}

/** The dead letters of records, in pieces that fit into a batch; a failure if the log can't be read. */
export async function* deadLetters(
  given: GivenUp,
  { isCopied, timestamp }: DeadLetterContent,
): AsyncIterable<readonly RecordInput[] | Failure> {
  for (let next = given.first; next <= given.last; ) {
    const piece = isCopied ? await readOriginals(given, next) : withoutContent(given, next);
    if (failed(piece)) {
      yield piece;
      return;
    }
    let letters: RecordInput[] = [];
    let sizeBytes = 0;
    for (const { key, offset, value } of piece.originals) {
      const letterBytes = PLAIN_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
      if (letters.length > 0 && sizeBytes + letterBytes > BATCH_BYTES) {
        yield letters;
        letters = [];
        sizeBytes = 0;
      }
      letters.push({ timestamp, key, value, headers: headersOf(given, offset) });
      sizeBytes += letterBytes;
    }
    if (letters.length > 0) yield letters;
    next = piece.next;
  }
}

function withoutContent({ last }: GivenUp, first: bigint): Piece {
  const originals: Original[] = [];
  for (let offset = first; offset <= last; offset++) originals.push({ offset, key: null, value: null });
  return { originals, next: last + 1n };
}

async function readOriginals({ partition, last }: GivenUp, first: bigint): Promise<Piece | Failure> {
  const log = partition.leaderLog();
  if (failed(log)) return log;
  const bounds = { maxBytes: BATCH_BYTES, upTo: log.highWatermark, minOneBatch: true };
  const read = await log.read(asOffset(first), bounds);
  if (failed(read)) return read;
  const originals: Original[] = [];
  for (const chunk of read.chunks) {
    for (let at = 0; at < chunk.length; at += batchSizeAt(chunk, at)) {
      const batch = new RecordBatch(chunk.subarray(at, at + batchSizeAt(chunk, at)));
      if (batch.baseOffset > last) break;
      const failure = eachRecord(batch, MAX_RECORD_BYTES, ({ key, offset, value }) => {
        if (offset >= first && offset <= last) originals.push({ offset, key, value });
      });
      if (failure !== undefined) return failure;
    }
  }
  // Without a batch, the records were deleted.
  return { originals, next: read.sizeBytes === 0 ? last + 1n : read.nextOffset };
}

/** The headers that Kafka writes, in its order. */
function headersOf(
  { deliveryCount, groupId, isRejected, partition }: GivenUp,
  offset: bigint,
): RecordHeader[] {
  return originHeaders({
    topic: partition.topic,
    partition: partition.index,
    offset,
    group: groupId,
    'delivery.count': deliveryCount,
    message: isRejected ? 'Offset rejected by client.' : 'Offset delivery count exceeded the threshold.',
  });
}
