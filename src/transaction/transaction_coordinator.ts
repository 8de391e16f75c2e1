import type { CoordinatorLog } from '../coordinator/coordinator_log.ts';
import { CoordinatorRuntime } from '../coordinator/coordinator_runtime.ts';
import type { CoordinatorResult } from '../coordinator/coordinator_shard.ts';
import { partitionOf } from '../coordinator/partition_of.ts';
import type { TransactionProtocol } from '../log/producers/transaction_guards.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { LeaderEpoch, PartitionIndex, ProducerId } from '../model/ids.ts';
import type { Clock, Logger } from '../model/ports.ts';
import type { RecentHistogram } from '../model/recent_histogram.ts';
import { wait } from '../model/wait.ts';
import { CompressionType } from '../records/record_batch.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import { CommitHold, RunningCommits } from './commit_hold.ts';
import type { MarkerSender } from './marker_sender.ts';
import { NEEDS_PRODUCER_ID, type ProducerIdAndEpoch, type ProducerStart } from './producer_start.ts';
import { isEnding, NO_PARTITIONS, type PartitionsByTopic, type Transaction } from './transaction.ts';
import type { EndRequest } from './transaction_end.ts';
import { type TransactionSettings, TransactionShard } from './transaction_shard.ts';

interface TransactionCoordinatorOptions {
  readonly log: CoordinatorLog;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: () => TransactionSettings & Pick<BrokerSettings, 'transactionMaxTimeoutMs'>;
  /** Number of partitions of __transaction_state; 0 while it does not exist. */
  readonly partitionCount: () => number;
  /** The cluster's `transaction.version`. */
  readonly feature: () => number;
  /** Allocates an unused producer id. */
  readonly newProducerId: () => Promise<ProducerId | Failure>;
  readonly markers: MarkerSender;
}

const WRITE_TIMEOUT_MS = 5_000;
/**
 * Clients that begin their next transaction at once find the last one still ending. Their requests wait for its end, up
 * to this time, before they fail with CONCURRENT_TRANSACTIONS.
 */
const SETTLE_MS = 1_000;
/** Requests wait up to this time for a partition of __transaction_state that is loading. */
const LOAD_MS = 1_000;
const LOAD_LOOK_MS = 10;

interface CoordinatedTransaction {
  readonly id: string;
  readonly transaction: Transaction;
}

/** Coordinates the transactional ids whose partition of __transaction_state this broker leads. */
export class TransactionCoordinator {
  readonly #options: TransactionCoordinatorOptions;
  readonly #runtime: CoordinatorRuntime<TransactionShard>;
  /** The leader epochs of the partitions of __transaction_state, which markers contain. */
  readonly #epochs = new Map<PartitionIndex, LeaderEpoch>();
  /** Requests that wait for the end of a transaction, by transactional id. */
  readonly #waiting = new Map<string, Set<() => void>>();
  /** Ended transactions that have all markers, but whose final record could not be written yet. */
  readonly #uncompleted = new Set<Transaction>();
  #hold: CommitHold | undefined;

  constructor(options: TransactionCoordinatorOptions) {
    this.#options = options;
    const { clock, feature, log, logger, settings } = options;
    this.#runtime = new CoordinatorRuntime({
      log,
      clock,
      logger,
      writeTimeoutMs: WRITE_TIMEOUT_MS,
      compression: CompressionType.none,
      createShard: (partition, timers) =>
        new TransactionShard({
          clock,
          logger,
          timers,
          settings,
          feature,
          ending: (id, transaction) => this.#sendMarkers(partition, id, transaction),
          settled: id => this.#settled(id),
          dismissed: () => {
            for (const id of [...this.#waiting.keys()]) this.#settled(id);
          },
          timedOut: ids => void this.#abort(ids),
        }),
    });
  }

  /** Called when this broker leads a partition of __transaction_state: loads its transactional ids. */
  lead(partition: PartitionIndex, epoch: LeaderEpoch): void {
    this.#dropMarkers(partition);
    this.#epochs.set(partition, epoch);
    this.#runtime.lead(partition, epoch);
  }

