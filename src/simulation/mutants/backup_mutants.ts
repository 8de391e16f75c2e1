import type { Mutant } from './mutant.ts';

/** Bugs of the backup. */
export const BACKUP_MUTANTS: readonly Mutant[] = [
  {
    name: 'backup-holds-nothing',
    bug: 'transactions commit during a cut',
    file: 'transaction/commit_hold.ts',
    find: "transaction.state !== 'PrepareCommit' || this.running.has(transaction)",
    replace: 'true',
    profile: { scenarios: ['backup'] },
  },
  {
    name: 'backup-answers-held-commit',
    bug: 'a producer goes on after a commit that the cut lacks',
    file: 'transaction/transaction_coordinator.ts',
    find: 'await this.#hold.ended()',
    replace: 'void 0',
    profile: { scenarios: ['backup'] },
  },
  {
    name: 'backup-ignores-running-commits',
    bug: 'a cut does not wait for commits that have some of their markers',
    file: 'backup/write/local_cut.ts',
    find: 'await this.#completed(this.#hold.running)',
    replace: 'undefined',
    profile: { scenarios: ['backup'] },
  },
  {
    name: 'backup-cuts-records-first',
    bug: "records are cut before the groups' offsets",
    file: 'backup/write/take_cut.ts',
    find: "'cut offsets', 'cut records']",
    replace: "'cut records', 'cut offsets']",
    profile: { scenarios: ['backup'] },
  },
  {
    name: 'backup-compacts-past-cut',
    bug: 'compaction replaces records of a cut with later ones',
    file: 'backup/write/local_cut.ts',
    find: 'this.compactionLimits.set(log, log.lastStableOffset);',
    replace: '',
    profile: { scenarios: ['backup'] },
  },
  {
    name: 'backup-misses-tombstones',
    bug: 'a chain goes on although tombstones above its end have expired',
    file: 'backup/write/log_copier.ts',
    find: 'if (state.endOffset < log.expiry.endOffset) return false;',
    replace: '',
    profile: { scenarios: ['backup'] },
  },
  {
    name: 'backup-point-unfinished',
    bug: 'a manifest is a restore point although a copy has failed',
    file: 'backup/write/backup_coordinator.ts',
    find: 'isPoint: unfinished === undefined',
    replace: 'isPoint: true',
    profile: { scenarios: ['backup'] },
  },
  {
    name: 'backup-deletes-used-packs',
    bug: 'old packs are deleted although kept restore points use them',
    file: 'backup/write/collect_garbage.ts',
    find: 'packs.add(pack)',
    replace: 'if (sequenceIn(PACKS + pack) === sequence) packs.add(pack)',
    profile: { scenarios: ['backup'] },
  },
];
