import type { CheckOptions } from '../../checker/check_history.ts';
import type { History, HistoryEvent } from '../../checker/history.ts';
import { fetchOffsets } from '../../client/group/group_offsets.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { World } from '../world/world.ts';
import { Administrator } from './administrator.ts';
import { ClientMachine } from './client_machine.ts';
import { EagerProducers } from './eager_producers.ts';
import { GroupReader } from './group_reader.ts';
import { HistoryRecorder } from './history_recorder.ts';
import { Reader } from './reader.ts';
import type { WorkloadTopic } from './workload_topic.ts';
import { Writer } from './writer.ts';

/** How hard the clients work. */
export interface Load {
  /** The average time between two records of one lane of a writer. */
  readonly writeEveryMs: number;
  readonly adminEveryMs: number;
  /** The most padding that records have after their value. */
  readonly paddingBytes: number;
}

export const LIGHT_LOAD: Load = { writeEveryMs: 2_000, adminEveryMs: 5_000, paddingBytes: 600 };

interface WorkloadOptions {
  readonly world: World;
  readonly random: SeededRandom;
  /** The first is read by a group. */
  readonly topics: readonly WorkloadTopic[];
  readonly load: Load;
  /** A producer was told that every in-sync replica has the record. */
  readonly acknowledged: (topicId: string, partition: number, offset: bigint) => void;
  readonly onHistory?: (topic: string, event: HistoryEvent) => void;
}

/** The history of a topic, and how to check it. */
interface TopicHistory {
  readonly topic: string;
  readonly history: History;
  readonly options: CheckOptions;
}

const HOSTS = ['client-1', 'client-2'];
/** For a topic that is read. Others have one writer. */
const WRITERS_PER_TOPIC = 2;
const GROUP = 'group';
const GROUP_MEMBERS = 2;
/** How often to check whether everything was read. */
const CHECK_INTERVAL_MS = 200;

/** The clients of a world: writers, readers and an administrator, with the histories of what they did. */
export class Workload {
  readonly topics: readonly WorkloadTopic[];
  readonly hosts = HOSTS;
  readonly #options: WorkloadOptions;
  readonly machines: readonly ClientMachine[];
  readonly #administrator: Administrator;
  readonly #recorders = new Map<WorkloadTopic, HistoryRecorder>();
  readonly #writers: Writer[] = [];
  readonly #readers: Reader[] = [];
  readonly #groupReaders: GroupReader[] = [];
  /** By key: the offsets that members of the group received. */
  readonly #seenByGroup = new Map<string, Set<number>>();
  #eager: EagerProducers | undefined;
  #values = 0;
  #load: Load;

