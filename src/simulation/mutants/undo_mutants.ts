import type { Profile } from '../run/plan.ts';
import type { Mutant } from './mutant.ts';

/** Brokers miss a deletion or an undelete, and no fault of a disk excuses a lost copy. */
const SHORT_ABSENCES: Profile = { faults: [{ kill: 1 }], faultEveryMs: [1_500], stretch: [0.3] };

/** Bugs of the trash. */
export const UNDO_MUTANTS: readonly Mutant[] = [
  {
    name: 'restore-worst-copy',
    bug: 'the shortest log in the trash leads the restored partition',
    file: 'controller/trash/choose_copies.ts',
    find: '.sort(compareRanks)',
    replace: '.sort(compareRanks).reverse()',
  },
  {
    name: 'restore-trusts-any-copy',
    bug: 'the copy of a replica that was out of sync counts as complete',
    file: 'controller/trash/choose_copies.ts',
    find: 'copy.isWhole && inSync.includes(copy.brokerId)',
    replace: 'true',
    profile: SHORT_ABSENCES,
  },
  {
    name: 'restore-all-in-sync',
    bug: 'a broker without a copy is in sync in the restored partition',
    file: 'controller/trash/topic_undelete.ts',
    find: 'best.length === 0 ?',
    replace: 'true ?',
  },
  {
    name: 'restore-ignores-absent',
    bug: 'an incomplete restore does not wait for a broker with a better copy',
    file: 'controller/trash/topic_undelete.ts',
    find: 'if (waiting !== undefined) {',
    replace: 'if (false) {',
    profile: SHORT_ABSENCES,
  },
  {
    name: 'restore-leaves-transactions',
    bug: 'transactions that were open at the deletion stay open for ever',
    file: 'log/trash/log_undelete.ts',
    find: "() => 'ABORT'",
    replace: '() => undefined',
  },
  {
    name: 'restore-commits-transactions',
    bug: 'transactions that were open at the deletion are committed',
    file: 'log/trash/log_undelete.ts',
    find: "() => 'ABORT'",
    replace: "() => 'COMMIT'",
  },
  {
    name: 'restore-loses-offsets',
    bug: "a group's offsets don't move with their topic",
    file: 'group/offsets/trashed_offsets.ts',
    find: '!this.#isOfPresentTopic(place)',
    replace: 'isParked(place.topic)',
  },
  {
    name: 'cut-commits-aborted',
    bug: 'a transaction that was aborted after the end of a cut is restored as committed',
    file: 'log/trash/range_assembly.ts',
    find: 'batch.producerId, marker.type',
    replace: "batch.producerId, 'COMMIT'",
  },
  {
    name: 'cut-segments-erased',
    bug: 'brokers erase cut segments that an entry still needs',
    file: 'trash/trash_keeper.ts',
    find: "this.#areSegmentsNeeded(folder) ? undefined : 'erase'",
    replace: "'erase'",
  },
].map((mutant): Mutant => ({ ...mutant, profile: { scenarios: ['undo'], ...mutant.profile } }));
