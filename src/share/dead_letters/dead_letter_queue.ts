import { Produce } from '../../messages/00_produce.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { NodeId, Uuid } from '../../model/ids.ts';
import type { Clock, Logger } from '../../model/ports.ts';
import { backoffMs } from '../../model/tasks/backoff.ts';
import { wait } from '../../model/wait.ts';
import type { Endpoint, PeerSender } from '../../peers/peer_sender.ts';
import { buildBatch, type RecordInput } from '../../records/build_batch.ts';
import type { GroupSettings } from '../../settings/group_settings.ts';
import { deadLetters, type GivenUp } from './dead_letters.ts';

/** A topic, as far as it matters for dead letters. */
export interface DeadLetterTopic {
  readonly topicId: Uuid;
  /** `errors.deadletterqueue.group.enable` */
  readonly isAllowed: boolean;
  /** The leaders of the partitions; negative without one. */
  readonly leaders: readonly NodeId[];
}

interface DeadLetterCluster {
  /** Undefined if there is no such topic. */
  topic(name: string): DeadLetterTopic | undefined;
  endpoint(id: NodeId): Endpoint | undefined;
  /** Creates a topic for dead letters, with the cluster's number of partitions and replicas. */
  create(name: string): Promise<Failure | undefined>;
}

interface DeadLetterOptions {
  readonly cluster: DeadLetterCluster;
  readonly peers: Pick<PeerSender, 'send'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settingsOf: (groupId: string) => GroupSettings;
  /** Whether the cluster has dead letter queues: `share.version` 2. */
  readonly isSupported: () => boolean;
  /** The broker's settings for all dead letter queues. */
  readonly rules: () => { readonly prefix: string; readonly mayCreate: boolean };
}

/** Counts of a group, for metrics. */
export interface DeadLetterCounts {
  records: number;
  requests: number;
  failures: number;
}

/** As Kafka does: five attempts in 15 seconds, then the records are given up without a dead letter. */
const ATTEMPTS = 5;
const FIRST_PAUSE_MS = 1_000;
const REQUEST_TIMEOUT_MS = 10_000;

/** Errors that another attempt does not change. */
const FINAL: ReadonlySet<ErrorCode> = new Set([
  Errors.INVALID_TOPIC_EXCEPTION,
  Errors.INVALID_CONFIG,
  Errors.MESSAGE_TOO_LARGE,
  Errors.RECORD_LIST_TOO_LARGE,
  Errors.TOPIC_AUTHORIZATION_FAILED,
]);

/** Writes records that share groups have given up to the groups' dead letter queues (KIP-1191). */
export class DeadLetterQueue {
  readonly #options: DeadLetterOptions;
  /** By group: those whose dead letters this broker has written. */
  readonly counts = new Map<string, DeadLetterCounts>();

  constructor(options: DeadLetterOptions) {
    this.#options = options;
  }

  /** Whether records that the group gives up have to be written to a queue. */
  isUsedBy(groupId: string): boolean {
    const { isSupported, settingsOf } = this.#options;
    return settingsOf(groupId).errorsDeadletterqueueTopicName !== '' && isSupported();
  }

  /** Resolves when the records are in the queue, or can't be written to it, which is logged. */
  async write(given: GivenUp): Promise<void> {
    const { clock, logger, settingsOf } = this.#options;
    const settings = settingsOf(given.groupId);
    const topic = settings.errorsDeadletterqueueTopicName;
    if (!this.isUsedBy(given.groupId)) return;
    const counts = this.#countsOf(given.groupId);
    const options = {
      isCopied: settings.errorsDeadletterqueueCopyRecordEnable,
      timestamp: BigInt(clock.nowMs()),
    };
    for await (const records of deadLetters(given, options)) {
      const failure = failed(records) ? records : await this.#produce(topic, records, { given, counts });
      if (failure === undefined) {
        counts.records += (records as readonly RecordInput[]).length;
        continue;
      }
      counts.failures++;
      logger.error('Records that a share group has given up are not in its dead-letter topic', {
        group: given.groupId,
        partition: given.partition.name,
        firstOffset: given.first,
        lastOffset: given.last,
        topic,
        error: failure.toString(),
      });
    }
  }

  #countsOf(groupId: string): DeadLetterCounts {
    let counts = this.counts.get(groupId);
    if (counts === undefined) {
      counts = { records: 0, requests: 0, failures: 0 };
      this.counts.set(groupId, counts);
    }
    return counts;
  }

  async #produce(
    topic: string,
    records: readonly RecordInput[],
    { given, counts }: { readonly given: GivenUp; readonly counts: DeadLetterCounts },
  ): Promise<Failure | undefined> {
    const { buffer } = buildBatch(records);
    for (let attempt = 1; ; attempt++) {
      counts.requests++;
      const failure = await this.#send(topic, given.partition.index, buffer);
      if (failure === undefined || FINAL.has(failure.code) || attempt === ATTEMPTS) return failure;
      await wait(this.#options.clock, backoffMs(attempt, FIRST_PAUSE_MS, Infinity));
    }
  }

  async #send(name: string, sourceIndex: number, batch: Buffer): Promise<Failure | undefined> {
    const { cluster, peers } = this.#options;
    const topic = await this.#topic(name);
    if (failed(topic)) return topic;
    const index = sourceIndex % topic.leaders.length;
    const endpoint = cluster.endpoint(topic.leaders[index]!);
    if (endpoint === undefined) {
      return new Failure(
        Errors.LEADER_NOT_AVAILABLE,
        `${name}-${index} has no leader that this broker knows`,
      );
    }
    const response = await peers.send(
      endpoint,
      Produce,
      {
        transactionalId: null,
        acks: -1,
        timeoutMs: REQUEST_TIMEOUT_MS,
        topicData: [{ name, topicId: topic.topicId, partitionData: [{ index, records: [batch] }] }],
      },
      { timeoutMs: REQUEST_TIMEOUT_MS },
    );
    if (failed(response)) return response;
    const result = response.responses[0]?.partitionResponses[0];
    const code = (result?.errorCode ?? Errors.UNKNOWN_SERVER_ERROR) as ErrorCode;
    if (code === Errors.NONE) return undefined;
    return new Failure(code, result?.errorMessage ?? `The leader of ${name}-${index} answered ${code}`);
  }

  /** The queue's topic, which must be meant for dead letters: otherwise groups could write to any topic. */
  async #topic(name: string): Promise<DeadLetterTopic | Failure> {
    const { cluster, rules } = this.#options;
    const { mayCreate, prefix } = rules();
    if (!name.startsWith(prefix) || name.startsWith('__')) {
      const text = `The name of a dead-letter topic must begin with ${prefix}, which ${name} does not: see errors.deadletterqueue.topic.name.prefix`;
      return new Failure(Errors.INVALID_TOPIC_EXCEPTION, text);
    }
    const topic = cluster.topic(name);
    if (topic?.isAllowed === true) return topic;
    if (topic !== undefined) {
      const text = `${name} is not a dead-letter topic: set errors.deadletterqueue.group.enable=true for the topic`;
      return new Failure(Errors.INVALID_CONFIG, text);
    }
    const failure = mayCreate ? await cluster.create(name) : undefined;
    if (failure !== undefined) return failure;
    return (
      cluster.topic(name) ??
      new Failure(
        Errors.UNKNOWN_TOPIC_OR_PARTITION,
        `${name} does not exist: create it, or set errors.deadletterqueue.auto.create.topics.enable=true`,
      )
    );
  }
}
