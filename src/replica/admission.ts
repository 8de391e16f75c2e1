import type { PartitionLog } from '../log/partition_log.ts';
import type { SequenceFit } from '../log/producers/producer_checks.ts';
import type { TransactionAppend } from '../log/producers/transaction_guards.ts';
import type { WriteKind } from '../log/space/directory_room.ts';
import { Errors, isRetriable } from '../model/error_codes.ts';
import { type Failure, failed } from '../model/failure.ts';
import type { Clock } from '../model/ports.ts';
import { mayUseReserve } from '../model/topic_name.ts';
import type { RecordBatch } from '../records/record_batch.ts';
import { REFUSAL_REASONS, Refusal, type RefusalReason } from './refusal.ts';
import { RefusedBatches } from './refused_batches.ts';
import type { ReplicaCluster } from './replica_cluster.ts';

/*
 * A leader's append is admitted here, before anything changes. The log then validates the batch itself, and asks its
 * directory for room.
 *
 * No batch may overtake one that this broker has refused. A log takes any sequence number from a producer that it does not
 * know, since it may have forgotten the producer. If it took a second batch, the first could never be written, and
 * librdkafka would report both as delivered. So the broker tracks each batch that it refuses for a temporary reason, in any
 * role, and refuses the batches that were in flight behind it (refused_batches.ts).
 *
 * Another broker may have refused the earlier batch. Where that is plausible, a batch whose predecessor the log lacks is
 * refused once: then either the earlier batch comes, or this batch comes again and has none before it. That retry harms some
 * clients, so it depends on the client (handlers/client_software.ts).
 */

/**
 * A client may send to an earlier leader for this long: by default it refreshes its metadata after five minutes, and
 * gives a batch two to five more.
 */
export const STALE_CLIENT_MS = 10 * 60_000;

/** The sender of a batch: a producer, a coordinator of this broker, or a restore or mirror. */
type Origin = 'client' | 'coordinator' | 'import';

/** A write that asks for admission. */
interface Write extends Pick<TransactionAppend, 'transaction'> {
  readonly origin: Origin;
  /** -1 when all in-sync replicas must have the batch. */
  readonly requiredAcks?: number;
  /** Undefined for imports, and while a transaction only asks whether it can begin. */
  readonly batch?: RecordBatch;
  /** The fits of a batch for which this client is asked to send a missing predecessor first. */
  readonly suspectFits?: readonly SequenceFit[] | undefined;
}

/** The parts of a partition that decide about a write. */
interface Target {
  readonly name: string;
  readonly topic: string;
  readonly topicId: string;
  readonly index: number;
  readonly log: PartitionLog | undefined;
  /** The monotonic time at which this broker took the partition over; -Infinity if it has led since epoch 0. */
  readonly tookOverMs: number;
  leaderLog(): PartitionLog | Failure;
  isolationFailure(): Refusal | undefined;
  readOnlyFailure(): Refusal | undefined;
  fullFollowerFailure(): Refusal | undefined;
  underMinIsr(): string | undefined;
}

/** A client's batch that does not simply continue its producer's last one. */
interface Unsequenced {
  readonly batch: RecordBatch;
  readonly fit: Exclude<SequenceFit, 'continues'>;
  readonly isBehindRefused: boolean;
  /** Whether the batch before it may have been refused without this broker's knowledge. */
  readonly isSuspect: boolean;
}

interface Facts {
  readonly partition: Target;
  readonly log: PartitionLog;
  readonly write: Write;
  readonly unsequenced: Unsequenced | undefined;
}

type Check = (facts: Facts) => Refusal | undefined;

/** The checks of a leader, in their order. A broker that does not lead refuses before them. */
const CHECKS: Readonly<Record<Origin, readonly Check[]>> = {
  client: [isolation, readOnly, followerRoom, minIsr, damage, refusedBatch, producerBudget, missingBatch],
  coordinator: [isolation, readOnly, minIsr],
  import: [isolation, followerRoom, minIsr],
};

function isolation({ partition }: Facts): Refusal | undefined {
  return partition.isolationFailure();
}

function readOnly({ partition }: Facts): Refusal | undefined {
  return partition.readOnlyFailure();
}

/** The refusal of this broker's own disk is the better one, because it names the directory. */
function followerRoom({ partition, log, write }: Facts): Refusal | undefined {
  if (log.isDiskFull || writeKindOf(partition.topic, write.origin) !== 'new') return undefined;
  return partition.fullFollowerFailure();
}

function minIsr({ partition, write }: Facts): Refusal | undefined {
  const missing = write.requiredAcks === -1 ? partition.underMinIsr() : undefined;
  return missing === undefined ? undefined : new Refusal('min_isr', `${missing}: nothing was written`);
}

/** The batch that seems to be missing may be a damaged one, which a repair brings back. */
function damage({ log, unsequenced }: Facts): Refusal | undefined {
  const waiting = unsequenced?.fit === 'gap' ? log.damage.producersRefusal : undefined;
  return waiting && new Refusal('damaged', waiting.message);
}

/**
 * The log itself would refuse a gap, but with OUT_OF_ORDER_SEQUENCE_NUMBER. After that, librdkafka starts a new epoch and
 * writes its unacknowledged batches of all partitions a second time.
 */
function refusedBatch({ partition, unsequenced }: Facts): Refusal | undefined {
  if (unsequenced?.isBehindRefused !== true) return undefined;
  return new Refusal(
    'behind_refused_batch',
    `An earlier batch of producer ${unsequenced.batch.producerId} for ${partition.name} was refused, so this one was not written. Send both again`,
  );
}

