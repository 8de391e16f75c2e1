/*
 * A follower that would have to give up committed records objects to its leader's log, and so does a leader that has
 * lost all of its own. The controller has all replicas stop and report their logs, which then can't change. It settles
 * the dispute with a new leader epoch, in which they go on:
 *
 * - Another log has the leader's committed records, and more: the replicas that lack some leave the in-sync and the
 *   eligible replicas, and a leader is elected among the rest, or by a survey (`log_survey.ts`).
 * - The leader has committed records since that the others lack: the histories have forked. The leader stays, and the
 *   other branch is given up. Its replicas move it to the trash.
 *
 * Replicas repeat their reports in each heartbeat, so a new controller takes over where the last one stopped.
 */

import { partitionName } from '../../log/directories/partition_name.ts';
import type { LogSummary } from '../../log/log_comparison.ts';
import { bestLogFirst, covers } from '../../log/log_comparison.ts';
import { type BrokerHeartbeatRequest, MAX_REPORTED_DISPUTES } from '../../messages/63_broker_heartbeat.ts';
import { ELIGIBLE_LEADER_REPLICAS_FEATURE } from '../../metadata/features.ts';
import { isActive } from '../../metadata/image/broker_registration.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import type { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import type { NodeId, PartitionIndex, Uuid } from '../../model/ids.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import type { Clock } from '../../model/ports.ts';
import type { MetadataView } from '../metadata_view.ts';
import { WAIT_FOR_REPORTS_MS } from './choose_leader.ts';
import type { PartitionPlace } from './partition_changer.ts';
import { PartitionChanger } from './partition_changer.ts';

type Report = BrokerHeartbeatRequest['disputes'][number];

interface Dispute {
  readonly topicId: Uuid;
  readonly index: PartitionIndex;
  readonly disputedEpoch: number;
  readonly sinceMs: number;
  readonly reports: Map<NodeId, Report>;
}

/** A settled dispute. */
export interface Settlement {
  readonly partition: string;
  readonly outcome: 'replaced' | 'forked' | 'unfounded';
  readonly leader: NodeId;
  readonly record: MetadataRecord;
}

