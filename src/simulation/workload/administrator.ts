import { deleteRecords } from '../../client/admin/records.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { findLogBounds } from '../../client/log_bounds.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { CreateTopics } from '../../messages/19_create_topics.ts';
import { DeleteTopics } from '../../messages/20_delete_topics.ts';
import { CreatePartitions } from '../../messages/37_create_partitions.ts';
import { ElectLeaders } from '../../messages/43_elect_leaders.ts';
import { IncrementalAlterConfigs } from '../../messages/44_incremental_alter_configs.ts';
import { AlterPartitionReassignments } from '../../messages/45_alter_partition_reassignments.ts';
import { type ErrorCode, Errors, errorText } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, asPartitionIndex } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { World } from '../world/world.ts';
import type { ClientMachine } from './client_machine.ts';
import type { WorkloadTopic } from './workload_topic.ts';

interface AdministratorOptions {
  readonly machine: ClientMachine;
  readonly random: SeededRandom;
  readonly world: World;
  readonly topics: readonly WorkloadTopic[];
  /** The average time between two operations. */
  readonly pauseMs: () => number;
}

const TIMEOUT_MS = 10_000;
const PREFERRED = 0;
const SET = 0;
/** Topics that are created and deleted besides those of the workload. */
const MAX_EXTRA_TOPICS = 4;

/** Creates and deletes topics, adds partitions, moves replicas, changes settings and requests leader elections. */
export class Administrator {
  readonly #options: AdministratorOptions;
  readonly #client: ClusterClient;
  /** Its own topics, with their numbers of partitions as far as it knows. */
  readonly #extra = new Map<string, number>();
  #created = 0;
  #isEnding = false;
  #working: Promise<void> | undefined;

  constructor(options: AdministratorOptions) {
    this.#options = options;
    this.#client = options.machine.connect('admin');
  }

