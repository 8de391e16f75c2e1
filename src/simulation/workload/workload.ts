import type { CheckOptions } from '../../checker/check_history.ts';
import type { History, HistoryEvent } from '../../checker/history.ts';
import { fetchOffsets } from '../../client/group/group_offsets.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { Profile } from '../run/profiles.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { World } from '../world/world.ts';
import { Administrator } from './administrator.ts';
import { ClientMachine } from './client_machine.ts';
import { EagerProducers } from './eager_producers.ts';
import { EpochProber } from './epoch_prober.ts';
import { GroupReader } from './group_reader.ts';
import { GroupWorkload } from './groups/group_workload.ts';
import { ShareWorkload } from './groups/share_workload.ts';
import { StreamsWorkload } from './groups/streams_workload.ts';
import { HistoryRecorder } from './history_recorder.ts';
import { PASSING_TOPIC, PassingProducers } from './passing_producers.ts';
import { Reader } from './reader.ts';
import { TableWorkload, tableTopics } from './table_workload.ts';
import { TransactionalWorkload, transactionalTopics } from './transactions/transactional_workload.ts';
import { UndoOperator } from './undo/undo_operator.ts';
import { trimmedTopic, type WorkloadTopic, withLargeSegments, workloadTopics } from './workload_topic.ts';
import { Writer } from './writer.ts';

interface WorkloadOptions {
  readonly world: World;
  readonly random: SeededRandom;
  readonly profile: Profile;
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
const PADDING_BYTES = 600;
const LARGE_PADDING_BYTES = 16_000;
const GROUP = 'group';
const GROUP_MEMBERS = 2;
/** How often to check whether everything was read. */
const CHECK_INTERVAL_MS = 200;

/** The clients of a world: writers, readers and an administrator, with the histories of what they did. */
export class Workload {
  readonly topics: readonly WorkloadTopic[];
  readonly hosts = HOSTS;
  readonly #options: WorkloadOptions;
  readonly #machines: readonly ClientMachine[];
  readonly #administrator: Administrator;
  readonly #recorders = new Map<WorkloadTopic, HistoryRecorder>();
  readonly #writers: Writer[] = [];
  readonly #readers: Reader[] = [];
  readonly #groupReaders: GroupReader[] = [];
  readonly #transactions: TransactionalWorkload | undefined;
  readonly #tables: TableWorkload | undefined;
  readonly #groups: GroupWorkload | undefined;
  readonly #shares: ShareWorkload | undefined;
  readonly #streams: StreamsWorkload | undefined;
  /** By key: the offsets that members of the group received. */
  readonly #seenByGroup = new Map<string, Set<number>>();
  #prober: EpochProber | undefined;
  #passing: PassingProducers | undefined;
  #eager: EagerProducers | undefined;
  #operators: readonly UndoOperator[] = [];
  #values = 0;
  /** How often each operation of the administrator succeeded. */
  readonly administration = new Map<string, number>();

