import { OWN_RELEASE } from '../../src/metadata/capabilities.ts';
import type { BrokerOptions } from './harness.ts';

/** The differences between the registrations of nodes, by the software that they run. */
export const RELEASES = {
  'the first release': { levels: { 'metadata.version': 33, 'share.version': 1 }, knowsTransactions: false },
  'the second release': { levels: { 'metadata.version': 33, 'share.version': 2 } },
  'this release': { release: OWN_RELEASE },
  'Kafka 4.3': { levels: { 'metadata.version': 30, 'share.version': 1 }, knowsTransactions: false },
  'Kafka 4.4': { levels: { 'metadata.version': 33, 'share.version': 2 }, knowsTransactions: false },
} satisfies Record<string, BrokerOptions>;
