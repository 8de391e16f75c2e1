import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { MAX_COMPRESSED_AT_ONCE_BYTES, MAX_RECORD_ERRORS } from '../model/limits.ts';
import { buildBatch, type RecordInput, withRecords } from './build_batch.ts';
import { SchemaCheck, type SchemaRules } from './check_schemas.ts';
import { ReusedMemory } from './compression/bounded_output.ts';
import { compress } from './compression/compression.ts';
import { checkPlainRecords } from './plain_records.ts';
import { eachRecordOf, recordBytes } from './read_records.ts';
import { NO_TIMESTAMP } from './record.ts';
import {
  COMPRESSION_MASK,
  type CompressionType,
  type RecordBatch,
  TRANSACTIONAL_FLAG,
} from './record_batch.ts';
import type { RecordView } from './record_view.ts';

/*
 * Checks a producer's records at the leader, and rewrites them where the topic's settings demand it.
 *
 * The header of a batch can't be trusted. Some clients leave out the largest timestamp or set a wrong one, but
 * retention, timestamp lookup, the producer state and consumers depend on the header. So each batch is decompressed
 * once, and its records are checked, without copying keys or values. The records stay as the producer compressed them.
 * The checksum is updated only if the header changes.
 *
 * There are three differences from Kafka. In batches without compression, Kafka keeps offsets that are not consecutive,
 * so that consumers see offsets outside of the batch; here they are corrected. Kafka accepts compressed records whose
 * own length is wrong, which no consumer can read; here they are refused. Kafka keeps flags that only a broker may set,
 * such as the one for the delete horizon; here they are cleared.
 */

/** The rules of a topic's settings for its records. */
export interface RecordRules {
  /** Whether each record needs a key, because `cleanup.policy` includes `compact`. */
  readonly needsKeys: boolean;
  /** `compression.type`; undefined for `producer`. */
  readonly compression: CompressionType | undefined;
  /** The level of {@link compression}; undefined for the codec's default. */
  readonly compressionLevel: number | undefined;
  /** The lowest and the highest allowed timestamp; undefined for no limit. Topics with LogAppendTime have no limits. */
  readonly earliestTimestamp: bigint | undefined;
  readonly latestTimestamp: bigint | undefined;
  /** The largest allowed size of a batch when it is decompressed. */
  readonly maxRecordBytes: number;
  /** Undefined unless the topic validates schemas. */
  readonly schemas?: SchemaRules | undefined;
}

/** The error in one record of a batch, for `recordErrors` in the Produce response. */
export interface RecordError {
  /** Index of the record in the batch, from 0. */
  readonly batchIndex: number;
  readonly message: string;
}

/**
 * The failure for a batch with invalid records: INVALID_TIMESTAMP if one has a wrong timestamp, else INVALID_RECORD.
 */
export class InvalidRecordsFailure extends Failure {
  /** The errors of the first invalid records, at most {@link MAX_RECORD_ERRORS}. */
  readonly recordErrors: readonly RecordError[];

  constructor(code: Failure['code'], message: string, recordErrors: readonly RecordError[]) {
    super(code, message);
    this.recordErrors = recordErrors;
  }
}

/** Number of bytes of records that may be checked before other work gets its turn. Several batches can share it. */
export interface ValidationBudget {
  bytes: number;
}

/**
 * The failure for a batch that is too large for the {@link ValidationBudget}. The {@link BatchThread} has to check it.
 * Clients never get this failure.
 */
export class LargeBatchFailure extends Failure {
  readonly rules: RecordRules;

  constructor(rules: RecordRules) {
    super(Errors.MESSAGE_TOO_LARGE, 'The records of the batch are too many to be checked on the event loop');
    this.rules = rules;
  }
}

/** The attributes that a producer may set. */
const PRODUCER_ATTRIBUTES = COMPRESSION_MASK | TRANSACTIONAL_FLAG;

/**
 * Checks the records of a producer's batch against the topic's rules. The checksum and the header must have been
 * checked before. Wrong timestamps and flags in the header are corrected in place.
 * @param budget is reduced by the bytes that were checked
 * @returns the batch, or a new one if the topic needs another codec or the offsets were not consecutive. Or a failure:
 *   {@link LargeBatchFailure}, {@link InvalidRecordsFailure} if single records are invalid, INVALID_RECORD or
 *   MESSAGE_TOO_LARGE.
 */
