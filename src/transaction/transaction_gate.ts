import { partitionOf } from '../coordinator/partition_of.ts';
import type { TransactionProtocol } from '../log/producers/transaction_guards.ts';
import { AddPartitionsToTxn } from '../messages/24_add_partitions_to_txn.ts';
import { type ErrorCode, Errors, errorText } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { NodeId } from '../model/ids.ts';
import type { Clock } from '../model/ports.ts';
import { RecentHistogram } from '../model/recent_histogram.ts';
import { wait } from '../model/wait.ts';
import type { PeerSender } from '../peers/peer_sender.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import type { MarkerCluster } from './marker_sender.ts';
import type { ProducerIdAndEpoch } from './producer_start.ts';
import type { TransactionCoordinator } from './transaction_coordinator.ts';

interface TransactionGateOptions {
  readonly nodeId: NodeId;
  readonly coordinator: TransactionCoordinator;
  readonly cluster: MarkerCluster;
  readonly peers: PeerSender;
  readonly clock: Clock;
  readonly settings: () => Pick<
    BrokerSettings,
    'addPartitionsToTxnRetryBackoffMs' | 'addPartitionsToTxnRetryBackoffMaxMs'
  >;
  /** Number of partitions of __transaction_state; 0 while it does not exist. */
  readonly partitionCount: () => number;
  readonly stateTopic: string;
}

/** The transaction of a transactional batch. */
interface Admission extends ProducerIdAndEpoch {
  readonly transactionalId: string;
  /** In v2 the coordinator adds the partition to the transaction; in v1 the client has added it before. */
  readonly protocol: TransactionProtocol;
}

/** One request to a coordinator, about several partitions of a transaction. */
interface Question {
  readonly partitions: Map<string, Set<number>>;
  readonly answers: Promise<ReadonlyMap<string, Failure>>;
}

const REQUEST_TIMEOUT_MS = 5_000;
/** The first version of AddPartitionsToTxn for brokers, which can also verify partitions without adding them. */
const FIRST_BROKER_VERSION = 4;
const NO_FAILURES: ReadonlyMap<string, Failure> = new Map();

/**
 * Checks with the transaction's coordinator that a partition belongs to the transaction, before the first records of the
 * transaction are written to the partition. All partitions that are checked in one turn of the event loop share a
 * request.
 */
export class TransactionGate {
  readonly #options: TransactionGateOptions;
  /** The questions of this turn of the event loop, by transaction. */
  readonly #questions = new Map<string, Question>();
  /** Response times of coordinators, in milliseconds. */
  readonly answerTimes: RecentHistogram;
  #refused = 0;

  constructor(options: TransactionGateOptions) {
    this.#options = options;
    this.answerTimes = new RecentHistogram(options.clock.monotonicMs());
  }

  /** Number of partitions that coordinators refused. */
  get refusedCount(): number {
    return this.#refused;
  }

  /** @returns the coordinator's error unless the partition belongs to the open transaction */
  async admit(admission: Admission, topic: string, partition: number): Promise<Failure | undefined> {
    const { producerEpoch, producerId, protocol, transactionalId } = admission;
    const key = `${producerId} ${producerEpoch} ${protocol} ${transactionalId}`;
    let question = this.#questions.get(key);
    if (question === undefined) {
      const partitions = new Map<string, Set<number>>();
      const answers = Promise.resolve().then(() => {
        this.#questions.delete(key);
        return this.#ask(admission, partitions);
      });
      question = { partitions, answers };
      this.#questions.set(key, question);
    }
    const indexes = question.partitions.get(topic);
    if (indexes === undefined) question.partitions.set(topic, new Set([partition]));
    else indexes.add(partition);
    return (await question.answers).get(`${topic}-${partition}`);
  }

