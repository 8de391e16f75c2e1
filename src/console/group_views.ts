import type { ReportedAlert } from '../monitor/alerts/alerting.ts';
import type { ClusterOffsets, GroupView } from '../monitor/cluster_offsets.ts';
import { isUnread } from '../monitor/unread_group.ts';
import type { Group, GroupStatus } from './api/groups.ts';

/** The status of groups with a problem, by `group` and by `group topic partition`. */
export type GroupStatuses = ReadonlyMap<string, GroupStatus>;

const STATUSES: Readonly<Record<string, GroupStatus>> = {
  ConsumerGroupStopped: 'stop',
  GroupUnread: 'stop',
  GroupMissesRecords: 'miss',
  ConsumerGroupStalled: 'stall',
  ConsumerGroupRewound: 'rewind',
  ConsumerGroupLagging: 'warn',
};
const SEVERITY: readonly GroupStatus[] = ['ok', 'unknown', 'warn', 'rewind', 'stall', 'stop', 'miss'];

/** Derives the status of groups from alerts, including pending ones. */
export function groupStatuses(alerts: readonly ReportedAlert[]): GroupStatuses {
  const statuses = new Map<string, GroupStatus>();
  for (const { labels, state } of alerts) {
    const status = STATUSES[labels['alertname'] ?? ''];
    if (status === undefined || state === 'resolved') continue;
    const { consumergroup, partition, topic } = labels;
    for (const key of [`${consumergroup}`, `${consumergroup} ${topic} ${partition}`]) {
      const known = statuses.get(key) ?? 'ok';
      if (SEVERITY.indexOf(status) > SEVERITY.indexOf(known)) statuses.set(key, status);
    }
  }
  return statuses;
}

/** @param key a group, or `group topic partition` */
export function statusOf(
  statuses: GroupStatuses,
  key: string,
  reading: { readonly lag: bigint; readonly readers: number; readonly isLagUnknown: boolean },
): Pick<Group, 'isUnread' | 'status'> {
  const unread = isUnread(reading);
  return {
    status: statuses.get(key) ?? (unread || reading.isLagUnknown ? 'unknown' : 'ok'),
    isUnread: unread,
  };
}

/** @param topic whose lag is wanted too */
export function groupView(
  view: GroupView,
  offsets: ClusterOffsets,
  { statuses, topic }: { readonly statuses: GroupStatuses; readonly topic: string | undefined },
): Group {
  let lag = 0n;
  let topicLag = 0n;
  let isLagUnknown = view.isStale === true;
  for (const each of offsets.lagOf(view)) {
    isLagUnknown ||= each.lag === undefined;
    lag += each.lag ?? 0n;
    if (each.topic === topic) topicLag += each.lag ?? 0n;
  }
  const { id, members, state, type } = view;
  return {
    id,
    type,
    state,
    members,
    topics: [...view.offsets.keys()].sort(),
    lag: String(lag),
    ...(topic !== undefined && { topicLag: String(topicLag) }),
    ...(isLagUnknown && { isLagUnknown }),
    ...statusOf(statuses, id, { lag, readers: members, isLagUnknown }),
  };
}
