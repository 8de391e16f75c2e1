import type { BrokerCondition } from '../../messages/63_broker_heartbeat.ts';
import { type BrokerRegistration, isActive } from '../../metadata/image/broker_registration.ts';
import { type Impairment, isReason, MAX_IMPAIRMENTS, REASONS } from '../../metadata/impairments.ts';
import { asNodeId, type NodeId, type Uuid } from '../../model/ids.ts';
import { machineOfId } from '../../model/machines.ts';
import { isOutlier, SLOW_MS, STALL_MS, verdictOf } from '../../model/stalls.ts';
import { ZERO_UUID } from '../../model/uuid.ts';

/*
 * Decides which brokers are impaired, from the conditions in their heartbeats. Declarations are accepted as they are.
 * Slow disks and links, and brokers that others can't reach, follow stricter rules:
 *
 *     healthy → demoted     it is stalled, slow or unreachable, and most other brokers fare far better
 *     demoted → probation   the symptom is gone
 *     probation → demoted   the symptom is back
 *     probation → healthy   the probation is over, another machine has become sick, or the process was restarted;
 *                           after a stall, also once for each stall of another machine that goes on
 *
 * Several machines may be demoted. Each partition decides which of them it can do without (`metadata/impairments.ts`).
 * A new controller begins each probation again.
 */

const FIRST_PROBATION_MS = 30_000;
/** The longest probation is 32 minutes. */
const MAX_RELAPSES = 6;
/** A demotion counts as a relapse if the one before ended less than this ago. */
const RELAPSE_MS = 3_600_000;
/** A broken link between two brokers does not tell which of them is at fault. */
const WITNESSES = 2;
/** A disk that has caused a silence counts as slow or stalled at most this long after the witnesses report it. */
const DISK_VERDICT_MS = 5_000;

type Brokers = ReadonlyMap<NodeId, BrokerRegistration>;
type Symptom = Pick<Impairment, 'brokerId' | 'incarnationId' | 'reason' | 'directory'>;

interface Report {
  readonly incarnationId: Uuid;
  readonly condition: BrokerCondition;
  readonly atMs: number;
  /** The time of the first report since the process has been in service. */
  readonly sinceMs: number;
}

interface Moment {
  readonly brokers: Brokers;
  readonly nowMs: number;
  /** Older reports are no evidence. */
  readonly maxAgeMs: number;
}

const keyOf = ({ brokerId, directory, reason }: Symptom) => `${brokerId}/${directory ?? reason}`;

export class DemotionJudge {
  readonly #reports = new Map<NodeId, Report>();
  /** The last time at which each demoted disk or link showed its symptom. */
  #sickMs = new Map<string, number>();
  /** The disks whose probation has ended for each stalled disk. */
  #gaveWay = new Map<string, readonly string[]>();
  /** The time since which enough witnesses have reported each silent broker whose disks are neither slow nor stalled. */
  #silentSinceMs = new Map<NodeId, number>();
  /** When each broker was last demoted, and the relapses that its next demotion counts. */
  readonly #lastDemotions = new Map<NodeId, { readonly nextRelapses: number; readonly atMs: number }>();

