import type {
  CoordinatorRecord,
  CoordinatorResult,
  CoordinatorShard,
  CoordinatorTimers,
  RecordOrigin,
} from '../coordinator/coordinator_shard.ts';
import type { TransactionProtocol } from '../log/producers/transaction_guards.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { NO_PRODUCER_EPOCH, type ProducerEpoch, type ProducerId } from '../model/ids.ts';
import type { Clock, Logger } from '../model/ports.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import {
  checkIdentity,
  fenced,
  NEEDS_PRODUCER_ID,
  type ProducerIdAndEpoch,
  type ProducerStart,
  startProducer,
} from './producer_start.ts';
import {
  hasPartition,
  hasTimedOut,
  isEnding,
  type PartitionsByTopic,
  type Transaction,
  withPartitions,
} from './transaction.ts';
import {
  beginEnd,
  completeEnd,
  decideEnd,
  type EndRequest,
  isEndingBefore,
  nextIdentity,
  stillEnding,
  wrongProducer,
} from './transaction_end.ts';
import { readTransactionRecord, transactionRecord, transactionTombstone } from './transaction_records.ts';
import { assertTransition } from './transitions.ts';

export type TransactionSettings = Pick<
  BrokerSettings,
  | 'transactionAbortTimedOutTransactionCleanupIntervalMs'
  | 'transactionRemoveExpiredTransactionCleanupIntervalMs'
  | 'transactionalIdExpirationMs'
>;

interface TransactionShardOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timers: CoordinatorTimers;
  readonly settings: () => TransactionSettings;
  /** The cluster's `transaction.version`. */
  readonly feature: () => number;
  /** Called when the decision to end a transaction is committed: its partitions need their markers. */
  readonly ending: (id: string, transaction: Transaction) => void;
  /** Called when a transaction is complete: requests that wait for its end continue. */
  readonly settled: (id: string) => void;
  /** Called when another broker may coordinate the shard: all waiting requests try again. */
  readonly dismissed: () => void;
  /** Called with the transactional ids whose open transaction has exceeded its timeout. */
  readonly timedOut: (ids: readonly string[]) => void;
}

type Decided<Response> = CoordinatorResult<Response> | Failure | typeof NEEDS_PRODUCER_ID;

const TIMEOUTS = 'timeouts';
const EXPIRY = 'expiry';
/** The pause before the coordinator checks again whether a late decision is committed. */
const ENDING_RETRY_MS = 500;
/** The expiry checks this number of ids before it yields the event loop. */
const EXPIRED_AT_ONCE = 500;

/** The transactional ids of one partition of __transaction_state. */
export class TransactionShard implements CoordinatorShard {
  readonly #options: TransactionShardOptions;
  readonly #transactions = new Map<string, Transaction>();
  /** When this coordinator first saw a transaction that is Ongoing, PrepareCommit or PrepareAbort, by its id. */
  readonly #unfinished = new Map<string, { readonly startedMs: number; readonly seenMs: number }>();
  /**
   * The epoch before the present one, if its producer may go on with the present one: it may have missed a response, or
   * the coordinator has aborted its transaction. As in Kafka it is not in the log.
   */
  readonly #lastEpochs = new Map<
    string,
    { readonly now: ProducerIdAndEpoch; readonly before: ProducerEpoch }
  >();

  constructor(options: TransactionShardOptions) {
    this.#options = options;
  }

  get transactions(): ReadonlyMap<string, Transaction> {
    return this.#transactions;
  }