  resign(partition: PartitionIndex): void {
    this.#dropMarkers(partition);
    this.#epochs.delete(partition);
    this.#runtime.resign(partition);
  }

  isolated(partition: PartitionIndex): void {
    this.#runtime.isolated(partition);
  }

  close(): void {
    this.#epochs.clear();
    this.#runtime.close();
    this.#options.markers.close();
  }

  /** For metrics. */
  get markers(): Pick<MarkerSender, 'homelessCount' | 'taskCount'> {
    return this.#options.markers;
  }

  /** Number of transactions that have all markers, but whose final record could not be written yet. */
  get uncompletedCount(): number {
    return this.#uncompleted.size;
  }

  get loadTimes(): RecentHistogram {
    return this.#runtime.loadTimes;
  }

  /** For metrics. */
  get shards(): readonly TransactionShard[] {
    return this.#runtime.shards;
  }

  /** @returns a failure unless these partitions of __transaction_state are loaded here, in these epochs */
  runningCommits(
    partitions: readonly { readonly index: PartitionIndex; readonly leaderEpoch: LeaderEpoch }[],
  ): RunningCommits | Failure {
    const shards: TransactionShard[] = [];
    for (const { index, leaderEpoch } of partitions) {
      const shard = this.#runtime.peek(index);
      if (shard === undefined || this.#epochs.get(index) !== leaderEpoch)
        return new Failure(Errors.COORDINATOR_LOAD_IN_PROGRESS, `__transaction_state-${index} is not loaded`);
      shards.push(shard);
    }
    return new RunningCommits(shards);
  }

  /** Delays all commits but the running ones, for the cut of a backup. */
  holdCommits(running: RunningCommits): CommitHold {
    this.#hold?.release();
    this.#hold = new CommitHold(running, this.#options.clock);
    return this.#hold;
  }

  #dropMarkers(partition: PartitionIndex): void {
    const count = this.#options.partitionCount();
    if (count > 0) this.#options.markers.drop(id => partitionOf(id, count) === partition);
  }

