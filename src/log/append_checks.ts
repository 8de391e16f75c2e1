import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { LeaderEpoch, Offset } from '../model/ids.ts';
import { checkProducedBytes, checkProducedHeader } from '../records/check_produced.ts';
import { NO_TIMESTAMP } from '../records/record.ts';
import type { RecordBatch } from '../records/record_batch.ts';
import { splitBatches } from '../records/split_batches.ts';
import { invalidRecords, validateRecords } from '../records/validate_records.ts';
import { MAX_RELATIVE_OFFSET } from './indexes/offset_index.ts';
import type { LogConfig } from './log_config.ts';
import type { LeaderAppendOptions } from './log_types.ts';
import { endMarkerOf } from './producers/batch_effects.ts';
import type { RememberedBatch } from './producers/producer_entry.ts';
import type { AppendOrigin, ProducerState } from './producers/producer_state.ts';
import { recordRules } from './record_rules.ts';

/** The batches that a leader may append, or the earlier batch that they duplicate. */
interface CheckedBatches {
  readonly chunk: Buffer;
  readonly batches: readonly RecordBatch[];
  readonly duplicate: RememberedBatch | undefined;
}

/**
 * Checks batches before a leader appends them, and finds duplicates. A client's batch is rewritten where the topic's
 * settings demand it.
 */
export function checkLeaderBatches(records: Buffer, options: LeaderCheckOptions): CheckedBatches | Failure {
  const { origin, config } = options;
  const split = splitBatches(records);
  if (split.failure !== undefined) return split.failure;
  const { endPosition } = split;
  const count = split.batches.length;
  if (count === 0 || endPosition < records.length || (origin === 'client' && count > 1)) {
    return new Failure(
      Errors.INVALID_RECORD,
      `The ${records.length} bytes of records must be whole record batches, and only one if a client sends them`,
    );
  }
  const taken =
    origin === 'client'
      ? takeClientBatch(split.batches[0]!, options)
      : takeBrokerBatches(split.batches, origin, config);
  if (failed(taken)) return taken;
  const isSame = taken[0] === split.batches[0];
  const chunk = isSame ? records : taken[0]!.buffer;
  if (chunk.length > config.segmentBytes) {
    return new Failure(
      Errors.RECORD_LIST_TOO_LARGE,
      `The records take ${chunk.length} bytes; segment.bytes of the topic allows ${config.segmentBytes}`,
    );
  }
  for (const batch of taken) {
    const checked = checkProducer(batch, options);
    if (failed(checked)) return checked;
    if (checked !== undefined) return { chunk, batches: taken, duplicate: checked };
  }
  return { chunk, batches: taken, duplicate: undefined };
}

interface LeaderCheckOptions extends Omit<LeaderAppendOptions, 'leaderEpoch'> {
  readonly config: LogConfig;
  readonly nowMs: number;
  readonly machineMs: number | undefined;
  readonly producers: ProducerState;
}

function checkProducer(
  batch: RecordBatch,
  { markerProtocol, origin, producers, transaction }: LeaderCheckOptions,
): RememberedBatch | Failure | undefined {
  if (batch.producerId < 0n) return undefined;
  if (!batch.isControl) {
    const known = producers.check(batch, origin);
    return known === undefined && transaction !== undefined
      ? producers.checkTransaction(batch, transaction)
      : known;
  }
  const marker = endMarkerOf(batch);
  return marker === undefined ? undefined : producers.checkMarker(batch, marker, markerProtocol);
}

/** Batches fetched from a leader that a follower may append, and their bytes. */
export interface AcceptedBatches {
  readonly chunk: Buffer;
  readonly batches: readonly RecordBatch[];
}

/**
 * Checks batches fetched from the leader: their checksums, and that their offsets continue the log. Stops before an
 * incomplete batch at the end, and before a batch whose epoch is newer than the leader's.
 */