  constructor(options: WorkloadOptions) {
    this.#options = options;
    const { world, random, onHistory } = options;
    this.#load = options.load;
    this.machines = HOSTS.map(name => new ClientMachine(world, name));
    this.topics = options.topics;
    for (const topic of this.topics) {
      const listener =
        onHistory === undefined ? undefined : (event: HistoryEvent) => onHistory(topic.name, event);
      this.#recorders.set(topic, new HistoryRecorder(world.trace, listener));
    }
    this.#administrator = new Administrator({
      machine: this.machines[0]!,
      random: random.fork(),
      world,
      topics: this.topics,
      pauseMs: () => this.#load.adminEveryMs,
    });
  }

  get histories(): readonly TopicHistory[] {
    return this.#readTopics.map(topic => ({
      topic: topic.name,
      history: this.#recorders.get(topic)!.history,
      options: { subscribes: false, singleSends: topic.isIdempotent, retriesBlindly: !topic.isIdempotent },
    }));
  }

  get #readTopics(): readonly WorkloadTopic[] {
    return this.topics.filter(({ isRead }) => isRead);
  }

  recorderOf(topic: WorkloadTopic): HistoryRecorder {
    return this.#recorders.get(topic)!;
  }

  createTopics(): Promise<void> {
    return this.#administrator.createTopics();
  }

  start(): void {
    this.#administrator.start();
    this.#startGroup(this.topics[0]!);
    const { random, world } = this.#options;
    const unread = this.topics.find(({ name }) => name === 'cached');
    if (unread !== undefined)
      this.#eager = new EagerProducers({
        world,
        machine: this.#machine(1),
        random: random.fork(),
        topic: unread.name,
      });
    for (const topic of this.topics) {
      if (topic.isInTransactions) continue;
      for (let index = 0; index < (topic.isRead ? WRITERS_PER_TOPIC : 1); index++) {
        this.#startWriter(topic, index);
      }
      if (!topic.isRead) continue;
      // A topic without idempotent producers has one reader only.
      for (let index = 0; index < (topic.isIdempotent ? 2 : 1); index++) {
        this.#readers.push(this.#startReader(topic, `${topic.name}-r${index}`));
      }
    }
  }

  /** Lightens the load for the long waits after the faults. */
  slowDown(): void {
    this.#load = LIGHT_LOAD;
  }

  #startGroup(topic: WorkloadTopic): void {
    for (let index = 0; index < GROUP_MEMBERS; index++) {
      this.#groupReaders.push(
        new GroupReader({
          name: `${topic.name}-g${index}`,
          groupId: GROUP,
          machine: this.#machine(index),
          recorder: this.#recorders.get(topic)!,
          topic,
          seen: this.#seenByGroup,
        }),
      );
    }
  }

  /**
   * A group never skips a record: some member received every record before the committed offsets.
   * @param seen the offsets that members received, by key
   * @throws {Error} when none received one of them
   */
  async checkGroup(
    topic: WorkloadTopic,
    group: string,
    seen: ReadonlyMap<string, ReadonlySet<number>>,
  ): Promise<void> {
    const client = this.machines[0]!.connect('group-check');
    const targets = Array.from({ length: topic.partitions }, (_, partition) => ({
      topic: topic.name,
      partition: asPartitionIndex(partition),
    }));
    const committed = await fetchOffsets(client, group, targets, { isStable: true });
    client.close();
    if (failed(committed)) throw new Error(`The offsets of group ${group} can't be fetched: ${committed}`);
    for (const [key, { offset }] of committed) {
      for (const read of this.#offsetsOf(topic, key)) {
        if (read >= Number(offset) || seen.get(key)?.has(read) === true) continue;
        throw new Error(
          `Group ${group} has committed offset ${offset} of ${key}, but no member received ${read}`,
        );
      }
    }
  }

  /** The offsets of a key that the last reader received. */
  #offsetsOf(topic: WorkloadTopic, key: string): number[] {
    const operations = this.#recorders.get(topic)!.history.operations();
    return operations
      .filter(operation => operation.process === `${topic.name}-last`)
      .flatMap(({ polls }) => polls.filter(poll => poll.key === key))
      .flatMap(({ records }) => records.map(([offset]) => offset));
  }

  #machine(index: number): ClientMachine {
    return this.machines[index % this.machines.length]!;
  }

  #startWriter(topic: WorkloadTopic, index: number): void {
    const { random, load } = this.#options;
    this.#writers.push(
      new Writer({
        name: `${topic.name}-w${index}`,
        machine: this.#machine(index),
        random: random.fork(),
        topic,
        recorder: this.#recorders.get(topic)!,
        pauseMs: () => this.#load.writeEveryMs,
        maxPaddingBytes: load.paddingBytes,
        nextValue: () => ++this.#values,
        acknowledged: (written, partition, offset) => this.#acknowledged(written, partition, offset),
      }),
    );
  }

  #startReader(topic: WorkloadTopic, name: string): Reader {
    const reader = new Reader({
      name,
      machine: this.#machine(this.#readers.length),
      recorder: this.#recorders.get(topic)!,
      topic,
      partitions: Array.from({ length: topic.partitions }, (_, partition) => partition),
    });
    reader.start();
    return reader;
  }

  #acknowledged(topic: WorkloadTopic, partition: number, offset: bigint): void {
    const { world, acknowledged } = this.#options;
    // Records of topics that are not read may be lost in a power failure.
    if (!topic.isRead) return;
    for (const { services } of world.nodes) {
      const image = services?.metadata.image.topics.byName(topic.name);
      if (image === undefined) continue;
      acknowledged(image.id, partition, offset);
      return;
    }
  }

  /** Resolves when every sent record is settled. */
  async endWriting(): Promise<void> {
    await Promise.all([
      this.#administrator.end(),
      this.#eager?.end(),
      ...this.#writers.map(writer => writer.end()),
    ]);
  }

  /** Reads every partition again, from its start to its end. */
  async readBack(): Promise<void> {
    await Promise.all([...this.#readers, ...this.#groupReaders].map(reader => reader.end()));
    await Promise.all(this.#readTopics.map(topic => this.#readTopicBack(topic)));
    await this.checkGroup(this.topics[0]!, GROUP, this.#seenByGroup);
  }

  async #readTopicBack(topic: WorkloadTopic): Promise<void> {
    const reader = this.#startReader(topic, `${topic.name}-last`);
    const isRead = () =>
      Array.from({ length: topic.partitions }, (_, index) => index).every(
        index => reader.position(index) >= this.endOffset(topic, index),
      );
    while (!isRead()) await wait(this.machines[0]!.clock, CHECK_INTERVAL_MS);
    await reader.end();
  }

  /** The end offset of the leader's log. */
  endOffset(topic: WorkloadTopic, index: number): bigint {
    let end = -1n;
    for (const { services } of this.#options.world.brokers) {
      for (const partition of services?.replicas.partitions() ?? []) {
        const isIt = partition.topic === topic.name && partition.index === asPartitionIndex(index);
        if (isIt && partition.isLeader && partition.log!.endOffset > end) end = partition.log!.endOffset;
      }
    }
    return end < 0n ? BigInt(Number.MAX_SAFE_INTEGER) : end;
  }
}
