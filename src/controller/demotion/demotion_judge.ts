import type { BrokerCondition } from '../../messages/63_broker_heartbeat.ts';
import { type BrokerRegistration, isActive } from '../../metadata/image/broker_registration.ts';
import { type Impairment, isReason, MAX_IMPAIRMENTS, REASONS } from '../../metadata/impairments.ts';
import type { NodeId, Uuid } from '../../model/ids.ts';
import { machineOfId } from '../../model/machines.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { isOutlier, SLOW_MS, verdictOf } from '../../model/waits.ts';

/*
 * Decides which brokers are impaired, from the conditions in their heartbeats. Declarations are accepted as they are.
 * Slow disks and links follow stricter rules:
 *
 *     healthy → demoted     it is stalled or slow, most other brokers are far faster, and no other machine is sick
 *     demoted → probation   the symptom is gone
 *     probation → demoted   the symptom is back
 *     probation → healthy   the probation is over, another machine has become sick, or the process was restarted
 *
 * A new controller begins each probation again.
 */

const FIRST_PROBATION_MS = 30_000;
/** The longest probation is 32 minutes. */
const MAX_RELAPSES = 6;
/** A demotion counts as a relapse if the one before ended less than this ago. */
const RELAPSE_MS = 3_600_000;

type Brokers = ReadonlyMap<NodeId, BrokerRegistration>;
type Symptom = Pick<Impairment, 'brokerId' | 'incarnationId' | 'reason' | 'directory'>;

interface Report {
  readonly incarnationId: Uuid;
  readonly condition: BrokerCondition;
  readonly atMs: number;
}

interface Moment {
  readonly brokers: Brokers;
  readonly nowMs: number;
  /** Older reports are no evidence. */
  readonly maxAgeMs: number;
}

const keyOf = ({ brokerId, directory }: Symptom) => `${brokerId}/${directory}`;

export class DemotionJudge {
  readonly #reports = new Map<NodeId, Report>();
  /** The last time at which each demoted disk or link showed its symptom. */
  #sickMs = new Map<string, number>();
  readonly #lastDemotions = new Map<NodeId, { readonly relapses: number; readonly atMs: number }>();

  report({ id, incarnationId }: BrokerRegistration, condition: BrokerCondition, atMs: number): void {
    this.#reports.set(id, { incarnationId, condition, atMs });
  }

