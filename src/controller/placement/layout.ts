import type { TopicPartition } from '../../client/topic_partition.ts';
import { MOVE_REASONS, type MoveReason } from '../../model/move_reason.ts';
import { type DiskFacts, MachineBytes, PlannedDisks } from './planned_disks.ts';
import { type BrokerInRack, type Site, siteOf } from './spread.ts';

/**
 * - `open`: gets replicas and leaders.
 * - `reluctant`: gets only missing replicas, and only if no open broker spreads them as well.
 * - `closed`: gets nothing.
 * - `leaving`: loses its replicas.
 */
type Stance = 'open' | 'reluctant' | 'closed' | 'leaving';

export interface BrokerFacts extends BrokerInRack {
  readonly stance: Stance;
  /** Its online log directories. Without them, it counts as having room. */
  readonly disks?: readonly DiskFacts[] | undefined;
  /** Where sizes are unknown: brokers with a lower rank get missing replicas first. */
  readonly fullness?: number;
  /** False if an operator seems to keep leaderships away from it. */
  readonly takesLeaders?: boolean;
}

export interface PartitionFacts extends TopicPartition {
  /** After its running reassignment. The first one is the preferred leader. */
  readonly replicas: readonly number[];
  /** It counts for its brokers, but must not change. */
  readonly isFixed?: boolean;
  readonly sizeBytes?: number | undefined;
  /** The bytes a second that its leader exchanges with clients. */
  readonly traffic?: number | undefined;
}

export interface PlannedMove extends TopicPartition {
  readonly before: readonly number[];
  readonly replicas: readonly number[];
  /** The highest goal that the change serves. */
  readonly reason?: MoveReason | undefined;
}

/** Work that pauses at each `yield`, so that its caller can let the event loop run. */
export type Steps<Result = void> = Generator<void, Result>;

/** A broker, with what it has when the plan so far is carried out. */
export class Broker implements Site {
  readonly id: number;
  readonly machine: string;
  readonly rack: string;
  readonly stance: Stance;
  readonly fullness: number;
  readonly takesLeaders: boolean;
  readonly disks: PlannedDisks;
  /** Its place in {@link Layout.brokers}. */
  readonly index: number;
  readonly partitions = new Set<PlacedPartition>();
  leaders = 0;
  bytes = 0;
  traffic = 0;

  constructor(facts: BrokerFacts, index: number, disks: PlannedDisks) {
    ({ machine: this.machine, rack: this.rack } = siteOf(facts));
    this.id = facts.id;
    this.stance = facts.stance;
    this.fullness = facts.fullness ?? 0;
    this.takesLeaders = facts.takesLeaders ?? true;
    this.disks = disks;
    this.index = index;
  }
}

export interface PlacedTopic {
  readonly partitions: PlacedPartition[];
  /** Counts by the index of the broker. */
  readonly replicas: Int32Array;
  readonly leaders: Int32Array;
}

export interface PlacedPartition {
  readonly facts: PartitionFacts;
  readonly topic: PlacedTopic;
  readonly sizeBytes: number;
  readonly traffic: number;
  readonly before: readonly Broker[];
  /** Only {@link Layout} changes these two. */
  readonly replicas: Broker[];
  reason: MoveReason | undefined;
}

const REASON_ORDER = Object.keys(MOVE_REASONS);

/** The places of all replicas while a plan is made, with the sums that the goals compare. */
export class Layout {
  /** Among equal brokers, the earlier one is chosen. */
  readonly brokers: readonly Broker[];
  readonly partitions: PlacedPartition[] = [];
  /** The number of changes that the goals have kept. */
  changeCount = 0;
  readonly #byId: ReadonlyMap<number, Broker>;
  readonly #topics = new Map<string, PlacedTopic>();
  readonly #changedTopics = new Set<PlacedTopic>();

  /**
   * @param brokers all that have a replica of a partition which will be added
   * @param maxDiskUsage no optional copy fills a disk beyond this fraction
   */
  constructor(brokers: readonly BrokerFacts[], maxDiskUsage = 1) {
    const machines = new Map<string, MachineBytes>();
    this.brokers = brokers.map((facts, index) => {
      const { machine } = siteOf(facts);
      const shared = machines.get(machine) ?? new MachineBytes();
      machines.set(machine, shared);
      return new Broker(facts, index, new PlannedDisks(facts.disks ?? [], shared, maxDiskUsage));
    });
    this.#byId = new Map(this.brokers.map(broker => [broker.id, broker]));
  }