/** The disputes that the active controller knows of, in memory. There is at most one for each partition. */
export class LogDisputes {
  readonly #clock: Clock;
  readonly #disputes = new Map<string, Dispute>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isEmpty(): boolean {
    return this.#disputes.size === 0;
  }

  /** Stores the reports of a heartbeat. @returns the disputed partitions on which the broker has not reported */
  exchange({ image }: MetadataView, id: NodeId, reports: readonly Report[]) {
    for (const report of reports.slice(0, MAX_REPORTED_DISPUTES)) {
      const { disputedEpoch, partitionIndex, topicId } = report;
      const named = { topicId: topicId as Uuid, index: asPartitionIndex(partitionIndex), disputedEpoch };
      if (placeOf(image, named)?.partition.replicas.includes(id) !== true) continue;
      const key = `${topicId}:${partitionIndex}`;
      if (this.#disputes.get(key)?.disputedEpoch !== disputedEpoch)
        this.#disputes.set(key, { ...named, sinceMs: this.#clock.monotonicMs(), reports: new Map() });
      this.#disputes.get(key)!.reports.set(id, report);
    }
    return [...this.#disputes.values()]
      .filter(each => !each.reports.has(id) && placeOf(image, each)?.partition.replicas.includes(id))
      .slice(0, MAX_REPORTED_DISPUTES)
      .map(({ disputedEpoch, index, topicId }) => ({ topicId, partitionIndex: index, disputedEpoch }));
  }

  /** Settles the disputes whose logs are known. */
  round(context: MetadataView): Settlement[] {
    const settled: Settlement[] = [];
    for (const [key, dispute] of this.#disputes) {
      const place = placeOf(context.image, dispute);
      if (place === undefined) this.#disputes.delete(key);
      if (place === undefined || !this.#isComplete(context, dispute, place.partition)) continue;
      const settlement = settle(context, place, dispute.reports);
      if (settlement !== undefined) settled.push(settlement);
    }
    return settled;
  }

  #isComplete(
    { image }: MetadataView,
    { reports, sinceMs }: Dispute,
    partition: PartitionRegistration,
  ): boolean {
    const isAwaited = (id: NodeId) => !reports.has(id) && isActive(image.cluster.brokers.get(id));
    const isLate = this.#clock.monotonicMs() - sinceMs >= WAIT_FOR_REPORTS_MS;
    return reports.has(partition.leader) && (isLate || !partition.replicas.some(isAwaited));
  }
}

/** Undefined unless the disputed epoch is the partition's present one. */
function placeOf(
  { topics }: MetadataImage,
  { topicId, index, disputedEpoch }: Pick<Dispute, 'topicId' | 'index' | 'disputedEpoch'>,
): PartitionPlace | undefined {
  const topic = topics.byId(topicId);
  const partition = topic?.partitions[index];
  return partition?.leaderEpoch === disputedEpoch && partition.hasLeader
    ? { topic: topic!, index, partition }
    : undefined;
}

function settle(
  context: MetadataView,
  place: PartitionPlace,
  reports: ReadonlyMap<NodeId, Report>,
): Settlement | undefined {
  const { leader, isr, elr, replicas } = place.partition;
  const own = reports.get(leader)!;
  const followers = replicas.filter(id => id !== leader && reports.has(id));
  const logOf = (id: NodeId) => reports.get(id)!;
  const uncovered = followers.filter(id => !covers(own, logOf(id)));
  // An eligible replica has all that was committed. Without one, records of earlier epochs may be committed although
  // the leader does not know it yet.
  const mayReplace = (id: NodeId) =>
    covers(logOf(id), [...isr, ...elr].includes(id) ? own : withInherited(own)) &&
    uncovered.some(other => covers(logOf(id), logOf(other)));
  const [better] = bestLogFirst(followers.filter(mayReplace), logOf);
  const settled = (outcome: Settlement['outcome'], record: MetadataRecord | undefined) =>
    record && { partition: partitionName(place.topic.name, place.index), outcome, leader, record };
  if (better !== undefined || own.objects) {
    const lacking = followers.filter(id => better !== undefined && !covers(logOf(id), logOf(better)));
    return settled('replaced', replace(context, place, { lacking: new Set([leader, ...lacking]), better }));
  }
  const leaving = new Set(followers.filter(id => uncovered.includes(id) || logOf(id).objects));
  const record = new PartitionChanger(context, { suspect: leaving }).change(
    place,
    { isr: isr.filter(id => !leaving.has(id)), history: leaving.size > 0 ? 'forked' : 'kept' },
    'online',
  );
  return settled(leaving.size > 0 ? 'forked' : 'unfounded', record);
}

/** A leader's log, as if all that it had when it was elected were committed. */
function withInherited(log: Report): LogSummary {
  const elected =
    log.epochs.find(({ leaderEpoch }) => leaderEpoch === log.disputedEpoch)?.startOffset ?? log.endOffset;
  return { ...log, highWatermark: elected > log.highWatermark ? elected : log.highWatermark };
}

function replace(
  context: MetadataView,
  place: PartitionPlace,
  { lacking, better }: { readonly lacking: ReadonlySet<NodeId>; readonly better: NodeId | undefined },
): MetadataRecord | undefined {
  const changer = new PartitionChanger(context, { suspect: lacking });
  const isr = place.partition.isr.filter(id => !lacking.has(id));
  if (isr.length > 0 || context.image.features.levelOf(ELIGIBLE_LEADER_REPLICAS_FEATURE) > 0)
    return changer.change(place, { isr }, 'online');
  // Without eligible leader replicas, the last in-sync replica can only be replaced.
  const isActiveNow = better !== undefined && isActive(context.image.cluster.brokers.get(better));
  return isActiveNow ? changer.change(place, { leader: better, history: 'kept' }) : undefined;
}