  report({ fenced, id, incarnationId }: BrokerRegistration, condition: BrokerCondition, atMs: number): void {
    const last = this.#reports.get(id);
    const sinceMs = !fenced && last?.incarnationId === incarnationId ? last.sinceMs : atMs;
    this.#reports.set(id, { incarnationId, condition, atMs, sinceMs });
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
    const symptoms = [
      ...this.#unreachable(moment),
      ...[...brokers.values()].flatMap(broker => this.#symptomsOf(broker, current, moment)),
    ];
    this.#sickMs = new Map(
      current.map(each => {
        const isSick =
          this.#isDiskStillSick(each, moment) || symptoms.some(one => keyOf(one) === keyOf(each));
        return [keyOf(each), isSick ? nowMs : (this.#sickMs.get(keyOf(each)) ?? nowMs)];
      }),
    );
    const running = current.filter(
      each => this.#calmMs(each, nowMs) < FIRST_PROBATION_MS * 2 ** each.relapses,
    );
    const ended = this.#giveWayToHungDisks(running, moment);
    let demoted = running.filter(each => !ended.includes(each));
    const fresh = symptoms.filter(symptom => !demoted.some(each => keyOf(each) === keyOf(symptom)));
    // Both ends of a bad link blame each other, so the first verdict has to take effect before the next.
    const ofNetwork = fresh.find(({ directory }) => directory === null);
    for (const symptom of fresh.filter(each => each.directory !== null || each === ofNetwork)) {
      const onProbation = demoted.filter(each => this.#calmMs(each, nowMs) > 0);
      const ending = this.#giveWayTo(symptom, onProbation, moment);
      demoted = [...demoted.filter(each => !ending.includes(each)), this.#demote(symptom, current, nowMs)];
    }
    for (const { brokerId, relapses } of demoted)
      this.#lastDemotions.set(brokerId, { nextRelapses: Math.min(MAX_RELAPSES, relapses + 1), atMs: nowMs });
    return demoted;
  }

  /** The time since the symptom was last seen. */
  #calmMs(impairment: Impairment, nowMs: number): number {
    return nowMs - (this.#sickMs.get(keyOf(impairment)) ?? nowMs);
  }

  /**
   * Two stalls are equally severe, so a partition on both disks would wait for the one that still hangs.
   * @returns the calm disks whose probation ends for that reason
   */
  #giveWayToHungDisks(demoted: readonly Impairment[], moment: Moment): Impairment[] {
    const stalls = demoted.filter(({ reason }) => reason === 'disk-stalled');
    const calm = stalls.filter(each => this.#calmMs(each, moment.nowMs) >= STALL_MS);
    const ended: Impairment[] = [];
    const gaveWay = this.#gaveWay;
    this.#gaveWay = new Map();
    for (const disk of stalls.filter(each => !calm.includes(each))) {
      const before = gaveWay.get(keyOf(disk)) ?? [];
      const due = calm.filter(each => !ended.includes(each) && !before.includes(keyOf(each)));
      const ending = this.#calmMs(disk, moment.nowMs) === 0 ? this.#giveWayTo(disk, due, moment) : [];
      this.#gaveWay.set(keyOf(disk), [...before, ...ending.map(keyOf)]);
      ended.push(...ending);
    }
    return ended;
  }

  /** Ends the probations of other machines early. That proves nothing, so their next demotion is no relapse. */
  #giveWayTo(sick: Symptom, probations: readonly Impairment[], { brokers, nowMs }: Moment): Impairment[] {
    const machine = machineOfId(sick.brokerId, brokers);
    const ending = probations.filter(each => machineOfId(each.brokerId, brokers) !== machine);
    for (const { brokerId, relapses } of ending)
      this.#lastDemotions.set(brokerId, { nextRelapses: relapses, atMs: nowMs });
    return ending;
  }

  #demote(symptom: Symptom, current: readonly Impairment[], nowMs: number): Impairment {
    const last = this.#lastDemotions.get(symptom.brokerId);
    const relapses =
      current.find(each => each.brokerId === symptom.brokerId)?.relapses ??
      (last !== undefined && nowMs - last.atMs < RELAPSE_MS ? last.nextRelapses : 0);
    return { ...symptom, leavesIsr: REASONS[symptom.reason].leavesIsr && !this.#hasLagLimit, relapses };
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

  /** Peers don't matter here: a disk is not well again because others have become slow too. */
  #isDiskStillSick({ brokerId, directory }: Impairment, moment: Moment): boolean {
    const disk = this.#conditionOf(brokerId, moment)?.disks.find(each => each.directory === directory);
    return disk !== undefined && verdictOf(disk) !== undefined;
  }

  /** The brokers that get no answers to their peers, for another cause than their disks. Better connected peers must say so. */
  #unreachable(moment: Moment): Symptom[] {
    const witnesses = new Map<number, NodeId[]>();
    let activeCount = 0;
    for (const id of moment.brokers.keys()) {
      const condition = this.#conditionOf(id, moment);
      if (condition !== undefined) activeCount++;
      for (const silent of new Set(condition?.silentBrokers)) {
        // An earlier silence may be that of the broker's last process.
        const sinceMs = this.#reports.get(asNodeId(silent))?.sinceMs ?? -Infinity;
        if (this.#reports.get(id)!.atMs - sinceMs >= STALL_MS)
          witnesses.set(silent, [...(witnesses.get(silent) ?? []), id]);
      }
    }
    const blame = (id: NodeId) => witnesses.get(id)?.length ?? 0;
    const needed = Math.max(1, Math.min(WITNESSES, activeCount - 1));
    const before = this.#silentSinceMs;
    this.#silentSinceMs = new Map();
    return [...moment.brokers.values()].flatMap(({ id: brokerId, incarnationId }) => {
      const credible = witnesses.get(brokerId)?.filter(id => blame(id) < blame(brokerId)) ?? [];
      const condition = this.#conditionOf(brokerId, moment);
      if (credible.length < needed || condition === undefined || condition.disks.some(verdictOf)) return [];
      const sinceMs = before.get(brokerId) ?? moment.nowMs;
      this.#silentSinceMs.set(brokerId, sinceMs);
      if (hasDiskWaits(condition) && moment.nowMs - sinceMs < DISK_VERDICT_MS) return [];
      return { brokerId, incarnationId, reason: 'unreachable' as const, directory: null };
    });
  }

  #symptomsOf(broker: BrokerRegistration, current: readonly Impairment[], moment: Moment): Symptom[] {
    const { id: brokerId, incarnationId } = broker;
    const condition = this.#conditionOf(brokerId, moment);
    if (condition === undefined) return [];
    const peers = [...moment.brokers.values()].filter(peer => peer !== broker && isActive(peer));
    // A slow disk also delays fetches, and a demoted broker may blame others for its own link.
    if (!hasDiskWaits(condition)) {
      const isBlamed = peers.some(
        ({ id }) =>
          !current.some(each => each.brokerId === id && each.reason === 'link-slow') &&
          this.#conditionOf(id, moment)?.slowFollowers.includes(brokerId),
      );
      const hasBadDisk = current.some(each => each.brokerId === brokerId && each.directory !== null);
      if (!isBlamed || this.#hasLagLimit || hasBadDisk) return [];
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

/** True as well if the condition is unknown. */
function hasDiskWaits(condition: BrokerCondition | undefined): boolean {
  return longestWaitMs(condition) >= SLOW_MS / 2;
}

function longestWaitMs(condition: BrokerCondition | undefined): number {
  return condition?.disks.reduce((longest, disk) => Math.max(longest, disk.recentMs), 0) ?? Infinity;
}
