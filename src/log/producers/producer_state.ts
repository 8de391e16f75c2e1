import { assert } from '../../model/assert.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import {
  asOffset,
  minOffset,
  NO_PRODUCER_EPOCH,
  type Offset,
  type ProducerEpoch,
  type ProducerId,
} from '../../model/ids.ts';
import type { EndTransactionMarker } from '../../records/control_records.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { type AccountOptions, inLogOrder, ProducerAccount } from './producer_account.ts';
import { MAX_PARTITION_PRODUCERS } from './producer_budget.ts';
import {
  checkEpoch,
  checkMarkerEpoch,
  checkSequence,
  findDuplicate,
  type SequenceFit,
} from './producer_checks.ts';
import { isExpired, type ProducerEntry, type RememberedBatch } from './producer_entry.ts';
import {
  type FirstBatch,
  type TransactionAppend,
  type TransactionGuard,
  TransactionGuards,
  type TransactionProtocol,
} from './transaction_guards.ts';

/*
 * The producers of a partition that have a producer id (KIP-98). Their last batches show whether a new batch is a
 * duplicate, or whether one before it is missing. Their open transactions decide up to where consumers with
 * `read_committed` may read.
 */

/** Number of batches that are remembered of each producer, to recognize duplicates: clients have no more in flight. */
const REMEMBERED_BATCHES = 5;
const NO_COORDINATOR_EPOCH = -1;
/**
 * A partition that is recovered or copied is reduced to {@link MAX_PARTITION_PRODUCERS} after so many more. Its leader
 * admitted no more recent ones. A forgotten producer may continue with any sequence number.
 */
const SURPLUS_PRODUCERS = 20_000;

/** The sender of a batch, which decides how the batch is checked. */
export type AppendOrigin =
  /** A producer: everything is checked. */
  | 'client'
  /** A coordinator of this broker: it has no sequence numbers, and may write markers. */
  | 'coordinator'
  /** The quorum's leader: its batches have no producer id. */
  | 'raft';

export interface OpenTransaction {
  readonly producerId: ProducerId;
  readonly firstOffset: Offset;
}

/** A transaction whose marker was written. */
interface CompletedTransaction {
  readonly producerId: ProducerId;
  readonly firstOffset: Offset;
  /** Offset of the marker. */
  readonly lastOffset: Offset;
  readonly isAborted: boolean;
}

export type ProducerGate = Pick<
  ProducerState,
  'askForRoom' | 'beginTransaction' | 'fitOf' | 'forgetIdle' | 'knowsAllProducers'
>;

export class ProducerState {
  readonly #producers = new Map<ProducerId, ProducerEntry>();
  /**
   * The first offsets of the open transactions, with their producers. Sorted, since transactions start in offset order.
   */
  readonly #open = new Map<Offset, ProducerId>();
  /** Completed transactions whose marker is not below the high watermark yet, in the order of their markers. */
  readonly #unreplicated: CompletedTransaction[] = [];
  /** The lowest first offset among {@link #unreplicated}. */
  #firstUnreplicated: Offset | undefined;
  readonly #guards = new TransactionGuards();
  /** Set while this is the state of an open log of a node. */
  #account: ProducerAccount | undefined;
  /** The number of producers that were added since offset 0; Infinity if the state did not begin there. */
  #addedCount: number;
  /** The offset of the snapshot that the state began with. It does not list the transactions that ended below. */
  snapshotOffset = asOffset(0n);
  /** The state includes all batches below this offset. */
  endOffset: Offset;

  constructor(endOffset: Offset) {
    this.#addedCount = endOffset === 0n ? 0 : Infinity;
    this.endOffset = endOffset;
  }

  /** Counts the producers in the node's budget, which may evict idle ones, until {@link leave}. */
  join(options: AccountOptions): void {
    this.#account = new ProducerAccount(this.#producers, options);
  }

  /** See {@link ProducerAccount.setLive}. */
  setLive(isLive: boolean): void {
    this.#account?.setLive(isLive);
  }

  leave(): void {
    this.#account?.close();
    this.#account = undefined;
  }

  /** Whether producers were evicted since {@link checkpointed}. They would be back after a crash. */
  get hasEvicted(): boolean {
    return this.#account?.hasEvicted === true;
  }

