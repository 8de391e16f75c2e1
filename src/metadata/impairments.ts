import type { NodeId, Uuid } from '../model/ids.ts';
import { MIN_REMAINING_REPLICAS } from '../model/stalls.ts';
import { MIGRATING_DIRECTORY, UNASSIGNED_DIRECTORY } from '../model/uuid.ts';
import { STORAGE_KEYS, StoredSetting } from '../settings/storage.ts';
import { hasCapability } from './capabilities.ts';
import type { MetadataImage } from './image/metadata_image.ts';

/*
 * An impaired broker is alive, but others serve its partitions better. It is demoted: it leads only what no healthier
 * replica can lead. For some reasons it also stays out of the in-sync replicas while enough others are in sync. Neither
 * rule can make a partition unavailable, or elect a replica that lacks records.
 *
 * Brokers declare full disks and doubtful clocks. The active controller finds slow disks and links, and unreachable brokers, by comparing brokers
 * (`controller/demotion/`). It stores both kinds in a hidden setting, which all nodes and the next controller read.
 */

interface ReasonFacts {
  /** Among impaired replicas, the one with the lowest severity leads. */
  readonly severity: number;
  /** Whether the broker itself decides. */
  readonly isDeclared: boolean;
  readonly leavesIsr: boolean;
}

/** The order in which impaired replicas lead. A damaged replica still accepts writes. No follower can catch up with a leader that can't commit. */
export const SEVERITY = { wrongClock: 1, slow: 2, damaged: 3, full: 4, cannotCommit: 5 } as const;

/** The keys are stored in the metadata, and must not change. */
export const REASONS = {
  clock: { severity: SEVERITY.wrongClock, isDeclared: true, leavesIsr: false },
  'link-slow': { severity: SEVERITY.slow, isDeclared: false, leavesIsr: true },
  'disk-slow': { severity: SEVERITY.slow, isDeclared: false, leavesIsr: true },
  'disk-full': { severity: SEVERITY.full, isDeclared: true, leavesIsr: true },
  'disk-stalled': { severity: SEVERITY.cannotCommit, isDeclared: false, leavesIsr: true },
  // The broker's own connections may work, so it can still follow.
  unreachable: { severity: SEVERITY.cannotCommit, isDeclared: false, leavesIsr: false },
} as const satisfies Record<string, ReasonFacts>;

export type Reason = keyof typeof REASONS;

export const isReason = (text: string): text is Reason => Object.hasOwn(REASONS, text);

export interface Impairment {
  readonly brokerId: NodeId;
  /** An impairment ends with the broker's process. */
  readonly incarnationId: Uuid;
  readonly reason: Reason;
  /** The id of the log directory; null for the whole broker. */
  readonly directory: Uuid | null;
  readonly leavesIsr: boolean;
  /** The number of recent demotions before this one. Each doubles the probation. */
  readonly relapses: number;
}

/** So many fit into one setting. */
export const MAX_IMPAIRMENTS = 400;

const ENTRY = /^(\d{1,10}):([\w-]{22}):([\w-]+):([\w-]{22})?:([01]):(\d{1,2})(:|$)/;

export const IMPAIRMENTS = new StoredSetting<readonly Impairment[]>(STORAGE_KEYS.impairments, {
  encode: impairments =>
    impairments
      .map(({ brokerId, incarnationId, reason, directory, leavesIsr, relapses }) =>
        [brokerId, incarnationId, reason, directory ?? '', Number(leavesIsr), relapses].join(':'),
      )
      .join(','),
  decode: text =>
    text.split(',').flatMap(entry => {
      const [, brokerId, incarnationId, reason = '', directory, leavesIsr, relapses] =
        ENTRY.exec(entry) ?? [];
      if (!isReason(reason)) return [];
      return {
        brokerId: Number(brokerId) as NodeId,
        incarnationId: incarnationId as Uuid,
        reason,
        directory: (directory ?? null) as Uuid | null,
        leavesIsr: leavesIsr === '1',
        relapses: Number(relapses),
      };
    }),
});

type Metadata = Pick<MetadataImage, 'cluster' | 'configs'>;

/** An older controller would never end a demotion, and an older leader would keep waiting for a demoted follower. */
export function supportsDemotion({ cluster: { brokers, votingControllers } }: Metadata): boolean {
  const nodes = [...votingControllers, ...[...brokers.values()].filter(broker => !broker.fenced)];
  return nodes.every(node => hasCapability(node, 'demotion'));
}

/** The impairments that are in effect. */
export function impairmentsIn(image: Metadata): readonly Impairment[] {
  const stored = IMPAIRMENTS.read(image.configs);
  if (stored.length === 0) return stored;
  if (!supportsDemotion(image)) return [];
  return stored.filter(
    each => image.cluster.brokers.get(each.brokerId)?.incarnationId === each.incarnationId,
  );
}

interface Placement {
  readonly replicas: readonly NodeId[];
  /** The log directory of each replica. */
  readonly directories?: readonly Uuid[];
}

/** A replica whose directory is not reported yet may be waiting for the impaired one. */
function affects({ brokerId, directory }: Impairment, partition: Placement, replica: NodeId): boolean {
  if (brokerId !== replica) return false;
  const actual = partition.directories?.[partition.replicas.indexOf(replica)] ?? UNASSIGNED_DIRECTORY;
  return directory === null || [directory, UNASSIGNED_DIRECTORY, MIGRATING_DIRECTORY].includes(actual);
}

/** The severity of the replica's worst impairment; 0 if it has none. */
export function severityOf(
  impairments: readonly Impairment[],
  partition: Placement,
  replica: NodeId,
): number {
  let worst = 0;
  for (const each of impairments) {
    if (affects(each, partition, replica)) worst = Math.max(worst, REASONS[each.reason].severity);
  }
  return worst;
}

/** Whether the replica has to leave the in-sync replicas, or stay out of them: enough healthier ones are in sync. */
export function isKeptOut(
  impairments: readonly Impairment[],
  partition: Placement & { readonly isr: readonly NodeId[] },
  replica: NodeId,
  minIsr: number,
): boolean {
  if (impairments.length === 0) return false;
  const leaving = impairments.filter(each => each.leavesIsr);
  const own = severityOf(leaving, partition, replica);
  const healthier = partition.isr.filter(id => severityOf(leaving, partition, id) < own);
  return healthier.length >= Math.max(MIN_REMAINING_REPLICAS, minIsr);
}