  /** Initializes a transactional producer and fences every other one with the same transactional id. */
  async start(
    id: string,
    request: Omit<ProducerStart, 'freshId' | 'nowMs'>,
  ): Promise<ProducerIdAndEpoch | Failure> {
    const { timeoutMs } = request;
    const { transactionMaxTimeoutMs } = this.#options.settings();
    if (timeoutMs <= 0 || timeoutMs > transactionMaxTimeoutMs) {
      return new Failure(
        Errors.INVALID_TRANSACTION_TIMEOUT,
        `The transaction timeout of ${timeoutMs} ms must be between 1 and transaction.max.timeout.ms=${transactionMaxTimeoutMs}`,
      );
    }
    return await this.#whenSettled(id, async () => {
      const started = await this.#decide(id, (shard, freshId) =>
        shard.start(id, { ...request, nowMs: this.#options.clock.nowMs() }, freshId),
      );
      return started ?? isAborting(id);
    });
  }

  /** Adds partitions to the producer's open transaction, or begins one with them. */
  add(
    id: string,
    producer: ProducerIdAndEpoch,
    partitions: PartitionsByTopic,
    protocol: TransactionProtocol,
  ): Promise<Failure | undefined> {
    return this.#whenSettled(id, async () => {
      const added = await this.#write(id, shard => shard.add(id, producer, partitions, protocol));
      return failed(added) ? added : undefined;
    });
  }

  /**
   * Checks that partitions belong to the producer's open transaction.
   * @returns the failures by `topic-partition`
   */
  async verify(
    id: string,
    producer: ProducerIdAndEpoch,
    partitions: PartitionsByTopic,
  ): Promise<ReadonlyMap<string, Failure> | Failure> {
    return await this.#read(id, shard => {
      const failures = new Map<string, Failure>();
      for (const [topic, indexes] of partitions) {
        for (const index of indexes) {
          const failure = shard.verify(id, producer, topic, index);
          if (failure !== undefined) failures.set(`${topic}-${index}`, failure);
        }
      }
      return failures;
    });
  }

  /** Commits or aborts the producer's open transaction. @returns the id and epoch for its next transaction */
  async end(
    id: string,
    request: EndRequest,
    protocol: TransactionProtocol,
  ): Promise<ProducerIdAndEpoch | Failure> {
    const ended = await this.#decide(id, (shard, freshId) => shard.end(id, request, protocol, freshId));
    // A cut that lacks this commit must also lack what the producer does next, such as a commit of its offsets.
    if (this.#hold !== undefined && request.isCommit && !failed(ended)) await this.#hold.ended();
    return ended;
  }

  /**
   * The state of a transactional id. An ending transaction has the partitions that still lack a marker, as in Kafka.
   * @returns TRANSACTIONAL_ID_NOT_FOUND
   */
  async describe(id: string): Promise<Transaction | Failure> {
    return await this.#read(id, shard => {
      const transaction = shard.transactions.get(id);
      if (transaction === undefined)
        return new Failure(Errors.TRANSACTIONAL_ID_NOT_FOUND, `There is no transactional id "${id}"`);
      return isEnding(transaction)
        ? { ...transaction, partitions: this.#withoutMarker(id, transaction) }
        : transaction;
    });
  }

  #withoutMarker(id: string, ending: Transaction): PartitionsByTopic {
    return this.#uncompleted.has(ending) ? NO_PARTITIONS : this.#options.markers.withoutMarker(id, ending);
  }

  /** All transactional ids that this broker coordinates. @returns a failure while a partition is loading */
  async list(): Promise<CoordinatedTransaction[] | Failure> {
    const all: CoordinatedTransaction[] = [];
    for (const partition of this.#runtime.partitions) {
      const part = await this.#runtime.read(partition, shard =>
        Array.from(shard.transactions, ([id, transaction]) => ({ id, transaction })),
      );
      // Another broker may have become coordinator meanwhile: it lists the partition's ids.
      if (failed(part) && part.code !== Errors.NOT_COORDINATOR) return part;
      if (!failed(part)) for (const each of part) all.push(each);
    }
    return all;
  }

  /** See {@link TransactionShard.runDatedTasks}. */
  async runDatedTasks(): Promise<void> {
    await Promise.all(
      this.#runtime.partitions.map(each => this.#runtime.write(each, shard => shard.runDatedTasks())),
    );
  }

  #sendMarkers(partition: PartitionIndex, id: string, transaction: Transaction): void {
    const coordinatorEpoch = this.#epochs.get(partition);
    if (coordinatorEpoch === undefined) return;
    const sendLater = () => {
      if (this.#runtime.peek(partition)?.transactions.get(id) === transaction)
        this.#sendMarkers(partition, id, transaction);
    };
    if (this.#hold?.delays(transaction, sendLater) === true) return;
    this.#options.markers.send({
      id,
      transaction,
      coordinatorEpoch,
      done: () => void this.#complete(partition, coordinatorEpoch, id, transaction),
    });
  }

  async #complete(
    partition: PartitionIndex,
    coordinatorEpoch: LeaderEpoch,
    id: string,
    transaction: Transaction,
  ): Promise<void> {
    const completed = await this.#runtime.write(partition, shard => shard.complete(id, transaction));
    // The next coordinator sends the markers again. An isolated one may still be the coordinator afterwards.
    if (!failed(completed) || this.#epochs.get(partition) !== coordinatorEpoch) return;
    this.#uncompleted.add(transaction);
    this.#options.clock.startTimer(SETTLE_MS, () => {
      this.#uncompleted.delete(transaction);
      void this.#complete(partition, coordinatorEpoch, id, transaction);
    });
  }

  /** Aborts transactions that have exceeded their timeout, one after the other. */
  async #abort(ids: readonly string[]): Promise<void> {
    for (const id of ids) {
      const aborted = await this.#decide(id, (shard, freshId) => shard.fence(id, freshId));
      const { logger } = this.#options;
      if (failed(aborted)) {
        logger.debug('Cannot abort a transaction that exceeded its timeout', { id, reason: aborted.message });
      } else logger.info('Aborted a transaction that exceeded its timeout', { transactionalId: id });
    }
  }

  /** Runs an operation, and runs it again with an unused producer id if it needs one. */
  async #decide<Response>(
    id: string,
    operation: (
      shard: TransactionShard,
      freshId: ProducerId | undefined,
    ) => CoordinatorResult<Response> | Failure | typeof NEEDS_PRODUCER_ID,
  ): Promise<Response | Failure> {
    let needsId = false;
    const attempt = (freshId: ProducerId | undefined) =>
      this.#write(id, shard => {
        const decided = operation(shard, freshId);
        needsId = decided === NEEDS_PRODUCER_ID;
        return decided === NEEDS_PRODUCER_ID ? NO_PRODUCER : decided;
      });
    const decided = await attempt(undefined);
    if (!needsId) return decided;
    const freshId = await this.#options.newProducerId();
    return failed(freshId) ? freshId : await attempt(freshId);
  }

  /** Repeats an operation while the last transaction is still ending, up to a limit. */
  async #whenSettled<Response>(
    id: string,
    operation: () => Promise<Response | Failure>,
  ): Promise<Response | Failure> {
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + SETTLE_MS;
    for (;;) {
      // Subscribe first: the transaction may end while the operation runs.
      let go = () => {};
      const settled = new Promise<void>(resolve => {
        go = resolve;
      });
      this.#wait(id, go);
      const result = await operation();
      const leftMs = deadlineMs - clock.monotonicMs();
      const isEnding = failed(result) && result.code === Errors.CONCURRENT_TRANSACTIONS;
      if (isEnding && leftMs > 0) {
        const timer = clock.startTimer(leftMs, go);
        await settled;
        timer.cancel();
      }
      this.#stopWaiting(id, go);
      if (!isEnding || leftMs <= 0) return result;
    }
  }

  #wait(id: string, go: () => void): void {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined) this.#waiting.set(id, new Set([go]));
    else waiting.add(go);
  }

  #stopWaiting(id: string, go: () => void): void {
    const waiting = this.#waiting.get(id);
    if (waiting?.delete(go) === true && waiting.size === 0) this.#waiting.delete(id);
  }

  #settled(id: string): void {
    for (const go of this.#waiting.get(id) ?? []) go();
  }

  /** Waits for a partition that is loading, since some clients abort their transaction when they are told to retry. */
  async #write<Response>(
    id: string,
    operation: (shard: TransactionShard) => CoordinatorResult<Response> | Failure,
  ): Promise<Response | Failure> {
    const { clock } = this.#options;
    const deadlineMs = clock.monotonicMs() + LOAD_MS;
    for (;;) {
      const partition = this.#partitionOf(id);
      const result = failed(partition) ? partition : await this.#runtime.write(partition, operation);
      const isLoading = failed(result) && result.code === Errors.COORDINATOR_LOAD_IN_PROGRESS;
      if (!isLoading || clock.monotonicMs() >= deadlineMs) return result;
      await wait(clock, LOAD_LOOK_MS);
    }
  }

  #read<Response>(
    id: string,
    operation: (shard: TransactionShard) => Response | Failure,
  ): Promise<Response | Failure> {
    return this.#write(id, shard => {
      const response = operation(shard);
      return failed(response) ? response : { records: [], response };
    });
  }

  #partitionOf(id: string): PartitionIndex | Failure {
    const count = this.#options.partitionCount();
    if (count > 0) return partitionOf(id, count);
    return new Failure(
      Errors.NOT_COORDINATOR,
      '__transaction_state does not exist yet: look the coordinator up to create it',
    );
  }
}

/** The placeholder result of an operation that is repeated with a producer id. */
const NO_PRODUCER = new Failure(
  Errors.COORDINATOR_NOT_AVAILABLE,
  'No producer id is available yet: try again',
);

function isAborting(id: string): Failure {
  return new Failure(
    Errors.CONCURRENT_TRANSACTIONS,
    `The open transaction of the previous producer with the transactional id "${id}" is being aborted: try again`,
  );
}