  /** @returns the impairments that follow `current`, in a stable order */
  judge(current: readonly Impairment[], moment: Moment): Impairment[] {
    const { brokers } = moment;
    for (const [id, { incarnationId }] of this.#reports) {
      if (brokers.get(id)?.incarnationId === incarnationId) continue;
      this.#reports.delete(id);
      this.#lastDemotions.delete(id);
    }
    const measured = current.filter(({ reason }) => !REASONS[reason].isDeclared);
    const declared = [...brokers.values()].flatMap(broker => this.#declaredBy(broker, current));
    return [...this.#measured(measured, moment), ...declared].slice(0, MAX_IMPAIRMENTS);
  }

  #declaredBy(broker: BrokerRegistration, current: readonly Impairment[]): Impairment[] {
    const { id: brokerId, incarnationId } = broker;
    const declared = this.#reports.get(brokerId)?.condition.declared;
    if (declared === undefined) {
      return current.filter(each => each.brokerId === brokerId && REASONS[each.reason].isDeclared);
    }
    return declared.flatMap(({ reason, directory: id }) => {
      const directory = id === ZERO_UUID ? null : (id as Uuid);
      if (!isReason(reason) || !REASONS[reason].isDeclared) return [];
      if (directory !== null && !hasDirectory(broker, directory)) return [];
      return {
        brokerId,
        incarnationId,
        reason,
        directory,
        leavesIsr: REASONS[reason].leavesIsr,
        relapses: 0,
      };
    });
  }

  #measured(current: readonly Impairment[], moment: Moment): Impairment[] {
    const { brokers, nowMs } = moment;
    const symptoms = [...brokers.values()].flatMap(broker => this.#symptomsOf(broker, current, moment));
    this.#sickMs = new Map(
      current.map(each => {
        const isSick =
          this.#isDiskStillSick(each, moment) || symptoms.some(one => keyOf(one) === keyOf(each));
        return [keyOf(each), isSick ? nowMs : (this.#sickMs.get(keyOf(each)) ?? nowMs)];
      }),
    );
    const calmMs = (each: Impairment) => nowMs - (this.#sickMs.get(keyOf(each)) ?? nowMs);
    let demoted = current.filter(each => calmMs(each) < FIRST_PROBATION_MS * 2 ** each.relapses);
    for (const symptom of symptoms) {
      if (demoted.some(each => keyOf(each) === keyOf(symptom))) continue;
      const machine = machineOfId(symptom.brokerId, brokers);
      const elsewhere = demoted.filter(each => machineOfId(each.brokerId, brokers) !== machine);
      // A demoted link shows no symptom, since no leader waits for it. Two bad links must not take turns.
      const givesWay = (each: Impairment) =>
        calmMs(each) >
        (each.reason === 'link-slow' && symptom.reason === 'link-slow' ? FIRST_PROBATION_MS : 0);
      if (!elsewhere.every(givesWay)) continue;
      demoted = [...demoted.filter(each => !elsewhere.includes(each)), this.#demote(symptom, current, nowMs)];
    }
    for (const { brokerId, relapses } of demoted)
      this.#lastDemotions.set(brokerId, { relapses, atMs: nowMs });
    return demoted;
  }

  #demote(symptom: Symptom, current: readonly Impairment[], nowMs: number): Impairment {
    const last = this.#lastDemotions.get(symptom.brokerId);
    const relapses =
      current.find(each => each.brokerId === symptom.brokerId)?.relapses ??
      (last !== undefined && nowMs - last.atMs < RELAPSE_MS ? Math.min(MAX_RELAPSES, last.relapses + 1) : 0);
    return { ...symptom, leavesIsr: !this.#hasLagLimit, relapses };
  }

  get #hasLagLimit(): boolean {
    return [...this.#reports.values()].some(({ condition }) => condition.hasLagLimit);
  }

  /** The broker's condition, if it is in service and has reported lately. */
  #conditionOf(id: NodeId, { brokers, nowMs, maxAgeMs }: Moment): BrokerCondition | undefined {
    const report = this.#reports.get(id);
    const isFresh = report !== undefined && nowMs - report.atMs <= maxAgeMs;
    return isFresh && isActive(brokers.get(id)) ? report.condition : undefined;
  }

  /** Peers don't matter here: a disk has not recovered because others have become slow too. */
  #isDiskStillSick({ brokerId, directory }: Impairment, moment: Moment): boolean {
    const disk = this.#conditionOf(brokerId, moment)?.disks.find(each => each.directory === directory);
    return disk !== undefined && verdictOf(disk) !== undefined;
  }

  #symptomsOf(broker: BrokerRegistration, current: readonly Impairment[], moment: Moment): Symptom[] {
    const { id: brokerId, incarnationId } = broker;
    const condition = this.#conditionOf(brokerId, moment);
    if (condition === undefined) return [];
    const peers = [...moment.brokers.values()].filter(peer => peer !== broker && isActive(peer));
    // A slow disk also delays fetches, and a demoted broker may blame others for its own link.
    if (longestWaitMs(condition) < SLOW_MS / 2) {
      const isBlamed = peers.some(
        ({ id }) =>
          !current.some(each => each.brokerId === id && each.reason === 'link-slow') &&
          this.#conditionOf(id, moment)?.slowFollowers.includes(brokerId),
      );
      if (!isBlamed || this.#hasLagLimit || current.some(each => each.brokerId === brokerId)) return [];
      return [{ brokerId, incarnationId, reason: 'link-slow', directory: null }];
    }
    const peersMs = peers.map(({ id }) => longestWaitMs(this.#conditionOf(id, moment)));
    return condition.disks.flatMap(disk => {
      const directory = disk.directory as Uuid;
      const verdict = verdictOf(disk);
      if (verdict === undefined || !hasDirectory(broker, directory) || !isOutlier(disk, peersMs)) return [];
      return { brokerId, incarnationId, reason: `disk-${verdict}` as const, directory };
    });
  }
}

/** Registrations of an old metadata.version list no directories. */
function hasDirectory({ directories }: BrokerRegistration, directory: Uuid): boolean {
  return directories.length === 0 || directories.includes(directory);
}

function longestWaitMs(condition: BrokerCondition | undefined): number {
  return condition?.disks.reduce((longest, disk) => Math.max(longest, disk.recentMs), 0) ?? Infinity;
}