  /** Creates the topics of the workload, and tries again until they exist. */
  async createTopics(): Promise<void> {
    for (const topic of this.#options.topics) {
      while (!(await this.#create(topic.name, topic.partitions, topic)))
        await wait(this.#options.machine.clock, 500);
    }
  }

  start(): void {
    this.#working = this.#work();
  }

  async end(): Promise<void> {
    this.#isEnding = true;
    await this.#working;
    this.#client.close();
  }

  async #work(): Promise<void> {
    const { machine, random, pauseMs } = this.#options;
    const operations = [
      () => this.#createExtra(),
      () => this.#deleteExtra(),
      () => this.#addPartitions(),
      () => this.#reassign(),
      () => this.#alterConfigs(),
      () => this.#elect(),
    ];
    const trimmed = this.#options.topics.find(({ isTrimmed }) => isTrimmed);
    if (trimmed !== undefined) operations.push(() => this.#deleteRecords(trimmed));
    while (!this.#isEnding) {
      await wait(machine.clock, 2 * pauseMs() * random.fraction());
      if (this.#isEnding) return;
      await random.pick(operations)();
    }
  }

  async #create(
    name: string,
    numPartitions: number,
    { replicationFactor, configs }: Pick<WorkloadTopic, 'replicationFactor' | 'configs'>,
  ): Promise<boolean> {
    const created = await this.#client.request(
      'controller',
      CreateTopics,
      {
        topics: [
          {
            name,
            numPartitions,
            replicationFactor,
            assignments: [],
            configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
          },
        ],
        timeoutMs: TIMEOUT_MS,
        validateOnly: false,
      },
      { timeoutMs: TIMEOUT_MS },
    );
    return this.#noteResult('create', created, answer => answer.topics[0]!, [Errors.TOPIC_ALREADY_EXISTS]);
  }

  async #createExtra(): Promise<boolean> {
    if (this.#extra.size >= MAX_EXTRA_TOPICS) return await this.#deleteExtra();
    const name = `extra-${this.#created++}`;
    const partitions = 1 + this.#options.random.below(3);
    const { replicationFactor } = this.#options.topics[0]!;
    this.#extra.set(name, partitions);
    return await this.#create(name, partitions, { replicationFactor, configs: {} });
  }

  async #deleteExtra(): Promise<boolean> {
    const name = this.#pick([...this.#extra.keys()]);
    if (name === undefined) return false;
    const request = { topics: [], topicNames: [name], timeoutMs: TIMEOUT_MS };
    const answer = await this.#client.request('controller', DeleteTopics, request, {
      timeoutMs: TIMEOUT_MS,
      maxVersion: 5,
    });
    const isGone = this.#noteResult('delete', answer, ({ responses }) => responses[0]!, [
      Errors.UNKNOWN_TOPIC_OR_PARTITION,
    ]);
    if (isGone) this.#extra.delete(name);
    return isGone;
  }

  async #addPartitions(): Promise<boolean> {
    const name = this.#pick([...this.#extra.keys()]);
    if (name === undefined) return false;
    const count = this.#extra.get(name)! + 1;
    this.#extra.set(name, count);
    const answer = await this.#client.request(
      'controller',
      CreatePartitions,
      { topics: [{ name, count, assignments: null }], timeoutMs: TIMEOUT_MS, validateOnly: false },
      { timeoutMs: TIMEOUT_MS },
    );
    return this.#noteResult('add partitions', answer, ({ results }) => results[0]!);
  }

  async #reassign(): Promise<boolean> {
    const { world, random } = this.#options;
    const { topics } = this.#options;
    // If every broker has a replica, only their order can change.
    const movable = topics.filter(({ replicationFactor }) => replicationFactor < world.brokers.length);
    const topic = this.#pick(movable.length > 0 && random.chance(0.5) ? movable : topics)!;
    const left = world.brokers.map(({ id }) => id);
    const replicas: number[] = [];
    while (replicas.length < topic.replicationFactor)
      replicas.push(...left.splice(random.below(left.length), 1));
    const partitions = [{ partitionIndex: random.below(topic.partitions), replicas }];
    const answer = await this.#client.request(
      'controller',
      AlterPartitionReassignments,
      { timeoutMs: TIMEOUT_MS, topics: [{ name: topic.name, partitions }] },
      { timeoutMs: TIMEOUT_MS },
    );
    return this.#noteResult('reassign', answer, answered => answered.responses[0]?.partitions[0] ?? answered);
  }

  /** Changes settings that influence how a log works, but not what is promised. */
  async #alterConfigs(): Promise<boolean> {
    const { random } = this.#options;
    const topic = this.#pick(this.#options.topics)!;
    const [name, value] = this.#pick([
      ['internal.segment.bytes', String(8_192 * (1 + random.below(8)))],
      ['index.interval.bytes', String(256 * (1 + random.below(16)))],
      ['flush.messages', String(1 + random.below(100))],
      ['compression.type', this.#pick(['producer', 'lz4', 'zstd', 'gzip'])!],
    ] as const)!;
    const answer = await this.#client.request(
      'controller',
      IncrementalAlterConfigs,
      {
        resources: [
          {
            resourceType: ConfigResourceType.TOPIC,
            resourceName: topic.name,
            configs: [{ name, configOperation: SET, value }],
          },
        ],
        validateOnly: false,
      },
      { timeoutMs: TIMEOUT_MS },
    );
    return this.#noteResult('alter configs', answer, ({ responses }) => responses[0]!);
  }

  async #elect(): Promise<boolean> {
    const topic = this.#pick(this.#options.topics)!;
    const partitions = Array.from({ length: topic.partitions }, (_, index) => index);
    const answer = await this.#client.request(
      'controller',
      ElectLeaders,
      {
        electionType: PREFERRED,
        topicPartitions: [{ topic: topic.name, partitions }],
        timeoutMs: TIMEOUT_MS,
      },
      { timeoutMs: TIMEOUT_MS },
    );
    return this.#noteResult('elect', answer, ({ errorCode }) => ({ errorCode, errorMessage: null }));
  }

  /** Deletes records up to any offset of the log, including its end. */
  async #deleteRecords(topic: WorkloadTopic): Promise<boolean> {
    const { random, world } = this.#options;
    const target = { topic: topic.name, partition: asPartitionIndex(random.below(topic.partitions)) };
    const found = await findLogBounds(this.#client, [target], { isolationLevel: 'read_uncommitted' });
    const bounds = found.get(partitionKey(target));
    if (bounds === undefined || failed(bounds)) return false;
    const { earliest, latest } = bounds;
    const offset = asOffset(earliest + BigInt(random.below(Number(latest - earliest) + 1)));
    const deleted = (await deleteRecords(this.#client, [{ ...target, offset }])).get(partitionKey(target));
    const isOk = deleted !== undefined && !failed(deleted);
    world.trace.note('admin', isOk ? 'delete records' : 'delete records failed', { offset: String(offset) });
    return isOk;
  }

  #pick<T>(from: readonly T[]): T | undefined {
    return from.length === 0 ? undefined : from[this.#options.random.below(from.length)];
  }

  #noteResult<T>(
    what: string,
    answer: T | Failure,
    result: (answer: T) => { readonly errorCode: number; readonly errorMessage: string | null },
    alsoOk: readonly ErrorCode[] = [],
  ): boolean {
    const { trace } = this.#options.world;
    if (failed(answer)) {
      trace.note('admin', `${what} failed`, { error: answer.message });
      return false;
    }
    const { errorCode, errorMessage } = result(answer);
    const isOk = errorCode === Errors.NONE || (alsoOk as readonly number[]).includes(errorCode);
    const error = errorMessage ?? errorText(errorCode as ErrorCode);
    trace.note('admin', isOk ? what : `${what} refused`, isOk ? {} : { error });
    return isOk;
  }
}