  /** Asks again for a short time while the last transaction of the producer is still ending. */
  async #ask(
    admission: Admission,
    partitions: Question['partitions'],
  ): Promise<ReadonlyMap<string, Failure>> {
    const { clock, settings } = this.#options;
    const { addPartitionsToTxnRetryBackoffMaxMs, addPartitionsToTxnRetryBackoffMs } = settings();
    const deadlineMs = clock.monotonicMs() + addPartitionsToTxnRetryBackoffMaxMs;
    for (;;) {
      const askedMs = clock.monotonicMs();
      const answers = await this.#askOnce(admission, partitions);
      this.answerTimes.record(clock.monotonicMs() - askedMs, clock.monotonicMs());
      this.#refused += answers.size;
      const isEnding = [...answers.values()].some(({ code }) => code === Errors.CONCURRENT_TRANSACTIONS);
      if (!isEnding || admission.protocol === 'v1' || clock.monotonicMs() >= deadlineMs) return answers;
      await wait(clock, addPartitionsToTxnRetryBackoffMs);
    }
  }

  async #askOnce(
    admission: Admission,
    partitions: Question['partitions'],
  ): Promise<ReadonlyMap<string, Failure>> {
    const { cluster, coordinator, nodeId, partitionCount, stateTopic } = this.#options;
    const { protocol, transactionalId } = admission;
    const count = partitionCount();
    const leader = count === 0 ? undefined : cluster.leader(stateTopic, partitionOf(transactionalId, count));
    if (leader === undefined || leader === 'gone') {
      return forAll(
        partitions,
        new Failure(Errors.COORDINATOR_NOT_AVAILABLE, noCoordinator(transactionalId)),
      );
    }
    if (leader !== nodeId) return await this.#askBroker(leader, admission, partitions);
    const answered =
      protocol === 'v2'
        ? await coordinator.add(transactionalId, admission, partitions, protocol)
        : await coordinator.verify(transactionalId, admission, partitions);
    if (answered === undefined) return NO_FAILURES;
    return failed(answered) ? forAll(partitions, answered) : answered;
  }

  async #askBroker(
    leader: NodeId,
    { producerEpoch, producerId, protocol, transactionalId }: Admission,
    partitions: Question['partitions'],
  ): Promise<ReadonlyMap<string, Failure>> {
    const { cluster, peers } = this.#options;
    const endpoint = cluster.endpoint(leader);
    if (endpoint === undefined) {
      return forAll(
        partitions,
        new Failure(Errors.COORDINATOR_NOT_AVAILABLE, noCoordinator(transactionalId)),
      );
    }
    const topics = Array.from(partitions, ([name, indexes]) => ({ name, partitions: [...indexes] }));
    const transaction = { transactionalId, producerId, producerEpoch, verifyOnly: protocol === 'v1', topics };
    const response = await peers.send(
      endpoint,
      AddPartitionsToTxn,
      { ...NO_CLIENT_FIELDS, transactions: [transaction] },
      { timeoutMs: REQUEST_TIMEOUT_MS, minVersion: FIRST_BROKER_VERSION },
    );
    if (failed(response)) return forAll(partitions, response);
    if (response.errorCode !== Errors.NONE)
      return forAll(partitions, answeredFailure(response.errorCode, producerId));
    const failures = new Map<string, Failure>();
    for (const { topicResults } of response.resultsByTransaction) {
      for (const { name, resultsByPartition } of topicResults) {
        for (const { partitionErrorCode, partitionIndex } of resultsByPartition) {
          if (partitionErrorCode === Errors.NONE) continue;
          failures.set(`${name}-${partitionIndex}`, answeredFailure(partitionErrorCode, producerId));
        }
      }
    }
    return failures;
  }
}

const NO_CLIENT_FIELDS = {
  v3AndBelowTransactionalId: '',
  v3AndBelowProducerId: 0n,
  v3AndBelowProducerEpoch: 0,
  v3AndBelowTopics: [],
};

function forAll(partitions: Question['partitions'], failure: Failure): ReadonlyMap<string, Failure> {
  const failures = new Map<string, Failure>();
  for (const [topic, indexes] of partitions)
    for (const index of indexes) failures.set(`${topic}-${index}`, failure);
  return failures;
}

const noCoordinator = (transactionalId: string): string =>
  `The transactional id "${transactionalId}" has no coordinator at the moment: try again`;

function answeredFailure(code: number, producerId: bigint): Failure {
  return new Failure(
    code as ErrorCode,
    `The coordinator refused a partition for the transaction of producer id ${producerId}: ${errorText(code as ErrorCode)}`,
  );
}
