import { OWN_RELEASE } from '../../src/metadata/capabilities.ts';
import type { BrokerOptions } from './harness.ts';

/** The version and names that 769b36e registers. */
export const RELEASE_0_2 = {
  version: '0.2.0',
  capabilities: [
    'transactions',
    'health.reports',
    'share.groups',
    'case.sensitive.disks',
    'backup',
    'demotion',
    'imports',
    'tiered.storage',
    'trash',
  ],
};

/** The version and names that 66154769 registers. */
export const RELEASE_0_3 = {
  version: '0.3.0',
  capabilities: [
    'transactions',
    'health.reports',
    'share.groups',
    'case.sensitive.disks',
    'backup',
    'backup.repairs',
    'demotion',
    'imports',
    'imports.boundaries',
    'mirror.progress',
    'mirror.share.groups',
    'objections',
    'schema.registry',
    'tier.snapshots',
    'tiered.storage',
    'trash',
    'trash.supplements',
  ],
};

/** The differences between the registrations of nodes, by the software that they run. */
export const RELEASES = {
  'the first release': { levels: { 'metadata.version': 33, 'share.version': 1 }, knowsTransactions: false },
  'the second release': { levels: { 'metadata.version': 33, 'share.version': 2 } },
  '0.2.0': { levels: { 'metadata.version': 33, 'share.version': 2 }, release: RELEASE_0_2 },
  '0.3.0': { levels: { 'metadata.version': 33, 'share.version': 2 }, release: RELEASE_0_3 },
  'this release': { release: OWN_RELEASE },
  'Kafka 4.3': { levels: { 'metadata.version': 30, 'share.version': 1 }, knowsTransactions: false },
  'Kafka 4.4': { levels: { 'metadata.version': 33, 'share.version': 2 }, knowsTransactions: false },
} satisfies Record<string, BrokerOptions>;
