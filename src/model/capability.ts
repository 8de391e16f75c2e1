/**
 * The things that not every release can do, with their names in messages. The keys are stored in the metadata, and must
 * not change. `metadata/capabilities.ts` tells which nodes have them.
 */
export const CAPABILITY_TITLES = {
  transactions: 'transactions',
  'health.reports': 'health reports',
  'share.groups': 'share groups',
  'case.sensitive.disks': 'topics that differ only in letter case',
  backup: 'backups',
  'backup.repairs': 'partial restore points, and the backup of share groups',
  demotion: 'demotion of impaired brokers',
  imports: 'restores and mirrors',
  'imports.boundaries': 'imports that end without a control record',
  'mirror.progress': 'excluded topics, large trust stores and the stored progress of mirrors',
  'mirror.share.groups': 'the mirroring of share groups',
  objections: "objections to a leader's log",
  'schema.registry': 'a schema registry',
  'tier.snapshots': "trimming of the tier's catalog",
  'tiered.storage': 'tiered storage',
  trash: 'a trash',
  'trash.supplements': 'supplements to entries of the trash',
} as const;

export type Capability = keyof typeof CAPABILITY_TITLES;

export const titleOf = (capability: Capability): string => CAPABILITY_TITLES[capability];
