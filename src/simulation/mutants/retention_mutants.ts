import type { Mutant } from './mutant.ts';

export const RETENTION_MUTANTS: readonly Mutant[] = [
  {
    name: 'trim-deletes-all',
    bug: 'DeleteRecords deletes all records, whatever its offset is',
    file: 'handlers/records/21_delete_records.ts',
    find: 'offset === HIGH_WATERMARK ? log.highWatermark : asOffset(offset)',
    replace: 'log.highWatermark',
    profile: 'trims',
  },
  {
    name: 'trim-answered-early',
    bug: 'DeleteRecords succeeds before the followers have deleted the records',
    file: 'replica/partition_leadership.ts',
    find: 'lowest = minOffset(lowest, follower.logStartOffset);',
    replace: 'lowest = minOffset(lowest, logStartOffset);',
    profile: 'trims',
  },
  {
    name: 'time-one-more',
    bug: 'retention by time judges a segment by the one before it',
    file: 'log/retention.ts',
    find: 'function beforeTime({ nowMs, modifiedMs }: RetentionState, { retentionMs }: LogConfig): Test {\n  return async segment => {',
    replace:
      'function beforeTime({ nowMs, modifiedMs, segments }: RetentionState, { retentionMs }: LogConfig): Test {\n  return async own => {\n    const segment = segments[segments.indexOf(own) - 1] ?? own;',
    profile: 'tables',
  },
  {
    name: 'time-too-early',
    bug: 'retention by time deletes records a second early',
    file: 'log/retention.ts',
    find: 'BigInt(nowMs) - latest >',
    replace: 'BigInt(nowMs) + 1_000n - latest >',
    profile: 'tables',
  },
  {
    name: 'size-one-more',
    bug: 'retention by size also deletes the segment in which the limit lies',
    file: 'log/retention.ts',
    find: 'above < segment.sizeBytes',
    replace: 'above <= 0',
    profile: 'tables',
  },
  {
    name: 'size-too-early',
    bug: 'retention by size begins at three quarters of the limit',
    file: 'log/retention.ts',
    find: 'sum + segment.sizeBytes, 0) - retentionBytes',
    replace: 'sum + segment.sizeBytes, 0) - 0.75 * retentionBytes',
    profile: 'tables',
  },
  {
    name: 'tier-size-one-more',
    bug: 'retention of a tiered log also deletes the segment in which the limit lies',
    file: 'tier/tier_retention.ts',
    find: 'leftBytes >= limits.retentionBytes',
    replace: 'leftBytes + segment.sizeBytes > limits.retentionBytes',
    profile: 'tier',
  },
];
