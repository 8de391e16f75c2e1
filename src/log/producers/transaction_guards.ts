import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { ProducerEpoch, ProducerId } from '../../model/ids.ts';

/**
 * The protocol of a transaction. In `v2` (KIP-890) the producer epoch rises with every transaction, so that no batch of
 * an old transaction can get into the next one.
 */
export type TransactionProtocol = 'v1' | 'v2';

/** The first batch of a transaction in a partition, before the coordinator has confirmed it. */
export interface FirstBatch {
  readonly producerId: ProducerId;
  readonly producerEpoch: ProducerEpoch;
  readonly baseSequence: number;
}

/**
 * Allows the first batch of a transaction into a partition. The guard is created before the coordinator is asked
 * whether the partition belongs to the transaction, and it ends with the transaction. So if the answer comes after that
 * end, the batch is refused. Otherwise a late batch would start a transaction that nobody ends.
 */
export interface TransactionGuard {
  readonly protocol: TransactionProtocol;
  producerEpoch: ProducerEpoch;
  /** The lowest sequence number seen so far. If that batch has to be sent again, later ones must wait for it. */
  lowestSequence: number;
}

/** The options for an append by the leader that concern transactions. */
export interface TransactionAppend {
  /**
   * For a batch of a transaction: `open`, or the guard. The transaction must still be open, or the guard still valid.
   */
  readonly transaction?: TransactionGuard | 'open' | undefined;
  /** For a marker: the protocol of the transaction that it ends. */
  readonly markerProtocol?: TransactionProtocol | undefined;
}

/** The number of guards in a partition. Above it the oldest go, whose batches never came. */
const MAX_GUARDS = 100_000;

/** The guards of one partition, at most one for each producer. */
export class TransactionGuards {
  readonly #guards = new Map<ProducerId, TransactionGuard>();

  /** The guard for a batch that starts a transaction: the producer's current one, or a new one. */
  begin(
    { baseSequence, producerEpoch, producerId }: FirstBatch,
    protocol: TransactionProtocol,
  ): TransactionGuard {
    const present = this.#guards.get(producerId);
    if (present === undefined) {
      const guard = { protocol, producerEpoch, lowestSequence: baseSequence };
      if (this.#guards.size >= MAX_GUARDS) this.#guards.delete(this.#guards.keys().next().value!);
      this.#guards.set(producerId, guard);
      return guard;
    }
    if (producerEpoch > present.producerEpoch) {
      present.producerEpoch = producerEpoch;
      present.lowestSequence = baseSequence;
    } else if (producerEpoch === present.producerEpoch && baseSequence < present.lowestSequence) {
      present.lowestSequence = baseSequence;
    }
    return present;
  }

  /** @returns INVALID_TXN_STATE if the guard is no longer valid; OUT_OF_ORDER_SEQUENCE_NUMBER */
  check({ baseSequence, producerId }: FirstBatch, guard: TransactionGuard | undefined): Failure | undefined {
    if (guard === undefined || this.#guards.get(producerId) !== guard) {
      return new Failure(
        Errors.INVALID_TXN_STATE,
        `Producer ${producerId} has no open transaction in this partition: the transaction ended before the record batch arrived`,
      );
    }
    if (baseSequence <= guard.lowestSequence) return undefined;
    return new Failure(
      Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
      `Producer ${producerId} sent a batch with the sequence number ${baseSequence}, but has to send ${guard.lowestSequence} again first`,
    );
  }

  /** To be called when the producer's transaction is open. */
  opened(producerId: ProducerId): void {
    this.#guards.delete(producerId);
  }

  /**
   * To be called when a marker was written. In v2 the marker has the epoch of the next transaction, whose guard stays.
   */
  ended(producerId: ProducerId, markerEpoch: ProducerEpoch): void {
    const guard = this.#guards.get(producerId);
    if (guard === undefined) return;
    if (guard.protocol === 'v2' && guard.producerEpoch === markerEpoch) return;
    this.#guards.delete(producerId);
  }

  clear(): void {
    this.#guards.clear();
  }
}