  constructor(options: WorkloadOptions) {
    this.#options = options;
    const { world, random, profile, onHistory } = options;
    this.#machines = HOSTS.map(name => new ClientMachine(world, name));
    const brokerCount = world.brokers.length;
    const isStrictOnly = profile.losesDiskAnytime === true || profile.hasTables === true;
    const tables = profile.hasTables === true ? tableTopics(random) : [];
    const topics = workloadTopics(brokerCount, random)
      .filter(({ name }) => !isStrictOnly || name === 'strict')
      .map(topic => (profile.hasLargeRecords === true ? withLargeSegments(topic) : topic));
    const inTransactions = profile.hasTransactions === true ? transactionalTopics(brokerCount, random) : [];
    this.topics = [
      ...topics,
      ...(profile.deletesRecords === true ? [trimmedTopic(brokerCount)] : []),
      ...(profile.hasPassingProducers === true ? [PASSING_TOPIC] : []),
      ...inTransactions,
      ...tables,
    ];
    if (profile.hasTables === true) {
      const endOffset = this.#endOffset.bind(this);
      this.#tables = new TableWorkload(
        { world, random: random.fork(), machines: this.#machines, endOffset },
        tables,
      );
    }
    if (profile.hasTransactions === true) {
      this.#transactions = new TransactionalWorkload(
        {
          world,
          random: random.fork(),
          machines: this.#machines,
          pauseMs: profile.writeEveryMs,
          endOffset: (topic, partition) => this.#endOffset(topic, partition),
        },
        inTransactions,
      );
    }
    for (const topic of this.topics) {
      const listener =
        onHistory === undefined ? undefined : (event: HistoryEvent) => onHistory(topic.name, event);
      this.#recorders.set(topic, new HistoryRecorder(world.trace, listener));
    }
    if (profile.hasGroups === true) {
      this.#groups = new GroupWorkload({
        world,
        random: random.fork(),
        machines: this.#machines,
        topic: topics[0]!,
        recorder: this.#recorders.get(topics[0]!)!,
      });
    }
    if (profile.hasShares === true) {
      this.#shares = new ShareWorkload({
        world,
        random: random.fork(),
        machines: this.#machines,
        topic: topics[0]!,
        endOffset: partition => this.#endOffset(topics[0]!, partition),
      });
    }
    if (profile.hasStreams === true) {
      this.#streams = new StreamsWorkload({
        world,
        random: random.fork(),
        machines: this.#machines,
        topic: topics[0]!,
      });
    }
    this.#administrator = new Administrator({
      machine: this.#machines[0]!,
      random: random.fork(),
      world,
      topics: this.topics,
      pauseMs: profile.adminEveryMs,
      done: (operation, isOk) => {
        if (isOk) this.administration.set(operation, (this.administration.get(operation) ?? 0) + 1);
      },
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

  get transactionCount(): number {
    return (this.#transactions?.committedCount ?? 0) + (this.#tables?.committedCount ?? 0);
  }

  async createTopics(): Promise<void> {
    await this.#administrator.createTopics();
    await this.#shares?.prepare();
  }

  start(): void {
    this.#administrator.start();
    this.#startGroup(this.topics[0]!);
    this.#transactions?.start();
    this.#tables?.start();
    this.#groups?.start();
    this.#shares?.start();
    this.#streams?.start();
    const { profile, random, world } = this.#options;
    if (profile.undoes === true)
      this.#operators = this.#machines.map(each => new UndoOperator(world, each, random.fork()));
    if (profile.probesEpochs === true) this.#prober = new EpochProber(world, this.#machine(1), random.fork());
    if (profile.hasPassingProducers === true)
      this.#passing = new PassingProducers(world, this.#machine(0), random.fork());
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
  async #checkGroup(
    topic: WorkloadTopic,
    group: string,
    seen: ReadonlyMap<string, ReadonlySet<number>>,
  ): Promise<void> {
    const client = this.#machines[0]!.connect('group-check');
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
    return this.#machines[index % this.#machines.length]!;
  }

  #startWriter(topic: WorkloadTopic, index: number): void {
    const { random, profile } = this.#options;
    this.#writers.push(
      new Writer({
        name: `${topic.name}-w${index}`,
        machine: this.#machine(index),
        random: random.fork(),
        topic,
        recorder: this.#recorders.get(topic)!,
        pauseMs: profile.writeEveryMs,
        maxPaddingBytes: profile.hasLargeRecords === true ? LARGE_PADDING_BYTES : PADDING_BYTES,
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
      this.#prober?.end(),
      this.#passing?.end(),
      this.#eager?.end(),
      ...this.#operators.map(operator => operator.end()),
      this.#transactions?.endWriting(),
      this.#tables?.endWriting(),
      ...this.#writers.map(writer => writer.end()),
    ]);
  }

  /** Reads every partition again, from its start to its end. */
  async readBack(): Promise<void> {
    await Promise.all([this.#groups?.end(), this.#shares?.end(), this.#streams?.end()]);
    await Promise.all([...this.#readers, ...this.#groupReaders].map(reader => reader.end()));
    await Promise.all(this.#readTopics.map(topic => this.#readTopicBack(topic)));
    await this.#checkGroup(this.topics[0]!, GROUP, this.#seenByGroup);
    for (const [group, seen] of this.#groups?.seen ?? [])
      await this.#checkGroup(this.topics[0]!, group, seen);
    await this.#transactions?.readBack();
    await this.#tables?.readBack();
  }

  async #readTopicBack(topic: WorkloadTopic): Promise<void> {
    const reader = this.#startReader(topic, `${topic.name}-last`);
    const isRead = () =>
      Array.from({ length: topic.partitions }, (_, index) => index).every(
        index => reader.position(index) >= this.#endOffset(topic, index),
      );
    while (!isRead()) await wait(this.#machines[0]!.clock, CHECK_INTERVAL_MS);
    await reader.end();
  }

  /** The end offset of the leader's log. */
  #endOffset(topic: WorkloadTopic, index: number): bigint {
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