export function acceptFollowerBatches(
  records: Buffer,
  endOffset: Offset,
  leaderEpoch: LeaderEpoch,
): AcceptedBatches | Failure {
  const split = splitBatches(records);
  if (split.failure !== undefined) return split.failure;
  const batches: RecordBatch[] = [];
  let sizeBytes = 0;
  let nextOffset = endOffset;
  for (const batch of split.batches) {
    if (batch.partitionLeaderEpoch > leaderEpoch) break;
    if (!batch.isCrcValid()) {
      return new Failure(
        Errors.CORRUPT_MESSAGE,
        `The fetched record batch at offset ${batch.baseOffset} fails its checksum: it was damaged at the leader or in transit`,
      );
    }
    if (batch.baseOffset < nextOffset || batch.lastOffsetDelta < 0) {
      return new Failure(
        Errors.OFFSET_OUT_OF_RANGE,
        `The fetched record batch has offsets ${batch.baseOffset} to ${batch.lastOffset}; the log continues at ${nextOffset}`,
      );
    }
    batches.push(batch);
    sizeBytes += batch.sizeBytes;
    nextOffset = batch.nextOffset;
  }
  return { chunk: sizeBytes === records.length ? records : records.subarray(0, sizeBytes), batches };
}

/** Splits batches into parts that fit into a segment each, by size and by offsets. A larger batch is a part of its own. */
export function splitForSegments(
  accepted: AcceptedBatches,
  segmentBytes: number,
): readonly AcceptedBatches[] {
  const { chunk, batches } = accepted;
  if (batches.length === 0) return [];
  const isTooWide = (index: number, { lastOffset }: RecordBatch) =>
    lastOffset - batches[index]!.baseOffset > MAX_RELATIVE_OFFSET;
  if (chunk.length <= segmentBytes && !isTooWide(0, batches.at(-1)!)) return [accepted];
  const parts: AcceptedBatches[] = [];
  let first = 0;
  let from = 0;
  let to = 0;
  for (const [index, batch] of batches.entries()) {
    if (index > first && (to + batch.sizeBytes - from > segmentBytes || isTooWide(first, batch))) {
      parts.push({ chunk: chunk.subarray(from, to), batches: batches.slice(first, index) });
      first = index;
      from = to;
    }
    to += batch.sizeBytes;
  }
  parts.push({ chunk: chunk.subarray(from, to), batches: batches.slice(first) });
  return parts;
}

/**
 * Checks a client's batch on its own, without the producer state, and rewrites it where the topic's settings demand it.
 */
function takeClientBatch(
  batch: RecordBatch,
  { config, nowMs, machineMs, budget, isChecked, schemas }: LeaderCheckOptions,
): readonly RecordBatch[] | Failure {
  if (isChecked === true) return checkSize(batch, config) ?? [batch];
  const refused =
    checkProducedBytes(batch, config.maxMessageBytes) ??
    checkProducedHeader(batch) ??
    checkTimestampType(batch, config);
  if (refused !== undefined) return refused;
  const valid = validateRecords(batch, recordRules(config, nowMs, machineMs, schemas), budget);
  if (failed(valid)) return valid;
  // Recompression may have made the batch larger.
  return checkSize(valid, config) ?? [valid];
}

function takeBrokerBatches(
  batches: readonly RecordBatch[],
  origin: AppendOrigin,
  config: LogConfig,
): readonly RecordBatch[] | Failure {
  // The quorum itself limits the size of its leader's batches.
  if (origin === 'raft') return batches;
  for (const batch of batches) {
    const refused = checkSize(batch, config);
    if (refused !== undefined) return refused;
  }
  return batches;
}

function checkSize(batch: RecordBatch, config: LogConfig): Failure | undefined {
  if (batch.sizeBytes <= config.maxMessageBytes) return undefined;
  return new Failure(
    Errors.MESSAGE_TOO_LARGE,
    `The record batch takes ${batch.sizeBytes} bytes; max.message.bytes of the topic allows ${config.maxMessageBytes}`,
  );
}

/** Refuses client batches with the timestamp type LogAppendTime. */
function checkTimestampType(batch: RecordBatch, config: LogConfig): Failure | undefined {
  if (!batch.isLogAppendTime) return undefined;
  // Kafka accepts such a batch if the topic uses CreateTime and the header has a maximum timestamp.
  if (config.messageTimestampType === 'CreateTime' && batch.maxTimestamp !== NO_TIMESTAMP) return undefined;
  const message = 'The record has the timestamp type LogAppendTime, which only the broker may set';
  return invalidRecords(batch, Errors.INVALID_TIMESTAMP, message);
}