export function validateRecords(
  batch: RecordBatch,
  rules: RecordRules,
  budget?: ValidationBudget,
): RecordBatch | Failure {
  const bytes = allowedBytes(batch, rules, budget);
  if (failed(bytes)) return bytes;
  const compression = rules.compression ?? batch.compression;
  const survey = new Survey(batch);
  const malformed = survey.takePlain(bytes, batch.recordCount)
    ? undefined
    : eachRecordOf(batch, bytes, record => survey.take(record));
  if (malformed !== undefined) return malformed;
  const checksAll = mayBreakRules(survey, rules);
  if (checksAll || rules.schemas !== undefined) {
    const refused = findErrors(batch, bytes, rules, checksAll);
    if (refused !== undefined) return refused;
  }
  const isWrittenAnew = !survey.isConsecutive || compression !== batch.compression;
  if (isWrittenAnew && budget !== undefined && bytes.length > MAX_COMPRESSED_AT_ONCE_BYTES) {
    return new LargeBatchFailure(rules);
  }
  if (!survey.isConsecutive) return renumber(batch, bytes, rules);
  const flags = batch.attributes & PRODUCER_ATTRIBUTES;
  if (flags !== batch.attributes || batch.maxTimestamp !== survey.maxTimestamp) {
    batch.setTimestamp(survey.maxTimestamp, flags);
  }
  if (compression === batch.compression) return batch;
  return withRecords(batch, compress(compression, bytes, rules.compressionLevel), compression);
}

/** Memory for the decompressed records of a batch. It is reused, because nothing refers to them after the check. */
const DECOMPRESSED = new ReusedMemory();

/** Decompresses the records, as far as the budget permits. */
function allowedBytes(
  batch: RecordBatch,
  rules: RecordRules,
  budget: ValidationBudget | undefined,
): Buffer | Failure {
  if (budget === undefined) return recordBytes(batch, rules.maxRecordBytes, DECOMPRESSED);
  if (batch.sizeBytes > budget.bytes) return new LargeBatchFailure(rules);
  const maxBytes = Math.min(budget.bytes, rules.maxRecordBytes);
  const bytes = recordBytes(batch, maxBytes, DECOMPRESSED);
  const isTooLarge = failed(bytes) && bytes.code === Errors.MESSAGE_TOO_LARGE;
  budget.bytes -= failed(bytes) ? (isTooLarge ? maxBytes : 0) : bytes.length;
  return isTooLarge && maxBytes < rules.maxRecordBytes ? new LargeBatchFailure(rules) : bytes;
}

function isAbove(timestamp: bigint, latest: bigint | undefined): boolean {
  return latest !== undefined && timestamp > latest;
}

/** With a larger base timestamp, adding a delta could exceed an int64. Kafka's timestamps wrap around then. */
const MAX_PLAIN_TIMESTAMP = 2n ** 62n;

/** Looks at all records in one fast pass, to find out whether they have to be checked one by one. */
class Survey {
  readonly #baseTimestamp: bigint;
  readonly #isPlain: boolean;
  /** The smallest and the largest of the deltas that are numbers. Without any, the smallest is above the largest. */
  #smallestDelta = Number.MAX_SAFE_INTEGER;
  #largestDelta = Number.MIN_SAFE_INTEGER;
  /** The smallest and the largest of the other timestamps. */
  #smallest: bigint | undefined;
  #largest = NO_TIMESTAMP;
  hasAllKeys = true;
  /** Whether the offsets are consecutive, from the base offset on. */
  isConsecutive = true;

  constructor({ baseTimestamp }: Pick<RecordBatch, 'baseTimestamp'>) {
    this.#baseTimestamp = baseTimestamp;
    this.#isPlain = baseTimestamp < MAX_PLAIN_TIMESTAMP && baseTimestamp > -MAX_PLAIN_TIMESTAMP;
  }

  /** Takes all records at once, if they are plain. @returns whether they are */
  takePlain(bytes: Buffer, count: number): boolean {
    const plain = this.#isPlain ? checkPlainRecords(bytes, count) : undefined;
    if (plain === undefined) return false;
    this.hasAllKeys = plain.hasAllKeys;
    this.#smallestDelta = plain.smallestDelta;
    this.#largestDelta = plain.largestDelta;
    return true;
  }