function producerBudget({ partition, log, unsequenced }: Facts): Refusal | undefined {
  const full = unsequenced?.fit === 'unknown' ? log.producerGate.askForRoom() : undefined;
  if (full === undefined) return undefined;
  return new Refusal(
    'producer_budget',
    `Producer ${unsequenced!.batch.producerId} can't start to write to ${partition.name} yet: ${full}. Try again later, and reuse producers instead of creating new ones`,
  );
}

function missingBatch({ partition, unsequenced }: Facts): Refusal | undefined {
  if (unsequenced?.isSuspect !== true) return undefined;
  const { batch, fit } = unsequenced;
  if (fit === 'unknown' && batch.baseSequence === 0) return undefined;
  return new Refusal(
    'earlier_batch_missing',
    `${partition.name} lacks the batch of producer ${batch.producerId} before the sequence number ${batch.baseSequence}, so this one was not written. Send all unacknowledged batches again`,
  );
}

/** The share of a disk's reserve that a leader's write may use; undefined for markers, which are written in any case. */
export function writeKindOf(topic: string, origin: Origin): WriteKind | undefined {
  if (mayUseReserve(topic)) return 'internal';
  return origin === 'coordinator' ? undefined : 'new';
}

/** Admits the batches of all partitions of a broker, and counts and tracks those that it refuses. */
export class Admission {
  readonly #clock: Clock;
  readonly #cluster: Pick<ReplicaCluster, 'brokerCount'>;
  readonly #refused: RefusedBatches;
  readonly #counts = new Map<RefusalReason, number>(REFUSAL_REASONS.map(reason => [reason, 0]));

  constructor(
    clock: Clock,
    cluster: Pick<ReplicaCluster, 'brokerCount'>,
    producerIdExpirationMs: () => number,
  ) {
    this.#clock = clock;
    this.#cluster = cluster;
    this.#refused = new RefusedBatches(clock, producerIdExpirationMs);
  }

  /** The refusals since the start. */
  get counts(): ReadonlyMap<RefusalReason, number> {
    return this.#counts;
  }

  /** @returns the log to append to */
  admit(partition: Target, write: Write): PartitionLog | Refusal {
    const log = partition.leaderLog();
    if (failed(log)) return this.unavailable(log, partition);
    const facts = { partition, log, write, unsequenced: this.#unsequenced(partition, log, write) };
    for (const check of CHECKS[write.origin]) {
      const refusal = check(facts);
      if (refusal !== undefined) return this.#counted(refusal);
    }
    return log;
  }

  #unsequenced(partition: Target, log: PartitionLog, write: Write): Unsequenced | undefined {
    const { batch, origin, transaction } = write;
    if (origin !== 'client' || batch === undefined || !hasSequence(batch)) return undefined;
    const fit = log.producerGate.fitOf(batch, transaction);
    if (fit === 'continues') return undefined;
    const { name, topicId, index, tookOverMs } = partition;
    this.#refused.rename({ from: nameById(topicId, index), to: name }, batch);
    const isSuspect =
      write.suspectFits?.includes(fit) === true &&
      !this.#refused.has(name, batch) &&
      (this.#clock.monotonicMs() - Math.max(tookOverMs, this.#refused.forgottenMs) < STALE_CLIENT_MS ||
        (fit === 'unknown' && log.producerGate.knowsAllProducers && this.#cluster.brokerCount > 1));
    return { batch, fit, isBehindRefused: this.#refused.isBehind(name, batch), isSuspect };
  }

  /** Names and counts the failure to find a partition, or its leader's log. */
  unavailable({ code, message }: Failure, partition?: Target): Refusal {
    if (code === Errors.UNKNOWN_TOPIC_ID) return this.refuse('unknown_topic_id', message);
    if (code === Errors.UNKNOWN_TOPIC_OR_PARTITION) return this.refuse('unknown_partition', message);
    if (code === Errors.KAFKA_STORAGE_ERROR) return this.refuse('log_failed', message);
    const isOpening = partition !== undefined && partition.log === undefined;
    return this.refuse(isOpening ? 'log_opening' : 'not_leader', message);
  }

  /** Names and counts the failure of an append, if the disk caused it and not the batch. */
  appendFailed(log: PartitionLog, failure: Failure): Failure {
    if (failure.code !== Errors.KAFKA_STORAGE_ERROR) return failure;
    return this.refuse(log.failure === undefined ? 'disk_full' : 'log_failed', failure.message);
  }

  refuse(reason: RefusalReason, message: string): Refusal {
    return this.#counted(new Refusal(reason, message));
  }

  #counted(refusal: Refusal): Refusal {
    this.#counts.set(refusal.reason, this.#counts.get(refusal.reason)! + 1);
    return refusal;
  }

  /**
   * Tracks the answer to a client's batch. To be called before the next batch of the partition asks for admission.
   * @param partition `topic-index`, or {@link nameById} while the topic's name is unknown
   * @param failure undefined if the batch was appended
   */
  answered(partition: string, batch: RecordBatch, failure: Failure | undefined): void {
    if (!hasSequence(batch)) return;
    if (failure === undefined) this.#refused.written(partition, batch);
    else if (isSentAgain(batch, failure)) this.#refused.add(partition, batch);
    else this.#refused.failed(partition, batch);
  }
}

/** The name of a partition whose topic is known only by its id. No topic's name has a colon. */
export function nameById(topicId: string, index: number): string {
  return `${topicId}:${index}`;
}

function hasSequence({ producerId, baseSequence }: RecordBatch): boolean {
  return producerId >= 0n && baseSequence >= 0;
}

/** Java's producer splits a batch that is too large, and sends the parts with the same sequence numbers. */
function isSentAgain({ recordCount }: RecordBatch, { code }: Failure): boolean {
  return isRetriable(code) || (code === Errors.MESSAGE_TOO_LARGE && recordCount > 1);
}
