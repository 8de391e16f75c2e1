import type { BrokerHeartbeatRequest } from '../../messages/63_broker_heartbeat.ts';
import { reportsLogEnds } from '../../metadata/capabilities.ts';
import {
  type BrokerRegistration,
  hasOnlineDirectory,
  isActive,
} from '../../metadata/image/broker_registration.ts';
import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import {
  asPartitionIndex,
  type BrokerEpoch,
  type NodeId,
  type PartitionIndex,
  type Uuid,
} from '../../model/ids.ts';
import { MAX_REPORTED_REPLICAS } from '../../model/limits.ts';
import type { Clock } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import type { MetadataView } from '../metadata_view.ts';
import {
  type Candidate,
  chooseLeader,
  type LogReport,
  rankCandidates,
  WAIT_FOR_REPORTS_MS,
} from './choose_leader.ts';
import type { PartitionTarget } from './partition_change.ts';
import { PartitionChanger, type PartitionPlace } from './partition_changer.ts';

const CHECK_REPORTS_MS = 100;
/** The log ends for a requested election are kept this long, since a large one is decided in steps. */
const KEEP_COMPARED_MS = 30_000;

interface LogEnd extends LogReport {
  /** The epoch of the broker that reported it. */
  readonly brokerEpoch: BrokerEpoch;
}

interface Surveyed {
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
  readonly replicas: readonly NodeId[];
  readonly leaderEpoch: number;
  sinceMs: number;
  readonly ends: Map<NodeId, LogEnd>;
}

/** Whether the replica with the best log has to lead the partition: see {@link LogSurvey}. */
function needsSurvey({ hasLeader, isr, elr, lastKnownElr }: PartitionRegistration): boolean {
  return !hasLeader && lastKnownElr.length > 1 && isr.length + elr.length === 0;
}

/**
 * Collects the logs of partitions that have no complete replica, for `choose_leader.ts` and for unclean elections. The
 * controller asks the brokers in its responses to their heartbeats. Only the active controller has this state, in memory: a new
 * controller asks again.
 */
