import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';

/**
 * The error code of each reason to refuse a batch. The reasons are the labels of `odradek_refused_batches`. Many share
 * NOT_ENOUGH_REPLICAS, because every client retries it and knows that nothing was written.
 */
const CODES = {
  unknown_topic_id: Errors.UNKNOWN_TOPIC_ID,
  unknown_partition: Errors.UNKNOWN_TOPIC_OR_PARTITION,
  not_leader: Errors.NOT_LEADER_OR_FOLLOWER,
  log_opening: Errors.NOT_LEADER_OR_FOLLOWER,
  log_failed: Errors.KAFKA_STORAGE_ERROR,
  isolated: Errors.NOT_LEADER_OR_FOLLOWER,
  read_only: Errors.POLICY_VIOLATION,
  sealing: Errors.NOT_ENOUGH_REPLICAS,
  follower_disk_full: Errors.KAFKA_STORAGE_ERROR,
  min_isr: Errors.NOT_ENOUGH_REPLICAS,
  damaged: Errors.KAFKA_STORAGE_ERROR,
  behind_refused_batch: Errors.NOT_ENOUGH_REPLICAS,
  producer_budget: Errors.NOT_ENOUGH_REPLICAS,
  earlier_batch_missing: Errors.NOT_ENOUGH_REPLICAS,
  disk_full: Errors.KAFKA_STORAGE_ERROR,
  transaction_unverified: Errors.NOT_ENOUGH_REPLICAS,
  schema_unverified: Errors.NOT_ENOUGH_REPLICAS,
  transaction_ending: Errors.CONCURRENT_TRANSACTIONS,
} as const;

export type RefusalReason = keyof typeof CODES;

export const REFUSAL_REASONS = Object.keys(CODES) as readonly RefusalReason[];

/** A failure that says why a partition takes no batch at the moment, even a valid one. Nothing was written. */
export class Refusal extends Failure {
  readonly reason: RefusalReason;

  constructor(reason: RefusalReason, message: string) {
    super(CODES[reason], message);
    this.reason = reason;
  }
}