  /** The topics that were added or changed since the last call. */
  takeChangedTopics(): PlacedTopic[] {
    const topics = [...this.#changedTopics];
    this.#changedTopics.clear();
    return topics;
  }

  broker(id: number): Broker {
    return this.#byId.get(id)!;
  }

  add(facts: PartitionFacts): PlacedPartition {
    let topic = this.#topics.get(facts.topic);
    if (topic === undefined) {
      const { length } = this.brokers;
      topic = { partitions: [], replicas: new Int32Array(length), leaders: new Int32Array(length) };
      this.#topics.set(facts.topic, topic);
      this.#changedTopics.add(topic);
    }
    const before = facts.replicas.map(id => this.broker(id));
    const { sizeBytes = 0, traffic = 0 } = facts;
    const partition = { facts, topic, sizeBytes, traffic, before, replicas: [...before], reason: undefined };
    for (const broker of before) count(partition, broker, 1);
    countLeader(partition, 1);
    topic.partitions.push(partition);
    this.partitions.push(partition);
    return partition;
  }

  /** Moves a replica, which keeps its position. Without `from` it adds a replica, and without `to` it removes one. */
  move(partition: PlacedPartition, from: Broker | undefined, to: Broker | undefined): void {
    const { before, replicas, sizeBytes } = partition;
    countLeader(partition, -1);
    const position = from === undefined ? replicas.length : replicas.indexOf(from);
    if (to === undefined) replicas.splice(position, 1);
    else replicas[position] = to;
    countLeader(partition, 1);
    if (from !== undefined) {
      count(partition, from, -1);
      from.disks.add(-sizeBytes, { isStored: before.includes(from) });
    }
    if (to !== undefined) {
      count(partition, to, 1);
      to.disks.add(sizeBytes, { isStored: before.includes(to) });
    }
  }

  /** Makes a replica the preferred leader. The former one takes its position. */
  lead(partition: PlacedPartition, leader: Broker): void {
    const { replicas } = partition;
    countLeader(partition, -1);
    replicas[replicas.indexOf(leader)] = replicas[0]!;
    replicas[0] = leader;
    countLeader(partition, 1);
  }

  /** To be called for each change that a goal keeps. */
  keep(partition: PlacedPartition, reason: MoveReason): void {
    const known = partition.reason;
    if (known === undefined || REASON_ORDER.indexOf(reason) < REASON_ORDER.indexOf(known))
      partition.reason = reason;
    this.changeCount++;
    this.#changedTopics.add(partition.topic);
  }

  /** The changes: first those that copy nothing, then by their goals, and small copies before large ones. */
  moves(): PlannedMove[] {
    const rankOf = (partition: PlacedPartition) =>
      isCopied(partition) ? REASON_ORDER.indexOf(partition.reason!) : -1;
    return this.partitions
      .filter(isChanged)
      .map(partition => ({ partition, rank: rankOf(partition) }))
      .sort((one, other) => one.rank - other.rank || one.partition.sizeBytes - other.partition.sizeBytes)
      .map(({ partition: { facts, reason, replicas } }) => ({
        topic: facts.topic,
        partition: facts.partition,
        before: facts.replicas,
        replicas: replicas.map(({ id }) => id),
        reason,
      }));
  }
}

const isCopied = ({ before, replicas }: PlacedPartition): boolean =>
  replicas.some(broker => !before.includes(broker));

/** Steps that cancel each other out may leave only the followers in another order. */
function isChanged(partition: PlacedPartition): boolean {
  const { before, reason, replicas } = partition;
  if (reason === undefined) return false;
  return before.length !== replicas.length || before[0] !== replicas[0] || isCopied(partition);
}

function count(partition: PlacedPartition, broker: Broker, sign: 1 | -1): void {
  partition.topic.replicas[broker.index]! += sign;
  broker.bytes += sign * partition.sizeBytes;
  if (sign > 0) broker.partitions.add(partition);
  else broker.partitions.delete(partition);
}

function countLeader({ replicas: [leader], topic, traffic }: PlacedPartition, sign: 1 | -1): void {
  if (leader === undefined) return;
  topic.leaders[leader.index]! += sign;
  leader.leaders += sign;
  leader.traffic += sign * traffic;
}

/** Whether a broker has room for a replica. It may keep its own unless that undoes the relief of its disk. */
export function hasRoom(broker: Broker, { before, sizeBytes }: PlacedPartition): boolean {
  const { disks } = broker;
  return before.includes(broker) ? disks.excessBytes + sizeBytes <= 0 : disks.fits(sizeBytes);
}