  checkpointed(): void {
    if (this.#account !== undefined) this.#account.hasEvicted = false;
  }

  get count(): number {
    return this.#producers.size;
  }

  /** Whether no producer that has written to the log is forgotten. A state from a snapshot can't tell. */
  get knowsAllProducers(): boolean {
    return this.#addedCount === this.#producers.size;
  }

  get isEmpty(): boolean {
    return this.#producers.size === 0 && this.#unreplicated.length === 0;
  }

  /** The entries are the state's own and change with it. */
  get producers(): Iterable<Readonly<ProducerEntry>> {
    return this.#producers.values();
  }

  get(producerId: ProducerId): Readonly<ProducerEntry> | undefined {
    return this.#producers.get(producerId);
  }

  /** Loads the producers of a snapshot, which may be in any order. */
  load(entries: readonly ProducerEntry[]): void {
    this.snapshotOffset = this.endOffset;
    for (const entry of entries) this.#producers.set(entry.producerId, entry);
    const open = entries.filter(entry => entry.transactionFirstOffset !== undefined);
    open.sort((left, right) => (left.transactionFirstOffset! < right.transactionFirstOffset! ? -1 : 1));
    for (const entry of open) this.#open.set(entry.transactionFirstOffset!, entry.producerId);
  }

  /** @param transaction as for {@link checkTransaction} */
  fitOf(batch: RecordBatch, transaction: TransactionAppend['transaction']): SequenceFit {
    const entry = this.#producers.get(batch.producerId);
    if (entry === undefined)
      return mustStartAtZero(transaction) && batch.baseSequence > 0 ? 'gap' : 'unknown';
    if (batch.producerEpoch < entry.epoch || findDuplicate(entry, batch) !== undefined) return 'continues';
    return checkSequence(entry, batch) === undefined ? 'continues' : 'gap';
  }

  /** Asks the node's budget for room for one more producer. @returns why there is none */
  askForRoom(): string | undefined {
    return this.#account?.askForRoom();
  }

  /**
   * Checks a batch that has a producer id and is not a marker.
   * @returns the earlier batch if this one is a duplicate; undefined if it may be appended
   */
  check(batch: RecordBatch, origin: AppendOrigin): RememberedBatch | Failure | undefined {
    const entry = this.#producers.get(batch.producerId);
    if (entry === undefined) return undefined;
    if (origin === 'client') {
      const duplicate = findDuplicate(entry, batch);
      if (duplicate !== undefined) return duplicate;
    }
    const fenced = checkEpoch(entry, batch.producerEpoch);
    if (fenced !== undefined) return fenced;
    const outOfOrder = origin === 'client' ? checkSequence(entry, batch) : undefined;
    if (outOfOrder !== undefined) return outOfOrder;
    if (entry.transactionFirstOffset !== undefined && !batch.isTransactional) {
      return new Failure(
        Errors.INVALID_TXN_STATE,
        `Producer ${batch.producerId} sent a batch without a transaction, but has had a transaction open since offset ${entry.transactionFirstOffset}`,
      );
    }
    return undefined;
  }

  /**
   * To be called before a batch of a transaction is appended.
   * @returns `open` if the transaction is open here; or else a guard, to be passed to {@link checkTransaction} once the
   *   coordinator has confirmed that the partition belongs to the transaction; INVALID_PRODUCER_EPOCH
   */
  beginTransaction(batch: FirstBatch, protocol: TransactionProtocol): TransactionGuard | 'open' | Failure {
    const entry = this.#producers.get(batch.producerId);
    const fenced = entry === undefined ? undefined : checkEpoch(entry, batch.producerEpoch);
    if (fenced !== undefined) return fenced;
    return this.#isOpen(batch) ? 'open' : this.#guards.begin(batch, protocol);
  }

  #isOpen({ producerEpoch, producerId }: FirstBatch): boolean {
    const entry = this.#producers.get(producerId);
    return entry?.transactionFirstOffset !== undefined && entry.epoch === producerEpoch;
  }

