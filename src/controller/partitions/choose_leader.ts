/* Chooses the leader of a partition that has no replica which is known to be complete. See `replica/PROTOCOL.md`. */
import { bestLogFirst, type LogSummary } from '../../log/log_comparison.ts';
import type { NodeId } from '../../model/ids.ts';
import type { PartitionTarget } from './partition_change.ts';

/** Running brokers get this time to report their logs: two heartbeats at Kafka's interval, and a margin. */
export const WAIT_FOR_REPORTS_MS = 5_000;
/** Absent brokers get this time to return, counted from the last leader's report. */
export const WAIT_FOR_ABSENT_MS = 30_000;

export interface LogReport extends LogSummary {
  /** The log's end offset before it lost its last records; 0 if it has lost none. */
  readonly lostEnd: bigint;
  readonly lacksAtMostEnd: boolean;
}

export interface Candidate {
  readonly id: NodeId;
  /** False for Kafka's brokers, and for brokers that are not registered. */
  readonly canReport: boolean;
  readonly isActive: boolean;
  /** The report of the broker's registered process. */
  readonly report: LogReport | undefined;
  /** The `lostEnd` of the last report, which still counts while the broker restarts. */
  readonly lostEnd: bigint;
}

/** The active replicas that have reported, the best log first. Replicas with equal logs keep their order. */
export function rankCandidates(candidates: readonly Candidate[]): Candidate[] {
  const available = candidates.filter(({ isActive, report }) => isActive && report !== undefined);
  return bestLogFirst(available, ({ report }) => report!);
}

/** @returns the election, or what the partition waits for */
export function chooseLeader(
  candidates: readonly Candidate[],
  { lastLeader, waitedMs }: { readonly lastLeader: NodeId; readonly waitedMs: number },
): PartitionTarget | 'the last leader' | 'absent replicas' | 'lost records' {
  const ranked = rankCandidates(candidates);
  const [best] = ranked;
  const absent = candidates.filter(each => each.canReport && !ranked.includes(each));
  const last = absent.find(({ id }) => id === lastLeader);
  if (last !== undefined && mayBeBetter(last, best)) return 'the last leader';
  if (best === undefined || (absent.length > 0 && waitedMs < WAIT_FOR_ABSENT_MS)) return 'absent replicas';
  const lostEnd = candidates.reduce((end, each) => (each.lostEnd > end ? each.lostEnd : end), 0n);
  if (lostEnd <= best.report!.endOffset) return { leader: best.id, history: 'kept' };
  const isFinal = candidates.every(each => ranked.includes(each) && each.report!.lacksAtMostEnd);
  return isFinal ? { leader: best.id, lostEnd } : 'lost records';
}

function mayBeBetter(absent: Candidate, best: Candidate | undefined): boolean {
  if (absent.report === undefined || best === undefined) return true;
  return bestLogFirst([best, absent], ({ report }) => report!)[0] === absent;
}
