import { DAMAGE, SICK_DISKS_AND_LINKS, TORN } from './hunting_grounds.ts';
import type { Mutant } from './mutant.ts';

/** Bugs in the handling of damaged logs. */
export const DAMAGE_MUTANTS: readonly Mutant[] = [
  {
    name: 'damage-cut',
    bug: 'a recovery cuts a partition at damage, as at a torn write',
    file: 'log/recovery/recovery.ts',
    find: 'if (mayBeDamaged && ',
    replace: 'if (mayBeDamaged && isTrusted && ',
    profile: DAMAGE,
  },
  {
    name: 'damage-unrepaired',
    bug: 'a hole counts as repaired, but its bytes are not written',
    file: 'log/damage/log_repair.ts',
    find: 'file.write(hole.position, [Buffer.concat(batches.map(({ buffer }) => buffer))]);',
    replace: '',
    profile: DAMAGE,
  },
  {
    name: 'offsets-trusted',
    bug: 'a recovery trusts the offsets and leader epochs of batches with a right checksum',
    file: 'log/recovery/recovery.ts',
    find: 'isSuspect ||= ',
    replace: 'isSuspect &&= ',
    profile: { faults: [{ 'header flips': 8, kill: 1 }], faultEveryMs: [1_500] },
  },
  {
    name: 'listed-while-replaced',
    bug: 'the inventory still names segments while compaction replaces them',
    file: 'log/inventory/log_listing.ts',
    find: 'this.#withdrawn = segments;',
    replace: 'void segments;',
    profile: { scenarios: ['tables'] },
  },
  {
    name: 'listed-before-sync',
    bug: 'the inventory names records that are not on the disk yet',
    file: 'log/inventory/log_listing.ts',
    find: 'BigInt(isWhole ? sizeBytes : syncedBytes)',
    replace: 'BigInt(sizeBytes)',
    profile: TORN,
  },
  {
    name: 'metadata-cut',
    bug: 'the part of the metadata log before the damage counts as a repair',
    file: 'raft/repair/metadata_copy.ts',
    find: 'return end.offset > 0n && compareOffsetAndEpoch(end, remains.end) >= 0;',
    replace: 'return end.offset > 0n;',
    profile: DAMAGE,
  },
  {
    name: 'snapshot-unchecked',
    bug: 'a start does not repair a damaged snapshot',
    file: 'raft/repair/inspect_metadata.ts',
    find: 'if (failure === undefined) return snapshot;',
    replace: 'if (failure !== null) return snapshot;',
    profile: DAMAGE,
  },
  {
    name: 'ahead-uncommitted',
    bug: 'a node with a slow disk acts on metadata that is not committed',
    file: 'raft/replication/read_ahead.ts',
    find: 'feed.deliverAhead(batches, asOffset(partition.highWatermark))',
    replace: 'feed.deliverAhead(batches, asOffset(partition.highWatermark + 1_000n))',
    profile: SICK_DISKS_AND_LINKS,
  },
];
