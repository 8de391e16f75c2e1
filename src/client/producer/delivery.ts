import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { Offset, PartitionIndex } from '../../model/ids.ts';
import type { HeaderInput } from '../../records/build_batch.ts';

/** A record to send. Key, value and headers must not be changed until it is delivered. */
export interface ProducerRecord {
  readonly topic: string;
  /** By default the key decides; records without a key fill a batch for one partition after the other. */
  readonly partition?: PartitionIndex;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers?: readonly HeaderInput[];
  /** Milliseconds since 1970; by default the current time. */
  readonly timestamp?: bigint;
}

/** The result of a record that was acknowledged. */
export interface Delivered {
  readonly partition: PartitionIndex;
  /** -1 if the broker did not return it: with acks 0, and for a retried batch that was written long before. */
  readonly offset: Offset;
  /** The stored timestamp, which is the broker's time if the topic has `message.timestamp.type=LogAppendTime`. */
  readonly timestamp: bigint;
}

/** The result of a record that was not acknowledged. */
export class DeliveryFailure extends Failure {
  /**
   * Whether the record may be in the log nevertheless, because a response was lost or said that the record was written
   * but not replicated. If false, the record was certainly not written.
   */
  readonly mayBeWritten: boolean;
  /** Undefined if no partition had been chosen yet. */
  readonly partition: PartitionIndex | undefined;

  constructor(failure: Failure, mayBeWritten: boolean, partition?: PartitionIndex) {
    super(failure.code, failure.message);
    this.mayBeWritten = mayBeWritten;
    this.partition = partition;
  }
}

/** The errors that a broker returns only if it has not appended the batch. */
const REFUSALS: ReadonlySet<ErrorCode> = new Set([
  Errors.CORRUPT_MESSAGE,
  Errors.MESSAGE_TOO_LARGE,
  Errors.INVALID_TOPIC_EXCEPTION,
  Errors.RECORD_LIST_TOO_LARGE,
  Errors.NOT_ENOUGH_REPLICAS,
  Errors.INVALID_REQUIRED_ACKS,
  Errors.TOPIC_AUTHORIZATION_FAILED,
  Errors.CLUSTER_AUTHORIZATION_FAILED,
  Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  Errors.INVALID_TIMESTAMP,
  Errors.UNSUPPORTED_VERSION,
  Errors.INVALID_REQUEST,
  Errors.UNSUPPORTED_FOR_MESSAGE_FORMAT,
  Errors.POLICY_VIOLATION,
  Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
  Errors.INVALID_PRODUCER_EPOCH,
  Errors.INVALID_PRODUCER_ID_MAPPING,
  Errors.INVALID_TXN_STATE,
  Errors.UNKNOWN_PRODUCER_ID,
  Errors.UNSUPPORTED_COMPRESSION_TYPE,
  Errors.INVALID_RECORD,
  Errors.UNKNOWN_TOPIC_ID,
]);

/** Whether the error means that the broker has certainly not appended the batch in this attempt. */
export function isRefusal(code: ErrorCode): boolean {
  return REFUSALS.has(code);
}