  take(record: RecordView): void {
    if (!record.hasKey) this.hasAllKeys = false;
    if (record.offsetDelta !== record.index) this.isConsecutive = false;
    const delta = record.timestampDelta;
    if (typeof delta === 'number' && this.#isPlain) {
      if (delta < this.#smallestDelta) this.#smallestDelta = delta;
      if (delta > this.#largestDelta) this.#largestDelta = delta;
      return;
    }
    const timestamp = record.createTimestamp;
    if (timestamp > this.#largest) this.#largest = timestamp;
    if (this.#smallest === undefined || timestamp < this.#smallest) this.#smallest = timestamp;
  }

  /** -1 if no record has a timestamp. */
  get maxTimestamp(): bigint {
    if (this.#largestDelta < this.#smallestDelta) return this.#largest;
    const largest = this.#baseTimestamp + BigInt(this.#largestDelta);
    return largest > this.#largest ? largest : this.#largest;
  }

  get minTimestamp(): bigint {
    if (this.#largestDelta < this.#smallestDelta) return this.#smallest!;
    const smallest = this.#baseTimestamp + BigInt(this.#smallestDelta);
    return this.#smallest !== undefined && this.#smallest < smallest ? this.#smallest : smallest;
  }
}

/** Whether a record may break the rules. It may also be one without a timestamp, which is allowed. */
function mayBreakRules(
  survey: Survey,
  { needsKeys, earliestTimestamp, latestTimestamp }: RecordRules,
): boolean {
  return (
    (needsKeys && !survey.hasAllKeys) ||
    isAbove(survey.maxTimestamp, latestTimestamp) ||
    (earliestTimestamp !== undefined && survey.minTimestamp < earliestTimestamp)
  );
}

function findErrors(
  batch: RecordBatch,
  bytes: Buffer,
  rules: RecordRules,
  checksAll: boolean,
): Failure | undefined {
  const schemas = rules.schemas && new SchemaCheck(rules.schemas);
  const errors: RecordError[] = [];
  let refusedCount = 0;
  let code: Failure['code'] = Errors.INVALID_RECORD;
  eachRecordOf(batch, bytes, record => {
    let message: string | undefined;
    if (rules.needsKeys && !record.hasKey) {
      message = 'The record has no key, but a compacted topic needs one';
    } else if (checksAll && !isWithinBounds(record.createTimestamp, rules)) {
      message = `The timestamp ${record.createTimestamp} of the record is not ${boundsText(rules)}`;
      code = Errors.INVALID_TIMESTAMP;
    } else message = schemas?.errorOf(record);
    if (message === undefined) return;
    refusedCount++;
    if (errors.length < MAX_RECORD_ERRORS) errors.push({ batchIndex: record.index, message });
  });
  return refusedCount === 0 ? schemas?.failure : refuse(batch, { code, refusedCount, errors });
}

/** Refuses a batch because of a field in its header that applies to all records. */
export function invalidRecords(
  batch: RecordBatch,
  code: Failure['code'],
  message: string,
): InvalidRecordsFailure {
  const { recordCount: refusedCount } = batch;
  const errors = Array.from({ length: Math.min(refusedCount, MAX_RECORD_ERRORS) }, (_, batchIndex) => ({
    batchIndex,
    message,
  }));
  return refuse(batch, { code, refusedCount, errors });
}

interface Refusal {
  readonly code: Failure['code'];
  readonly refusedCount: number;
  /** The errors of the first invalid records; at least one. */
  readonly errors: readonly RecordError[];
}

function refuse(batch: RecordBatch, { code, refusedCount, errors }: Refusal): InvalidRecordsFailure {
  const [first] = errors;
  const text = `${refusedCount} of ${batch.recordCount} records are invalid, so none was written. Record ${first!.batchIndex}: ${first!.message}`;
  return new InvalidRecordsFailure(code, text, errors);
}

function isWithinBounds(timestamp: bigint, { earliestTimestamp, latestTimestamp }: RecordRules): boolean {
  if (timestamp === NO_TIMESTAMP) return true;
  return (
    (earliestTimestamp === undefined || timestamp >= earliestTimestamp) &&
    !isAbove(timestamp, latestTimestamp)
  );
}

function boundsText({ earliestTimestamp, latestTimestamp }: RecordRules): string {
  if (earliestTimestamp === undefined) return `${latestTimestamp} or before`;
  if (latestTimestamp === undefined) return `${earliestTimestamp} or later`;
  return `between ${earliestTimestamp} and ${latestTimestamp}`;
}

/** Rebuilds the batch with consecutive offsets. */
function renumber(batch: RecordBatch, bytes: Buffer, rules: RecordRules): RecordBatch | Failure {
  const records: RecordInput[] = [];
  const malformed = eachRecordOf(batch, bytes, ({ createTimestamp, key, value, headers }) => {
    records.push({ timestamp: createTimestamp, key, value, headers });
  });
  if (malformed !== undefined) return malformed;
  return buildBatch(records, {
    baseOffset: batch.baseOffset,
    leaderEpoch: batch.partitionLeaderEpoch,
    compression: rules.compression ?? batch.compression,
    ...(rules.compressionLevel !== undefined && { compressionLevel: rules.compressionLevel }),
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    baseSequence: batch.baseSequence,
    isTransactional: batch.isTransactional,
  });
}
