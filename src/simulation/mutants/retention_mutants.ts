import { TRIMS } from './hunting_grounds.ts';
import type { Mutant } from './mutant.ts';

const PLAN = 'log/retention/retention_plan.ts';

export const RETENTION_MUTANTS: readonly Mutant[] = [
  {
    name: 'trim-deletes-all',
    bug: 'DeleteRecords deletes all records, whatever its offset is',
    file: 'handlers/records/21_delete_records.ts',
    find: 'offset === HIGH_WATERMARK ? log.highWatermark : asOffset(offset)',
    replace: 'log.highWatermark',
    profile: TRIMS,
  },
  {
    name: 'trim-answered-early',
    bug: 'DeleteRecords succeeds before the followers have deleted the records',
    file: 'replica/partition_leadership.ts',
    find: 'lowest = minOffset(lowest, follower.logStartOffset);',
    replace: 'lowest = minOffset(lowest, logStartOffset);',
    profile: TRIMS,
  },
  {
    name: 'time-one-more',
    bug: 'retention by time judges a segment by the one before it',
    file: PLAN,
    find: '!isExpired(segment, limits, nowMs)',
    replace: '!isExpired(segments[segments.indexOf(segment) - 1] ?? segment, limits, nowMs)',
    profile: { scenarios: ['tables'] },
  },
  {
    name: 'time-too-early',
    bug: 'retention by time deletes records a second early',
    file: PLAN,
    find: 'nowMs - latestMs > retentionMs',
    replace: 'nowMs + 1_000 - latestMs > retentionMs',
    profile: { scenarios: ['tables'] },
  },
  {
    name: 'size-one-more',
    bug: 'retention by size also deletes the segment in which the limit lies',
    file: PLAN,
    find: 'leftBytes >= limits.retentionBytes',
    replace: 'leftBytes + segment.sizeBytes > limits.retentionBytes',
    profile: { scenarios: ['tables'] },
  },
  {
    name: 'size-too-early',
    bug: 'retention by size begins at three quarters of the limit',
    file: PLAN,
    find: 'leftBytes >= limits.retentionBytes',
    replace: 'leftBytes >= 0.75 * limits.retentionBytes',
    profile: { scenarios: ['tables'] },
  },
  {
    name: 'tier-size-one-more',
    bug: 'retention of a tiered log also deletes the segment in which the limit lies',
    file: PLAN,
    find: 'leftBytes >= limits.retentionBytes',
    replace: 'leftBytes + segment.sizeBytes > limits.retentionBytes',
    profile: { scenarios: ['transactions', 'tier'] },
  },
];
