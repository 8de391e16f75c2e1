import type { BackupStatus } from '../../messages/backup/backup_calls.ts';
import type { Difference, ManifestHeader } from '../../messages/backup/backup_manifest.ts';
import { counted, listed } from '../../model/counted.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import { isPartial } from './find_points.ts';

/** The share of the limit of extents from which the status names it. */
const NEARLY_FULL = 0.5;
const MAX_NAMED = 10;

export const UNKNOWN_STATUS: BackupStatus = {
  url: '',
  coordinatorId: -1,
  ageMs: -1,
  problem: '',
  cleanupProblem: '',
  points: [],
  oldestPointMs: -1,
  gaps: [],
  lostMs: 0,
  differences: [],
  partialMs: 0,
  provenMs: 0,
  unprovenMs: 0,
  rehearsalProblem: '',
  usedShare: 0,
  topicsProblem: '',
};

/** A backup that begins while the clock is in doubt counts its earliest times from 0, until the first trusted one. */
export const isDated = (earliestMs: number): boolean => earliestMs > Date.UTC(1980, 0);

/** The part of the status that the newest manifest has. */
export function statusInHeader(head: ManifestHeader) {
  const { differences, earliestMs, gaps, lostMs, timeMs } = head;
  const { provenMs = 0, sinceMs = 0 } = head.rehearsal[0] ?? {};
  const unprovenMs = isDated(sinceMs) ? Math.max(0, earliestMs - sinceMs) : 0;
  return { gaps, lostMs, differences, partialMs: isPartial(head) ? timeMs : 0, provenMs, unprovenMs };
}

export function describeLoss({ lostMs, url }: BackupStatus): string {
  return `Restore points before ${new Date(lostMs).toISOString()} are lost or damaged, because objects disappeared from ${url}, or have changed. Check the mount or the lifecycle rules of the store`;
}

export function describeDifference(difference: Difference): string {
  const { endOffset, isRewritten, partition, pointSequence, startOffset, topic } = difference;
  const range = `offsets ${startOffset} to ${endOffset - 1n}`;
  const what = isRewritten
    ? `${topic}-${partition} no longer has all records that the backup had at ${range}, which can happen after an unclean election or after a disk is restored from a snapshot`
    : `${topic}-${partition} has lost records that the backup has at ${range}`;
  if (pointSequence === 0 || isInternalTopic(topic)) return what;
  return `${what}. To recover the records, restore with --point ${pointSequence} --topic ${topic} --as OTHER`;
}

export function describeUse({ usedShare }: BackupStatus): string {
  return `The index of the backup is ${Math.floor(100 * usedShare)} % full, and the backup stops at 100 %. Exclude large topics with backup.topics, or lower their retention`;
}

export function describePartial({ behind, behindCount, pointSequence }: ManifestHeader): string {
  const more =
    behindCount > behind.length ? ` and ${counted(behindCount - behind.length, 'more partition')}` : '';
  return [
    `This restore point is partial${behindCount > 0 ? `: it may lack the last records of ${listed(behind, MAX_NAMED)}${more}` : ''}.`,
    pointSequence === 0
      ? 'No complete one came before it, so all transactions count as aborted, and groups get no offsets.'
      : `Groups get their offsets of restore point ${pointSequence}, and later transactions count as aborted.`,
  ].join(' ');
}

export function problemsOf(status: BackupStatus): string[] {
  const { cleanupProblem, differences, lostMs, problem, rehearsalProblem, topicsProblem, usedShare } = status;
  return [
    problem,
    topicsProblem,
    cleanupProblem,
    lostMs > 0 ? describeLoss(status) : '',
    ...differences.map(describeDifference),
    usedShare >= NEARLY_FULL && usedShare < 1 ? describeUse(status) : '',
    rehearsalProblem && `The rehearsal of a restore waits. ${rehearsalProblem}`,
  ].filter(text => text !== '');
}
