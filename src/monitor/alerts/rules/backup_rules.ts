import { describeDifference, describeLoss, describeUse } from '../../../backup/read/status_problems.ts';
import { isBackedUp } from '../../../backup/write/layout.ts';
import type { BrokerParts } from '../../../broker/broker_parts.ts';
import type { BackupStatus } from '../../../messages/backup/backup_calls.ts';
import { counted, grouped, listed } from '../../../model/counted.ts';
import { isInternalTopic } from '../../../model/topic_name.ts';
import type { Finding } from '../alert.ts';
import type { UnfinishedRestore } from '../views/restore_progress.ts';
import type { Rule } from './rule.ts';

/** A gap is an event, and its alert lasts this long. */
const GAP_ALERT_MS = 3_600_000;
const HOUR_MS = 3_600_000;
const MAX_NAMED_TOPICS = 5;

export interface BackupView extends BackedUpTopics {
  readonly nodeId: number;
  /** Set at the backup's coordinator, and at all brokers while the coordinator is silent. */
  readonly backup?: (BackupStatus & { readonly overdueMs: number; readonly nowMs: number }) | undefined;
  /** Set at the active controller. */
  readonly restore?: UnfinishedRestore | undefined;
}

export function backupView({ backup, nodeId }: BrokerParts, nowMs: number): BackupView['backup'] {
  if (backup === undefined) return undefined;
  const { keeper, status } = backup;
  return status.coordinatorId === nodeId || keeper.isCoordinatorSilent
    ? { overdueMs: keeper.overdueMs, nowMs, ...status }
    : undefined;
}

/** Whether a topic can be restored, as far as this node's settings tell. */
export function isInBackup({ node }: BrokerParts, topic: string): boolean {
  const { backupTopics, backupUrl } = node.current;
  return backupUrl !== '' && !isInternalTopic(topic) && isBackedUp(topic, backupTopics);
}

export interface BackedUpTopics {
  readonly isBackedUp?: ((topic: string) => boolean) | undefined;
}

/** The sentence for records that no replica may have; empty without a backup of the topic. */
export function restoreAdvice({ isBackedUp: isSaved }: BackedUpTopics, topic: string): string {
  if (isSaved?.(topic) !== true) return '';
  return ` If the records are gone for good, try "odradek backup restore URL" with --topic ${topic} --as OTHER before you give them up. Add --at with a time before the loss, since later restore points may lack them too.`;
}

const finding = (nodeId: number, value: number, summary: string): Finding[] => [
  { labels: { broker: String(nodeId) }, value, summary, command: 'odradek backup status' },
];

export const BACKUP_RULES: readonly Rule<BackupView>[] = [
  {
    name: 'BackupBehind',
    setting: 'backup.behind',
    health: 'yellow',
    find: ({ backup, nodeId }, threshold) => {
      if (backup === undefined || backup.overdueMs <= threshold) return [];
      const { ageMs, overdueMs, problem, url } = backup;
      const state =
        ageMs < 0
          ? `No restore point is known at ${url}`
          : `The newest restore point at ${url} is ${grouped(Math.round(ageMs / 1000))} s old`;
      return finding(nodeId, overdueMs, `${state}. ${problem.replace(/\.$/, '') || 'The store is slow'}.`);
    },
  },
  {
    name: 'BackupGap',
    setting: 'backup.gap',
    find: ({ backup, nodeId }) => {
      if (backup !== undefined && backup.lostMs > 0 && backup.nowMs - backup.lostMs < GAP_ALERT_MS)
        return finding(nodeId, 1, `${describeLoss(backup)}.`);
      const gaps = backup?.gaps.filter(({ timeMs }) => backup.nowMs - timeMs < GAP_ALERT_MS) ?? [];
      const [first] = gaps;
      if (first === undefined) return [];
      const { endOffset, partition, startOffset, topic } = first;
      return finding(
        nodeId,
        gaps.length,
        `Offsets ${startOffset} to ${endOffset - 1n} of ${topic}-${partition}${gaps.length > 1 ? ', and others,' : ''} were deleted while the backup was behind. No restore point has them.`,
      );
    },
  },
  {
    name: 'BackupDiffers',
    setting: 'backup.differs',
    find: ({ backup, nodeId }) => {
      // A rehearsal that has ended since, and has not found it again, ends the alert.
      const open =
        backup?.differences.filter(
          ({ timeMs }) =>
            backup.nowMs - timeMs < GAP_ALERT_MS || (backup.unprovenMs > 0 && timeMs >= backup.provenMs),
        ) ?? [];
      const last = open.at(-1);
      if (last === undefined) return [];
      return finding(
        nodeId,
        open.length,
        `${describeDifference(last)}.${open.length > 1 ? ' Other partitions differ too.' : ''}`,
      );
    },
  },
  {
    name: 'BackupUnproven',
    setting: 'backup.unproven',
    find: ({ backup, nodeId }, threshold) => {
      if (backup === undefined || backup.unprovenMs <= threshold) return [];
      const { rehearsalProblem, unprovenMs, url } = backup;
      const why = rehearsalProblem.replace(/\.$/, '') || 'Raise backup.rehearsal.bytes.per.second';
      return finding(
        nodeId,
        unprovenMs,
        `No restore point of the last ${counted(Math.floor(unprovenMs / HOUR_MS), 'hour')} at ${url} has been verified by reading it back in full. ${why}.`,
      );
    },
  },
  {
    name: 'BackupLacksTopics',
    setting: 'backup.lacks.topics',
    health: 'yellow',
    find: ({ backup, nodeId }) =>
      backup === undefined || backup.topicsProblem === ''
        ? []
        : finding(nodeId, 1, `${backup.topicsProblem}.`),
  },
  {
    name: 'BackupNearlyFull',
    setting: 'backup.nearly.full',
    find: ({ backup, nodeId }, threshold) =>
      backup === undefined || backup.usedShare < threshold
        ? []
        : finding(nodeId, backup.usedShare, `${describeUse(backup)}.`),
  },
  {
    name: 'BackupCleanupFailing',
    setting: 'backup.cleanup.failing',
    find: ({ backup, nodeId }) =>
      backup === undefined || backup.cleanupProblem === ''
        ? []
        : finding(
            nodeId,
            1,
            `Expired restore points can't be deleted, so the backup grows. ${backup.cleanupProblem}`,
          ),
  },
  {
    name: 'RestoreStalled',
    setting: 'restore.stalled',
    health: 'yellow',
    find: ({ nodeId, restore }, threshold) => {
      if (restore === undefined || restore.idleMs <= threshold) return [];
      const { idleMs, topics } = restore;
      return [
        {
          labels: { broker: String(nodeId) },
          value: idleMs,
          summary: `Controller ${nodeId} has seen no progress of a restore for ${grouped(Math.round(idleMs / 1000))} s. Read-only topics: ${listed(topics, MAX_NAMED_TOPICS)}. If "odradek backup restore URL" was interrupted, run it again with the same options. To give up, delete the unfinished topics.`,
          command: `odradek topic describe ${topics[0]}`,
        },
      ];
    },
  },
];
