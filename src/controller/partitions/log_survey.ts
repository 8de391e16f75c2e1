import type { LogSummary } from '../../log/log_comparison.ts';
import { bestLogFirst } from '../../log/log_comparison.ts';
import type { BrokerHeartbeatRequest } from '../../messages/63_broker_heartbeat.ts';
import { reportsLogEnds } from '../../metadata/capabilities.ts';
import { type BrokerRegistration, isActive } from '../../metadata/image/broker_registration.ts';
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
import { PartitionChanger, type PartitionPlace } from './partition_changer.ts';

/** This long after the last leader's report, the partition is led by the best log among the available replicas. */
const WAIT_FOR_ABSENT_MS = 30_000;
/** An unclean election waits this long for log ends: two heartbeats at Kafka's interval, and a margin. */
const WAIT_FOR_REPORTS_MS = 5_000;
const CHECK_REPORTS_MS = 100;
/** The log ends for a requested election are kept this long, since a large one is decided in steps. */
const KEEP_COMPARED_MS = 30_000;

interface LogEnd extends LogSummary {
  /** The epoch of the broker that reported it. */
  readonly brokerEpoch: BrokerEpoch;
  /** The end of the records that the log has lost after its end; 0 if there are none. */
  readonly lostEnd: bigint;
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

/** Whether the last leader is absent, and may have a better log than the best of the replicas that are there. */
function awaitsLastLeader(
  { image }: MetadataView,
  { lastKnownElr, replicas }: PartitionRegistration,
  { ranked, ends }: { readonly ranked: readonly NodeId[]; readonly ends: Surveyed['ends'] },
): boolean {
  const last = lastKnownElr[0]!;
  const broker = image.cluster.brokers.get(last);
  if (ranked.includes(last) || !replicas.includes(last) || !reportsLogEnds(broker)) return false;
  const end = ends.get(last);
  if (end?.brokerEpoch !== broker?.epoch || ranked.length === 0) return true;
  return bestLogFirst([ranked[0]!, last], id => ends.get(id)!)[0] === last;
}

/**
 * Elects leaders for partitions whose last in-sync replica came back with a disk from an earlier state, or without the end
 * of its log. Replicas that had left the in-sync replicas before may have more records than it has now. So the controller
 * asks the brokers, in its responses to their heartbeats, about their logs, and elects the best one
 * (`log/log_comparison.ts`). If that ends before records which a replica knows it has lost, the partition waits: for an
 * absent replica, or for the operator to accept the loss. Only the active controller has this state, in memory: a new one
 * asks again. Unclean elections with several candidates use the same comparison.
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
      const candidates = changer.uncleanCandidates(place);
      if (candidates.length === 0 && !needsSurvey(partition)) return;
      const surveyed = this.#survey(place);
      const { ends } = surveyed;
      const waitedMs = nowMs - surveyed.sinceMs;
      const ranked = this.rank(context, place);
      let record: MetadataRecord | undefined;
      if (candidates.length > 0) {
        if (waitedMs >= WAIT_FOR_REPORTS_MS || candidates.every(id => ranked.includes(id)))
          record = changer.change(place, { uncleanOrder: ranked });
      } else if (awaitsLastLeader(context, partition, { ranked, ends })) {
        // Other replicas may come back together with it.
        surveyed.sinceMs = nowMs;
      } else if (ranked.length >= (waitedMs >= WAIT_FOR_ABSENT_MS ? 1 : partition.replicas.length)) {
        const { endOffset } = ends.get(ranked[0]!)!;
        if ([...ends.values()].every(({ lostEnd }) => lostEnd <= endOffset))
          record = changer.change(place, { leader: ranked[0]!, history: 'kept' });
      }
      if (record === undefined) left.add(key);
      else records.push(record);
    });
    for (const key of this.#partitions.keys()) if (!left.has(key)) this.#partitions.delete(key);
    this.#isDue = left.size > 0;
    return records;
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
  rank({ image }: MetadataView, place: PartitionPlace): NodeId[] {
    const ends = this.#known(place)?.ends;
    const { addingReplicas, replicas } = place.partition;
    // Among equal logs a new replica comes last: only the others know which offsets were given out.
    const oldFirst = replicas.toSorted(
      (one, other) => Number(addingReplicas.includes(one)) - Number(addingReplicas.includes(other)),
    );
    const known = oldFirst.flatMap(id => {
      const broker = image.cluster.brokers.get(id);
      const end = ends?.get(id);
      return isActive(broker) && end?.brokerEpoch === broker.epoch ? [{ id, end }] : [];
    });
    return bestLogFirst(known, ({ end }) => end).map(({ id }) => id);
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
