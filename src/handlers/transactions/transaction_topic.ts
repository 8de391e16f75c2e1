import { hasTransactions } from '../../controller/nodes/older_brokers.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../../messages/02_list_offsets.ts';
import { DeleteTopics } from '../../messages/20_delete_topics.ts';
import { findIncapableNode } from '../../metadata/capabilities.ts';
import type { TopicImage } from '../../metadata/image/topics_image.ts';
import type { MetadataPublisher } from '../../metadata/metadata_publisher.ts';
import { type ErrorCode, Errors, errorText } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import type { Logger } from '../../model/ports.ts';
import { TRANSACTION_STATE_TOPIC } from '../../model/topic_name.ts';
import { askOffsets } from '../../peers/partition_reads.ts';
import type { PeerSender } from '../../peers/peer_sender.ts';
import type { ReplicaCluster } from '../../replica/replica_cluster.ts';
import type { ControllerChannel } from '../controller_channel.ts';
import { CreationOnDemand } from '../creation_on_demand.ts';
import type { AutoTopics } from '../topics/auto_topics.ts';

interface TransactionTopicOptions {
  readonly metadata: MetadataPublisher;
  readonly cluster: ReplicaCluster;
  readonly peers: PeerSender;
  readonly controller: ControllerChannel;
  readonly autoTopics: AutoTopics;
  readonly logger: Logger;
}

const REQUEST_TIMEOUT_MS = 10_000;

const unavailable = (text: string): Failure => new Failure(Errors.COORDINATOR_NOT_AVAILABLE, text);

/**
 * Creates `__transaction_state` when it is first needed and all brokers support transactions. From then on, brokers of
 * the first release stay fenced. With that release, clients could create an ordinary topic of this name.
 */
export class TransactionTopic {
  readonly #options: TransactionTopicOptions;
  readonly #creation: CreationOnDemand;

  constructor(options: TransactionTopicOptions) {
    this.#options = options;
    this.#creation = new CreationOnDemand({
      create: () => this.#create(),
      failed: ({ message }) => options.logger.warn('Transactions cannot begin', { error: message }),
    });
  }

  /**
   * Makes sure that the topic exists.
   * @returns COORDINATOR_NOT_AVAILABLE if it can't be created
   */
  async ready(): Promise<Failure | undefined> {
    if (hasTransactions(this.#options.metadata.image)) return undefined;
    return await this.#creation.run();
  }

  /** Makes sure that the topic exists, and that no broker in use would leave a transaction open. */
  async readyForProducers(): Promise<Failure | undefined> {
    return this.#checkBrokers() ?? (await this.ready());
  }

  /** Brokers of the first release write no markers, so `read_committed` consumers would wait forever. */
  #checkBrokers(): Failure | undefined {
    const tooOld = findIncapableNode(
      this.#options.metadata.image.cluster,
      'transactions',
      'unfenced brokers',
    );
    return tooOld === undefined ? undefined : unavailable(tooOld);
  }

  async #create(): Promise<Failure | undefined> {
    const { autoTopics, metadata } = this.#options;
    const missing = this.#checkBrokers();
    if (missing !== undefined) return missing;
    const wrong = metadata.image.topics.byName(TRANSACTION_STATE_TOPIC);
    const failure = wrong === undefined ? undefined : await this.#remove(wrong);
    if (failure !== undefined) return failure;
    const errors = await autoTopics.create([TRANSACTION_STATE_TOPIC]);
    if (errors.size === 0) return undefined;
    return unavailable(`${TRANSACTION_STATE_TOPIC} could not be created yet: try again`);
  }

  /** Deletes an ordinary topic of this name, unless it has records. */
  async #remove(topic: TopicImage): Promise<Failure | undefined> {
    const hasRecords = await this.#hasRecords(topic);
    if (failed(hasRecords)) return hasRecords;
    if (hasRecords) {
      return unavailable(
        `The topic ${topic.name} was not created for transactions (its cleanup.policy is not compact), but has records: ` +
          'delete it if nobody needs them, or set its cleanup.policy to compact if they belong to transactions',
      );
    }
    // By id: another broker may have created the right topic in the meantime.
    const request = {
      topics: [{ name: null, topicId: topic.id }],
      topicNames: [],
      timeoutMs: REQUEST_TIMEOUT_MS,
    };
    const response = await this.#options.controller.send(DeleteTopics, request, REQUEST_TIMEOUT_MS);
    const code = failed(response) ? response.code : (response.responses[0]?.errorCode as ErrorCode);
    if (code === Errors.NONE || code === Errors.UNKNOWN_TOPIC_ID) return undefined;
    return unavailable(
      `The topic ${topic.name} was not created for transactions, and could not be deleted (${errorText(code)}): delete it`,
    );
  }

  async #hasRecords({ name, partitions }: TopicImage): Promise<boolean | Failure> {
    const { cluster, peers } = this.#options;
    const all = partitions.map(({ leader }, partition) => ({ topic: name, partition, leader }));
    const unknown = unavailable(
      `The topic ${name} was not created for transactions, and its leaders do not say whether it is empty: try again`,
    );
    for (const [leader, led] of groupBy(all, each => each.leader)) {
      const endpoint = cluster.endpoint(leader);
      if (endpoint === undefined) return unknown;
      const peer = { peers, endpoint, timeoutMs: REQUEST_TIMEOUT_MS };
      const starts = await askOffsets(peer, led, { timestamp: EARLIEST_TIMESTAMP });
      if (starts.some(failed)) return unknown;
      const ends = await askOffsets(peer, led, { timestamp: LATEST_TIMESTAMP });
      if (ends.some(failed)) return unknown;
      if (starts.some((start, at) => start !== ends[at])) return true;
    }
    return false;
  }
}
