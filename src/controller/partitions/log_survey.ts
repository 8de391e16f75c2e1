import type { BrokerHeartbeatRequest } from '../../messages/63_broker_heartbeat.ts';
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
import type { MetadataView } from '../metadata_view.ts';
import { PartitionChanger } from './partition_changer.ts';

/** After this time without a leader, the partition is led by the longest log among the available replicas. */
const WAIT_FOR_ABSENT_MS = 30_000;

interface LogEnd {
  /** The epoch of the broker that reported it. */
  readonly brokerEpoch: BrokerEpoch;
  /** The leader epoch of the last record. */
  readonly leaderEpoch: number;
  readonly endOffset: bigint;
}

interface Surveyed {
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
  readonly replicas: readonly NodeId[];
  readonly sinceMs: number;
  readonly ends: Map<NodeId, LogEnd>;
}

/** Whether the replica with the longest log has to lead the partition: see {@link LogSurvey}. */
function needsSurvey({ hasLeader, isr, elr, lastKnownElr }: PartitionRegistration): boolean {
  return !hasLeader && lastKnownElr.length > 1 && isr.length + elr.length === 0;
}

/**
 * Elects leaders for partitions whose last in-sync replica came back with a disk from an earlier state. Replicas that
 * had left the in-sync replicas before may have more records than it has now. So the controller asks the brokers, in
 * its responses to their heartbeats, where their logs end. It elects the replica with the latest leader epoch, and
 * among equal ones the longest log. Only the active controller has this state, in memory: a new one asks again.
 */
export class LogSurvey {
  readonly #clock: Clock;
  readonly #partitions = new Map<string, Surveyed>();
  /** Whether partitions may need such an election. */
  #isDue = true;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isDue(): boolean {
    return this.#isDue;
  }

  /** A broker came back with a disk from an earlier state. */
  begin(): void {
    this.#isDue = true;
  }

  /** The partitions whose log end the broker has to report with its next heartbeat. */
  missingFrom({ id, epoch }: BrokerRegistration) {
    const topics = new Map<Uuid, number[]>();
    let count = 0;
    for (const { topicId, index, replicas, ends } of this.#partitions.values()) {
      if (!replicas.includes(id) || ends.get(id)?.brokerEpoch === epoch) continue;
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
      for (const { partitionIndex, leaderEpoch, endOffset } of partitions) {
        const surveyed = this.#partitions.get(keyOf(topicId as Uuid, asPartitionIndex(partitionIndex)));
        surveyed?.ends.set(id, { brokerEpoch: epoch, leaderEpoch, endOffset });
      }
    }
  }

  /** Elects leaders where enough log ends are known, and notes which partitions still need some. */
  round(context: MetadataView): MetadataRecord[] {
    const changer = new PartitionChanger(context);
    const records: MetadataRecord[] = [];
    const left = new Set<string>();
    context.image.topics.forEachPartition((partition, index, topic) => {
      if (!needsSurvey(partition)) return;
      const key = keyOf(topic.id, index);
      const { replicas } = partition;
      const known = this.#partitions.get(key);
      const surveyed = {
        topicId: topic.id,
        index,
        replicas,
        sinceMs: known?.sinceMs ?? this.#clock.monotonicMs(),
        ends: known?.ends ?? new Map<NodeId, LogEnd>(),
      };
      this.#partitions.set(key, surveyed);
      const leader = this.#choose(context, surveyed);
      const record =
        leader === undefined ? undefined : changer.change({ topic, index, partition }, { leader });
      if (record === undefined) left.add(key);
      else records.push(record);
    });
    for (const key of this.#partitions.keys()) if (!left.has(key)) this.#partitions.delete(key);
    this.#isDue = left.size > 0;
    return records;
  }

  #choose({ image }: MetadataView, { replicas, sinceMs, ends }: Surveyed): NodeId | undefined {
    let best: (LogEnd & { readonly id: NodeId }) | undefined;
    let isComplete = true;
    for (const id of replicas) {
      const broker = image.cluster.brokers.get(id);
      const end = ends.get(id);
      if (!isActive(broker) || end?.brokerEpoch !== broker.epoch) isComplete = false;
      else if (best === undefined || isLonger(end, best)) best = { ...end, id };
    }
    const hasWaited = this.#clock.monotonicMs() - sinceMs >= WAIT_FOR_ABSENT_MS;
    return isComplete || hasWaited ? best?.id : undefined;
  }
}

function isLonger(log: LogEnd, other: LogEnd): boolean {
  if (log.leaderEpoch !== other.leaderEpoch) return log.leaderEpoch > other.leaderEpoch;
  return log.endOffset > other.endOffset;
}

const keyOf = (topicId: Uuid, index: PartitionIndex): string => `${topicId}:${index}`;