  /** The transactions that are open or still lack markers. */
  *unfinished(): Iterable<readonly [id: string, transaction: Transaction]> {
    for (const id of this.#unfinished.keys()) yield [id, this.#transactions.get(id)!];
  }

  replay(record: CoordinatorRecord, { offset }: RecordOrigin): void {
    const read = readTransactionRecord(record);
    if (read === undefined) return;
    if (failed(read)) {
      this.#options.logger.error('Skipped an invalid record of __transaction_state', {
        offset,
        error: read.toString(),
      });
      return;
    }
    const { id, transaction } = read;
    if (transaction === undefined) {
      this.#transactions.delete(id);
      this.#lastEpochs.delete(id);
    } else this.#transactions.set(id, transaction);
    if (transaction === undefined || !(transaction.state === 'Ongoing' || isEnding(transaction)))
      this.#unfinished.delete(id);
    else if (this.#unfinished.get(id)?.startedMs !== transaction.startedMs) {
      const { startedMs } = transaction;
      this.#unfinished.set(id, { startedMs, seenMs: this.#options.clock.monotonicMs() });
    }
  }

  activated(): void {
    // The previous coordinator may have stopped before all markers were written.
    for (const [id, transaction] of this.#transactions) if (isEnding(transaction)) this.#sendMarkers(id, 0);
    this.#scheduleTimeouts();
    this.#scheduleExpiry();
  }

  dismiss(): void {
    this.#options.dismissed();
  }

  /**
   * Handles InitProducerId.
   * @returns undefined when an open transaction has to be aborted first: the request is repeated after that
   */
  start(
    id: string,
    request: Omit<ProducerStart, 'freshId'>,
    freshId?: ProducerId,
  ): Decided<ProducerIdAndEpoch | undefined> {
    const present = this.#transactions.get(id);
    const lastEpoch = this.#lastEpochOf(id, present);
    if (present !== undefined) {
      if (request.known !== undefined && isEndingBefore(present, request.known)) return stillEnding(present);
      const refused = checkIdentity(request.known, present);
      if (refused !== undefined) return refused;
      if (isEnding(present)) return stillEnding(present);
      if (present.state === 'Ongoing') {
        const { known } = request;
        if (known !== undefined && known.producerEpoch !== present.producerEpoch)
          return fenced(known, present);
        const ended = this.fence(id, freshId);
        return failed(ended) || ended === NEEDS_PRODUCER_ID ? ended : { ...ended, response: undefined };
      }
    }
    const next = startProducer(present, lastEpoch, { ...request, freshId });
    if (failed(next) || next === NEEDS_PRODUCER_ID) return next;
    if (next === present) return { records: [], response: identityOf(present) };
    const isNewEpoch =
      next.producerId !== present?.producerId || next.producerEpoch !== present.producerEpoch;
    if (isNewEpoch)
      this.#noteLastEpoch(id, next, request.known === undefined ? undefined : present?.producerEpoch);
    return this.#write(id, next, identityOf(next));
  }

  #lastEpochOf(id: string, present: Transaction | undefined): ProducerEpoch {
    const last = this.#lastEpochs.get(id);
    const isPresent =
      last?.now.producerId === present?.producerId && last?.now.producerEpoch === present?.producerEpoch;
    return last !== undefined && isPresent ? last.before : NO_PRODUCER_EPOCH;
  }

  /** @param before undefined if the producer with the last epoch is fenced */
  #noteLastEpoch(id: string, now: ProducerIdAndEpoch, before: ProducerEpoch | undefined): void {
    if (before === undefined) this.#lastEpochs.delete(id);
    else this.#lastEpochs.set(id, { now, before });
  }

  /** Adds partitions to the open transaction. The first ones begin it. */
  add(
    id: string,
    producer: ProducerIdAndEpoch,
    partitions: PartitionsByTopic,
    protocol: TransactionProtocol,
  ): CoordinatorResult<void> | Failure {
    const present = this.#check(id, producer);
    if (failed(present)) return present;
    if (isEnding(present)) return stillEnding(present);
    const isOpen = present.state === 'Ongoing';
    const all = withPartitions(present.partitions, partitions);
    if (isOpen && all === present.partitions) return { records: [], response: undefined };
    const nowMs = this.#options.clock.nowMs();
    const next: Transaction = {
      ...present,
      previousProducerId: present.producerId,
      state: 'Ongoing',
      partitions: all,
      startedMs: isOpen ? present.startedMs : nowMs,
      updatedMs: nowMs,
      protocol,
    };
    return this.#write(id, next, undefined);
  }

  /** @returns a failure unless the partition belongs to the producer's open transaction */
  verify(id: string, producer: ProducerIdAndEpoch, topic: string, partition: number): Failure | undefined {
    const present = this.#check(id, producer);
    if (failed(present)) return present;
    if (isEnding(present)) return stillEnding(present);
    if (hasPartition(present, topic, partition)) return undefined;
    return new Failure(
      Errors.TRANSACTION_ABORTABLE,
      `${topic}-${partition} does not belong to the open transaction of producer id ${producer.producerId}: abort the transaction`,
    );
  }

  #check(id: string, producer: ProducerIdAndEpoch): Transaction | Failure {
    const present = this.#transactions.get(id);
    if (present === undefined) return unknownId(id);
    if (isEndingBefore(present, producer)) return stillEnding(present);
    if (present.producerId !== producer.producerId) return wrongProducer(present, producer);
    if (present.producerEpoch !== producer.producerEpoch) return fenced(producer, present);
    return present;
  }

  /** Handles EndTxn. @returns the producer's id and epoch for its next transaction */
  end(
    id: string,
    request: EndRequest,
    protocol: TransactionProtocol,
    freshId?: ProducerId,
  ): Decided<ProducerIdAndEpoch> {
    const present = this.#transactions.get(id);
    if (present === undefined) return unknownId(id);
    const decision = decideEnd(present, request, protocol);
    if (failed(decision)) return decision;
    if (decision === 'ended') return { records: [], response: identityOf(present) };
    return this.#end(id, present, { isCommit: request.isCommit, isFence: false, protocol, freshId });
  }

  /** Aborts an open transaction and fences its producer: after a timeout, or because another producer replaces it. */
  fence(id: string, freshId?: ProducerId): Decided<ProducerIdAndEpoch> {
    const present = this.#transactions.get(id);
    if (present?.state !== 'Ongoing') return unknownId(id);
    const protocol = this.#options.feature() >= 2 ? 'v2' : 'v1';
    return this.#end(id, present, { isCommit: false, isFence: true, protocol, freshId });
  }

  #end(
    id: string,
    present: Transaction,
    options: Omit<Parameters<typeof beginEnd>[1], 'nowMs'>,
  ): Decided<ProducerIdAndEpoch> {
    const next = beginEnd(present, { nowMs: this.#options.clock.nowMs(), ...options });
    if (next === NEEDS_PRODUCER_ID) return next;
    const identity = nextIdentity(next);
    this.#noteLastEpoch(id, identity, options.protocol === 'v2' ? present.producerEpoch : undefined);
    return {
      ...this.#write(id, next, identity),
      completed: failure => {
        if (failure === undefined) this.#ending(id);
        // The record may still be in the log and be committed later.
        else this.#sendMarkers(id, ENDING_RETRY_MS);
      },
    };
  }

  /** Sends the markers once all records so far are committed. */
  #sendMarkers(id: string, delayMs: number): void {
    this.#options.timers.schedule(`markers of ${id}`, delayMs, () => ({
      records: [],
      response: undefined,
      completed: failure => {
        if (failure === undefined) this.#ending(id);
        else this.#sendMarkers(id, ENDING_RETRY_MS);
      },
    }));
  }

  #ending(id: string): void {
    const present = this.#transactions.get(id);
    if (present !== undefined && isEnding(present)) this.#options.ending(id, present);
  }

  /** Completes a transaction whose partitions all have their marker, unless the transactional id has changed since. */
  complete(id: string, ended: Transaction): CoordinatorResult<void> {
    const present = this.#transactions.get(id);
    if (present !== ended) return { records: [], response: undefined };
    return {
      ...this.#write(id, completeEnd(present, this.#options.clock.nowMs()), undefined),
      completed: () => this.#options.settled(id),
    };
  }

  #write<Response>(id: string, next: Transaction, response: Response): CoordinatorResult<Response> {
    assertTransition(id, this.#transactions.get(id), next);
    return { records: [transactionRecord(id, next, this.#options.feature())], response };
  }

  #scheduleTimeouts(): void {
    const { settings, timers } = this.#options;
    timers.schedule(TIMEOUTS, settings().transactionAbortTimedOutTransactionCleanupIntervalMs, () => {
      this.#scheduleTimeouts();
      this.#findLate();
      return { records: [], response: undefined };
    });
  }

  /** The date may be earlier than that of the coordinator with which a transaction began, so its age counts, too. */
  #findLate(): void {
    const { clock, timedOut } = this.#options;
    const nowMs = clock.trustedNowMs() ?? -Infinity;
    const late: string[] = [];
    for (const [id, { seenMs, startedMs }] of this.#unfinished) {
      const leastNowMs = startedMs + clock.monotonicMs() - seenMs;
      if (hasTimedOut(this.#transactions.get(id)!, Math.max(nowMs, leastNowMs))) late.push(id);
    }
    if (late.length > 0) timedOut(late);
  }

  #scheduleExpiry(
    delayMs = this.#expiryIntervalMs,
    ids: Iterator<[string, Transaction]> = this.#transactions.entries(),
  ): void {
    this.#options.timers.schedule(EXPIRY, delayMs, () => this.#expire(ids));
  }

  get #expiryIntervalMs(): number {
    return this.#options.settings().transactionRemoveExpiredTransactionCleanupIntervalMs;
  }

  /** Deletes expired transactional ids, some at a time. */
  #expire(ids: Iterator<[string, Transaction]>): CoordinatorResult<void> {
    const { clock, settings } = this.#options;
    const since = (clock.trustedNowMs() ?? -Infinity) - settings().transactionalIdExpirationMs;
    const records: CoordinatorRecord[] = [];
    for (let looked = 0; looked < EXPIRED_AT_ONCE; looked++) {
      const next = ids.next();
      if (next.done === true) {
        this.#scheduleExpiry();
        return { records, response: undefined, isDivisible: true };
      }
      const [id, transaction] = next.value;
      const isIdle = transaction.state !== 'Ongoing' && !isEnding(transaction);
      if (isIdle && transaction.updatedMs <= since) records.push(transactionTombstone(id));
    }
    this.#scheduleExpiry(0, ids);
    return { records, response: undefined, isDivisible: true };
  }

  /** Aborts transactions that have exceeded their timeout and deletes expired ids now, not at the next interval. */
  runDatedTasks(): CoordinatorResult<void> {
    this.#findLate();
    return this.#expire(this.#transactions.entries());
  }
}

const identityOf = ({ producerEpoch, producerId }: Transaction): ProducerIdAndEpoch => ({
  producerId,
  producerEpoch,
});

function unknownId(id: string): Failure {
  return new Failure(
    Errors.INVALID_PRODUCER_ID_MAPPING,
    `The transactional id "${id}" has no producer: initialize the producer again`,
  );
}
