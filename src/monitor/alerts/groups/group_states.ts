import { MAX_ALERTS_OF_RULE } from '../../../model/limits.ts';
import type { Pacer } from '../../../model/pacer.ts';
import type { ClusterOffsets, GroupView, SlowMember } from '../../cluster_offsets.ts';
import { FirstOfMany } from '../../first_of_many.ts';
import { isUnread } from '../../unread_group.ts';
import type { NextRecord } from './record_search.ts';

/** A group that has records to read, and nobody who reads them. */
interface UnreadGroup {
  readonly group: string;
  readonly lag: bigint;
}

/** A group whose members do not all have what they should have. */
export interface RebalancingGroup {
  readonly group: string;
  readonly state: string;
  /** The member that holds most of what others wait for, if the group knows. */
  readonly slowMember: SlowMember | undefined;
}

export interface GroupStates {
  readonly unread: Pick<FirstOfMany<UnreadGroup>, 'first' | 'more'>;
  readonly rebalancing: Pick<FirstOfMany<RebalancingGroup>, 'first' | 'more'>;
}

/** Older brokers do not tell the state. */
const SETTLED: ReadonlySet<string> = new Set(['Stable', 'Empty', 'Dead', '']);

interface GroupStatesOptions {
  /** Whether somebody reads for the group without being a member, or another alert reports the group. */
  readonly isRead: (group: string) => boolean;
  readonly nextRecord: NextRecord;
  readonly pacer: Pacer;
}

export async function findGroupStates(
  offsets: ClusterOffsets,
  { isRead, nextRecord, pacer }: GroupStatesOptions,
): Promise<GroupStates> {
  const unread = new FirstOfMany<UnreadGroup>(MAX_ALERTS_OF_RULE);
  const rebalancing = new FirstOfMany<RebalancingGroup>(MAX_ALERTS_OF_RULE);
  for (const view of offsets.groups.values()) {
    if (pacer.step()) await pacer.rest();
    const { id: group, members, state } = view;
    if (!SETTLED.has(state)) rebalancing.add({ group, state, slowMember: slowest(view) });
    if (members > 0 || isRead(group)) continue;
    let lag = 0n;
    for (const { lag: behind = 0n, offset, partition, topic } of offsets.lagOf(view, {
      acceptsStale: true,
    })) {
      const end = offsets.lastKnown(topic, partition)?.end;
      if (behind > 0n && (end === undefined || nextRecord(topic, partition, offset) < end)) lag += behind;
      if (pacer.step()) await pacer.rest();
    }
    if (isUnread({ lag, readers: members })) unread.add({ group, lag });
  }
  return { unread, rebalancing };
}

function slowest({ slowMembers }: GroupView): SlowMember | undefined {
  let slowest: SlowMember | undefined;
  for (const member of slowMembers)
    if (slowest === undefined || member.holds > slowest.holds) slowest = member;
  return slowest;
}
