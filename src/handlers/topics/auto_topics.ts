import { internalTopic } from '../../coordinator/coordinator_kinds.ts';
import { CreateTopics } from '../../messages/19_create_topics.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { DynamicSettings } from '../../settings/dynamic_settings.ts';
import type { ControllerChannel } from '../controller_channel.ts';

type CreatableTopic = MessageInput<(typeof CreateTopics)['request']>['topics'][number];

interface AutoTopicsOptions {
  readonly controller: ControllerChannel;
  readonly node: DynamicSettings;
  /** The number of machines with brokers in the cluster. */
  readonly machineCount: () => number;
  /** Resolves when this broker has applied all decisions of the controller. */
  readonly settled: () => Promise<void>;
  /** Whether this broker's metadata has the topic. */
  readonly isKnown: (topic: string) => boolean;
}

/** Lets the controller choose the number. */
const BY_CONTROLLER = -1;

/** If the controller needs longer than this for a topic, the client has to ask again. */
const CREATE_TIMEOUT_MS = 10_000;

/** Creates topics when they are first used: internal topics, and topics of users if the settings allow it. */
export class AutoTopics {
  readonly #options: AutoTopicsOptions;
  /** Creations in progress. Later requests for the same topic wait for them. */
  readonly #pending = new Map<string, Promise<ErrorCode>>();

  constructor(options: AutoTopicsOptions) {
    this.#options = options;
  }

  /**
   * Creates topics and waits for them.
   * @returns the error codes of those that could not be created; clients retry after LEADER_NOT_AVAILABLE
   */
  async create(topics: readonly string[]): Promise<Map<string, ErrorCode>> {
    const missing = topics.filter(topic => !this.#pending.has(topic));
    if (missing.length > 0) {
      const created = this.#create(missing);
      for (const topic of missing) {
        const one = created.then(errors => errors.get(topic) ?? Errors.NONE);
        this.#pending.set(topic, one);
        void one.then(() => this.#pending.delete(topic));
      }
    }
    const errors = new Map<string, ErrorCode>();
    for (const topic of topics) {
      const error = (await this.#pending.get(topic)) ?? Errors.NONE;
      if (error !== Errors.NONE) errors.set(topic, error);
    }
    return errors;
  }

  async #create(topics: readonly string[]): Promise<Map<string, ErrorCode>> {
    const request = { topics: topics.map(topic => this.#creatable(topic)), timeoutMs: CREATE_TIMEOUT_MS };
    const response = await this.#options.controller.send(CreateTopics, request, CREATE_TIMEOUT_MS);
    await this.#options.settled();
    const codes = new Map(
      failed(response) ? [] : response.topics.map(({ name, errorCode }) => [name, errorCode]),
    );
    const errors = new Map<string, ErrorCode>();
    for (const topic of topics) {
      const code = failed(response) ? response.code : (codes.get(topic) ?? Errors.NONE);
      if (code === Errors.NONE || code === Errors.TOPIC_ALREADY_EXISTS) {
        if (!this.#options.isKnown(topic)) errors.set(topic, Errors.LEADER_NOT_AVAILABLE);
      } else errors.set(topic, errorForClient(code as ErrorCode));
    }
    return errors;
  }

  /** Uses the partition count and replication factor that are set at this broker, and else the controller's. */
  #creatable(topic: string): CreatableTopic {
    const { current, resolved } = this.#options.node;
    const { properties } = resolved;
    const internal = internalTopic(topic, current);
    if (internal === undefined) {
      return {
        name: topic,
        numPartitions: properties.has('num.partitions') ? current.numPartitions : BY_CONTROLLER,
        replicationFactor: properties.has('default.replication.factor')
          ? current.defaultReplicationFactor
          : BY_CONTROLLER,
        assignments: [],
        configs: [],
      };
    }
    return {
      name: topic,
      numPartitions: internal.partitions,
      // A cluster with fewer than three machines needs groups, too. Machines that join later get replicas.
      replicationFactor: Math.min(internal.replicationFactor, Math.max(1, this.#options.machineCount())),
      assignments: [],
      configs: Object.entries(internal.configs).map(([name, value]) => ({ name, value })),
    };
  }
}

/**
 * A client that only asked for a topic's metadata gets LEADER_NOT_AVAILABLE, and retries, unless it can use the error.
 */
function errorForClient(code: ErrorCode): ErrorCode {
  switch (code) {
    case Errors.INVALID_TOPIC_EXCEPTION:
    case Errors.INVALID_REPLICATION_FACTOR:
    case Errors.POLICY_VIOLATION:
      return code;
    default:
      return Errors.LEADER_NOT_AVAILABLE;
  }
}