  /** Checks that the transaction of a batch is open, or that its guard is still valid. */
  checkTransaction(batch: RecordBatch, guard: TransactionGuard | 'open'): Failure | undefined {
    if (this.#isOpen(batch)) return undefined;
    const refused = this.#guards.check(batch, guard === 'open' ? undefined : guard);
    if (refused !== undefined || guard === 'open') return refused;
    if (!mustStartAtZero(guard) || this.#producers.has(batch.producerId) || batch.baseSequence <= 0)
      return undefined;
    return new Failure(
      Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
      `Producer ${batch.producerId} starts with the sequence number ${batch.baseSequence}, but its first batch must have 0`,
    );
  }

  /**
   * Checks a marker that a coordinator wants to write.
   * @param protocol of the transaction that the marker ends; in v2 the marker has the epoch of the next transaction
   */
  checkMarker(
    batch: RecordBatch,
    marker: EndTransactionMarker,
    protocol: TransactionProtocol = 'v1',
  ): Failure | undefined {
    const entry = this.#producers.get(batch.producerId);
    if (entry === undefined) return undefined;
    const fenced = checkEpoch(entry, batch.producerEpoch) ?? checkMarkerEpoch(entry, batch, protocol);
    if (fenced !== undefined) return fenced;
    if (marker.coordinatorEpoch >= entry.coordinatorEpoch) return undefined;
    return new Failure(
      Errors.TRANSACTION_COORDINATOR_FENCED,
      `The marker for producer ${batch.producerId} has the coordinator epoch ${marker.coordinatorEpoch}, but epoch ${entry.coordinatorEpoch} has already written one`,
    );
  }

  /** To be called when a producer's batch was appended. */
  apply(batch: RecordBatch): void {
    const entry = this.#entry(batch.producerId);
    this.#setEpoch(entry, batch.producerEpoch);
    const { baseOffset, lastOffsetDelta, lastSequence, maxTimestamp } = batch;
    if (entry.batches.length === REMEMBERED_BATCHES) entry.batches.shift();
    const remembered = {
      lastSequence,
      lastOffset: asOffset(baseOffset + BigInt(lastOffsetDelta)),
      offsetDelta: lastOffsetDelta,
      timestamp: maxTimestamp,
    };
    // A push reserves room for 17 elements, and short-lived producers write one batch.
    if (entry.batches.length === 0) entry.batches = [remembered];
    else entry.batches.push(remembered);
    entry.lastTimestamp = maxTimestamp;
    this.#guards.opened(batch.producerId);
    if (batch.isTransactional && entry.transactionFirstOffset === undefined) {
      entry.transactionFirstOffset = baseOffset;
      this.#open.set(baseOffset, batch.producerId);
    }
  }

  /**
   * To be called when a marker was appended.
   * @returns the transaction that it ends, to be passed to {@link complete}; undefined if none was open
   */
  applyMarker(batch: RecordBatch, marker: EndTransactionMarker): CompletedTransaction | undefined {
    const entry = this.#entry(batch.producerId);
    this.#setEpoch(entry, batch.producerEpoch);
    entry.coordinatorEpoch = marker.coordinatorEpoch;
    entry.lastTimestamp = batch.maxTimestamp;
    this.#guards.ended(batch.producerId, batch.producerEpoch);
    const firstOffset = entry.transactionFirstOffset;
    if (firstOffset === undefined) return undefined;
    return {
      producerId: batch.producerId,
      firstOffset,
      lastOffset: batch.baseOffset,
      isAborted: marker.type === 'ABORT',
    };
  }

  /**
   * Ends a transaction.
   * @returns the last stable offset after that, if everything were replicated
   */
  complete(transaction: CompletedTransaction): Offset {
    const { producerId, firstOffset, lastOffset } = transaction;
    const entry = this.#producers.get(producerId);
    if (entry?.transactionFirstOffset !== firstOffset)
      assert(false, `no transaction is open at offset ${firstOffset}`);
    entry.transactionFirstOffset = undefined;
    this.#open.delete(firstOffset);
    this.#unreplicated.push(transaction);
    if (this.#firstUnreplicated === undefined || firstOffset < this.#firstUnreplicated) {
      this.#firstUnreplicated = firstOffset;
    }
    return this.#firstOpen() ?? asOffset(lastOffset + 1n);
  }

  #firstOpen(): Offset | undefined {
    return this.#open.keys().next().value;
  }

  /** The open transaction that started first. */
  get oldestTransaction(): OpenTransaction | undefined {
    const [oldest] = this.#open;
    return oldest === undefined ? undefined : { firstOffset: oldest[0], producerId: oldest[1] };
  }

  /**
   * The lowest first offset of all transactions that are open, or whose marker may still be lost because it is not
   * below the high watermark. Undefined if there are none.
   */
  get firstUnstableOffset(): Offset | undefined {
    const open = this.#firstOpen();
    const unreplicated = this.#firstUnreplicated;
    if (open === undefined || unreplicated === undefined) return open ?? unreplicated;
    return minOffset(open, unreplicated);
  }

  /** To be called when the high watermark has risen. Transactions whose marker is below it are final. */
  replicated(highWatermark: Offset): void {
    const left = this.#unreplicated.findIndex(each => each.lastOffset >= highWatermark);
    if (left === 0 || this.#unreplicated.length === 0) return;
    this.#unreplicated.splice(0, left < 0 ? this.#unreplicated.length : left);
    this.#firstUnreplicated = this.#unreplicated
      .map(each => each.firstOffset)
      .reduce<Offset | undefined>(
        (first, each) => (first === undefined || each < first ? each : first),
        undefined,
      );
  }

  /**
   * Forgets producers without an open transaction that were idle for `expirationMs`. If the last records of a producer
   * have no timestamp, its idle time starts now.
   */
  expire(nowMs: number, expirationMs: number): number {
    const before = this.#producers.size;
    for (const [producerId, entry] of this.#producers) {
      if (entry.lastTimestamp < 0n) entry.lastTimestamp = BigInt(nowMs);
      if (isExpired(entry, nowMs, expirationMs)) this.#producers.delete(producerId);
    }
    if (this.#producers.size < before) this.#account?.recount();
    return before - this.#producers.size;
  }

  /** Forgets all producers without an open transaction. */
  forgetIdle(): void {
    for (const [producerId, entry] of this.#producers)
      if (entry.transactionFirstOffset === undefined) this.#producers.delete(producerId);
    this.#account?.recount();
  }

  forgetIfIdle(producerId: ProducerId): void {
    if (this.#producers.get(producerId)?.transactionFirstOffset !== undefined) return;
    this.#producers.delete(producerId);
    this.#account?.forgotten(producerId);
  }

  /** Takes over everything from another state, which must not be used afterwards. */
  replaceWith(other: ProducerState): void {
    this.#clear(other.endOffset);
    for (const [producerId, entry] of other.#producers) this.#producers.set(producerId, entry);
    for (const [offset, producerId] of other.#open) this.#open.set(offset, producerId);
    this.#unreplicated.push(...other.#unreplicated);
    this.#firstUnreplicated = other.#firstUnreplicated;
    this.#addedCount = other.#addedCount;
    this.snapshotOffset = other.snapshotOffset;
    this.#account?.recount();
  }

  /** The producers come from another replica's snapshot, which does not say how long they have been idle. */
  countAsWritten(): void {
    for (const { producerId } of inLogOrder(this.#producers.values())) this.#account?.written(producerId);
  }

  clear(endOffset: Offset): void {
    this.#clear(endOffset);
    this.#account?.recount();
  }

  #clear(endOffset: Offset): void {
    this.#producers.clear();
    this.#guards.clear();
    this.#open.clear();
    this.#unreplicated.length = 0;
    this.#firstUnreplicated = undefined;
    this.snapshotOffset = asOffset(0n);
    this.#addedCount = endOffset === 0n ? 0 : Infinity;
    this.endOffset = endOffset;
  }

  #entry(producerId: ProducerId): ProducerEntry {
    let entry = this.#producers.get(producerId);
    if (entry === undefined) {
      entry = {
        producerId,
        epoch: NO_PRODUCER_EPOCH,
        coordinatorEpoch: NO_COORDINATOR_EPOCH,
        lastTimestamp: -1n,
        transactionFirstOffset: undefined,
        batches: [],
      };
      if (this.#producers.size - this.#open.size >= MAX_PARTITION_PRODUCERS + SURPLUS_PRODUCERS)
        this.#forgetEarliest();
      this.#producers.set(producerId, entry);
      this.#addedCount++;
    }
    this.#account?.written(producerId);
    return entry;
  }

  #setEpoch(entry: ProducerEntry, epoch: ProducerEpoch): void {
    if (entry.epoch === epoch) return;
    entry.epoch = epoch;
    entry.batches = [];
  }

  #forgetEarliest(): void {
    const earliest = inLogOrder(this.#producers.values()).slice(0, -MAX_PARTITION_PRODUCERS);
    for (const { producerId, transactionFirstOffset } of earliest)
      if (transactionFirstOffset === undefined) this.#producers.delete(producerId);
    this.#account?.recount();
  }
}

/** In v2 each transaction has an epoch of its own, so even a forgotten producer starts with the sequence number 0. */
function mustStartAtZero(transaction: TransactionAppend['transaction']): boolean {
  return typeof transaction === 'object' && transaction.protocol === 'v2';
}
