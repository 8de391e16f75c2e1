import type { Mutant } from './mutant.ts';

/** Bugs of restores from a backup, and of the imports that they use. */
export const IMPORT_MUTANTS: readonly Mutant[] = [
  {
    name: 'import-takes-writes',
    bug: 'clients write to a topic while it is restored',
    file: 'replica/partition.ts',
    find: 'importStatus === undefined || !this.isLeader',
    replace: 'true',
  },
  {
    name: 'import-keeps-epochs',
    bug: "imported batches keep the source's leader epochs",
    file: 'imports/import_batches.ts',
    find: 'batch.partitionLeaderEpoch = partition.leaderEpoch;',
    replace: '',
  },
  {
    name: 'import-ignores-start',
    bug: 'records that the source had deleted come back',
    file: 'imports/import_batches.ts',
    find: 'foreign.logStartOffset ?? 0n',
    replace: '0n',
  },
  {
    name: 'seal-commits-open',
    bug: 'transactions that were open at the restore point are committed',
    file: 'imports/abort_open.ts',
    find: 'isCommit: false',
    replace: 'isCommit: true',
  },
  {
    name: 'seal-keeps-producers',
    bug: "replicas remember the source's producers",
    file: 'log/producers/batch_effects.ts',
    find: 'if (isForeign(batch.partitionLeaderEpoch, boundary)) producers.forgetIfIdle(producerId);',
    replace: '',
  },
  {
    name: 'seal-keeps-epoch',
    bug: "a restored topic opens in a leader epoch below the source's",
    file: 'controller/imports/import_changes.ts',
    find: 'Math.min(sourceEpoch, MAX_SOURCE_EPOCH)',
    replace: '0',
  },
  {
    name: 'restore-changes-defaults',
    bug: "a restore gives the source's cluster-wide settings to a cluster in use",
    file: 'backup/restore/narrow_state.ts',
    find: 'clusterSettings: [],',
    replace: '',
  },
  {
    name: 'resume-skips-offsets',
    bug: "a resumed restore leaves out the groups' offsets",
    file: 'backup/restore/plan_restore.ts',
    find: 'new Map(topics.filter(isToCopy)',
    replace: "new Map(topics.filter(each => each.state === 'new')",
  },
].map((mutant): Mutant => ({ ...mutant, profile: { scenarios: ['restore'] } }));