export class LogSurvey {
  readonly #clock: Clock;
  readonly #partitions = new Map<string, Surveyed>();
  /** Whether partitions may need such an election. */
  #isDue = true;
  #comparesUntilMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isDue(): boolean {
    return this.#isDue;
  }

  /** Called when a partition may need an election by log length. */
  begin(): void {
    this.#isDue = true;
  }

  /** The partitions whose log end the broker has to report with its next heartbeat. */
  missingFrom({ id, epoch }: BrokerRegistration) {
    const topics = new Map<Uuid, number[]>();
    let count = 0;
    for (const { topicId, index, replicas, ends } of this.#partitions.values()) {
      const end = ends.get(id);
      // A loss ends when the operator accepts it.
      if (!replicas.includes(id) || (end?.brokerEpoch === epoch && end.lostEnd === 0n)) continue;
      if (count++ === MAX_REPORTED_REPLICAS) break;
      const indexes = topics.get(topicId) ?? [];
      topics.set(topicId, indexes);
      indexes.push(index);
    }
    return [...topics].map(([topicId, partitions]) => ({ topicId, partitions }));
  }

  /** Stores the log ends that a broker reports. */
  addReport({ id, epoch }: BrokerRegistration, { logEnds }: BrokerHeartbeatRequest): void {
    for (const { topicId, partitions } of logEnds) {
      for (const { partitionIndex, ...summary } of partitions) {
        const surveyed = this.#partitions.get(keyOf(topicId as Uuid, asPartitionIndex(partitionIndex)));
        surveyed?.ends.set(id, { brokerEpoch: epoch, ...summary });
      }
    }
  }

  /** Elects leaders where enough log ends are known, and notes which partitions still need some. */
  round(context: MetadataView): MetadataRecord[] {
    const changer = new PartitionChanger(context);
    const records: MetadataRecord[] = [];
    const left = new Set<string>();
    const nowMs = this.#clock.monotonicMs();
    context.image.topics.forEachPartition((partition, index, topic) => {
      if (partition.hasLeader) return;
      const key = keyOf(topic.id, index);
      if (nowMs < this.#comparesUntilMs) left.add(key);
      const place = { topic, index, partition };
      const unclean = changer.uncleanCandidates(place);
      if (unclean.length === 0 && !needsSurvey(partition)) return;
      const target = this.#targetOf(context, place, unclean);
      const record = target && changer.change(place, target);
      if (record === undefined) left.add(key);
      else records.push(record);
    });
    for (const key of this.#partitions.keys()) if (!left.has(key)) this.#partitions.delete(key);
    this.#isDue = left.size > 0;
    return records;
  }

  /** @param unclean the replicas that an automatic unclean election may choose. It waits for no absent replica */
  #targetOf(
    context: MetadataView,
    place: PartitionPlace,
    unclean: readonly NodeId[],
  ): PartitionTarget | undefined {
    const surveyed = this.#survey(place);
    const nowMs = this.#clock.monotonicMs();
    const waitedMs = nowMs - surveyed.sinceMs;
    if (unclean.length > 0) {
      const uncleanOrder = this.rank(context, place);
      const isDue = waitedMs >= WAIT_FOR_REPORTS_MS || unclean.every(id => uncleanOrder.includes(id));
      return isDue ? { uncleanOrder } : undefined;
    }
    const lastLeader = place.partition.lastKnownElr[0]!;
    const choice = chooseLeader(this.#candidates(context, place), { lastLeader, waitedMs });
    // Other replicas may come back together with the last leader.
    if (choice === 'the last leader') surveyed.sinceMs = nowMs;
    return typeof choice === 'string' ? undefined : choice;
  }

  /**
   * Prepares a requested unclean election: asks for the log ends of leaderless partitions with several replicas to
   * choose from. Resolves when all are known, or after a while, since Kafka's brokers report none.
   */
  async compare(context: MetadataView, timeoutMs: number): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    const isKnown: (() => boolean)[] = [];
    const { cluster, topics } = context.image;
    topics.forEachPartition((partition, index, topic) => {
      if (partition.hasLeader) return;
      const choices = partition.replicas.filter(id => isActive(cluster.brokers.get(id))).length;
      if (choices < 2) return;
      const place = { topic, index, partition };
      this.#survey(place);
      isKnown.push(() => this.rank(context, place).length >= choices);
    });
    this.#isDue = true;
    this.#comparesUntilMs = startMs + KEEP_COMPARED_MS;
    const endMs = startMs + Math.min(WAIT_FOR_REPORTS_MS, timeoutMs / 2);
    while (this.#clock.monotonicMs() < endMs && !isKnown.every(check => check())) {
      await wait(this.#clock, CHECK_REPORTS_MS);
    }
  }

  /** The active replicas whose log ends are known, the best log first. */
  rank(context: MetadataView, place: PartitionPlace): NodeId[] {
    return rankCandidates(this.#candidates(context, place)).map(({ id }) => id);
  }

  #candidates({ image }: MetadataView, place: PartitionPlace): Candidate[] {
    const ends = this.#known(place)?.ends;
    const { addingReplicas, replicas } = place.partition;
    // Among equal logs a new replica comes last: only the others know which offsets were given out.
    const oldFirst = replicas.toSorted(
      (one, other) => Number(addingReplicas.includes(one)) - Number(addingReplicas.includes(other)),
    );
    return oldFirst.map(id => {
      const broker = image.cluster.brokers.get(id);
      const end = ends?.get(id);
      // A log in another directory than that of the metadata is a new log, which says nothing about the missing log.
      const isCurrent =
        broker !== undefined &&
        end?.brokerEpoch === broker.epoch &&
        hasOnlineDirectory(broker, place.partition.directoryOf(id)!);
      return {
        id,
        canReport: reportsLogEnds(broker),
        isActive: isActive(broker),
        report: isCurrent ? end : undefined,
        lostEnd: end?.lostEnd ?? 0n,
      };
    });
  }

  /** Log ends are outdated once the partition has had another leader. */
  #known({ topic, index, partition }: PartitionPlace): Surveyed | undefined {
    const known = this.#partitions.get(keyOf(topic.id, index));
    return known?.leaderEpoch === partition.leaderEpoch ? known : undefined;
  }

  #survey(place: PartitionPlace): Surveyed {
    const { topic, index, partition } = place;
    const known = this.#known(place);
    const surveyed = {
      topicId: topic.id,
      index,
      replicas: partition.replicas,
      leaderEpoch: partition.leaderEpoch,
      sinceMs: known?.sinceMs ?? this.#clock.monotonicMs(),
      ends: known?.ends ?? new Map<NodeId, LogEnd>(),
    };
    this.#partitions.set(keyOf(topic.id, index), surveyed);
    return surveyed;
  }
}

const keyOf = (topicId: Uuid, index: PartitionIndex): string => `${topicId}:${index}`;
