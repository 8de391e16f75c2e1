import { MAX_WATCHED_GROUP_PARTITIONS } from '../../../model/limits.ts';
import type { Pacer } from '../../../model/pacer.ts';
import type { ClusterOffsets } from '../../cluster_offsets.ts';
import type { Alert } from '../alert.ts';
import type { NextRecord } from './record_search.ts';

export interface GroupPartition {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
}

export const keyOf = ({ group, topic, partition }: GroupPartition): string =>
  `${group}\0${topic}\0${partition}`;

/** A partition in which a group is behind. Times are monotonic. */
interface Standstill extends GroupPartition {
  readonly offset: bigint;
  readonly lag: bigint;
  /** The time since which a record has waited at this offset. */
  readonly sinceMs: number;
  /** Whether an earlier controller has raised its alert, which then needs no further wait. */
  readonly isInherited: boolean;
  /** The last time at which it had members. */
  readonly attendedMs: number;
}

/** Consumers that crash and restart leave their group empty for a while. */
const ABSENCE_MS = 120_000;

export interface StandstillOptions {
  /** The time for which an offset may stand still while a record waits. */
  readonly limitMs: () => number;
  /** The partitions whose alert is raised already, perhaps by an earlier controller. */
  readonly raised: () => readonly GroupPartition[];
}

interface Round extends StandstillOptions {
  readonly nowMs: number;
  readonly nextRecord: NextRecord;
  readonly pacer: Pacer;
}

/** Finds groups with members whose offset does not move although they are behind. This needs no history of commits. */
export class Standstills {
  #known: ReadonlyMap<string, Standstill> = new Map();

  clear(): void {
    this.#known = new Map();
  }

  async find(
    offsets: ClusterOffsets,
    { limitMs, nextRecord, nowMs, pacer, raised }: Round,
  ): Promise<Standstill[]> {
    const known = this.#known;
    const inherited = new Set(raised().map(keyOf));
    const next = new Map<string, Standstill>();
    for (const view of offsets.groups.values()) {
      if (view.type === 'share') continue;
      for (const { lag = 0n, offset, partition, topic } of offsets.lagOf(view, { acceptsStale: true })) {
        if (pacer.step()) await pacer.rest();
        if (lag === 0n || next.size === MAX_WATCHED_GROUP_PARTITIONS) continue;
        const of = { group: view.id, topic, partition };
        const before = known.get(keyOf(of));
        // A lag may consist of transaction markers.
        const stands = before?.offset === offset && nextRecord(topic, partition, offset) < offset + lag;
        const isTakenOver = before === undefined && inherited.has(keyOf(of));
        const { isInherited, sinceMs } = stands ? before : { isInherited: isTakenOver, sinceMs: nowMs };
        const attendedMs =
          view.members > 0 || isTakenOver ? nowMs : (before?.attendedMs ?? Number.NEGATIVE_INFINITY);
        next.set(keyOf(of), {
          group: view.id,
          topic,
          partition,
          offset,
          lag,
          sinceMs,
          isInherited,
          attendedMs,
        });
      }
    }
    if (this.#known === known) this.#known = next;
    return [...next.values()].filter(
      ({ attendedMs, isInherited, sinceMs }) =>
        (isInherited || nowMs - sinceMs >= limitMs()) && nowMs - attendedMs < ABSENCE_MS,
    );
  }
}

/** The partitions that alerts about stopped groups name. */
export function stoppedPartitions(alerts: readonly Alert[]): GroupPartition[] {
  return alerts
    .filter(({ labels }) => labels['alertname'] === 'ConsumerGroupStopped')
    .map(({ labels }) => ({
      group: labels['consumergroup']!,
      topic: labels['topic']!,
      partition: Number(labels['partition']),
    }));
}
