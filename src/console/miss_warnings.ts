import type { Context } from 'hono';
import { describePlannedMiss } from '../admin/group_misses.ts';
import { type Failure, failed } from '../model/failure.ts';
import { describeMiss, type GroupMiss } from '../monitor/missed_records.ts';
import type { MissWarning } from './api/groups.ts';
import { hasRight } from './visitor.ts';

export function missWarning(miss: GroupMiss, describe = describeMiss): MissWarning {
  const { group, partitions, reason, records, topic } = miss;
  return { group, topic, partitions, reason, records: String(records), ...describe(miss) };
}

/** The warnings of a preview, about the groups and topics that the visitor may know. Null if they are unknown. */
export function plannedWarnings(
  context: Context,
  misses: readonly GroupMiss[] | Failure,
): MissWarning[] | null {
  if (failed(misses)) return null;
  const seesAll = hasRight(context, 'DESCRIBE Cluster');
  return misses
    .filter(({ group }) => seesAll || hasRight(context, 'DESCRIBE Group', group))
    .filter(({ topic }) => hasRight(context, 'DESCRIBE Topic', topic))
    .map(miss => missWarning(miss, describePlannedMiss));
}
