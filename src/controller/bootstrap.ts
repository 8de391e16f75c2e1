import {
  ELIGIBLE_LEADER_REPLICAS_FEATURE,
  FEATURES,
  KRAFT_VERSION_FEATURE,
  METADATA_VERSION_FEATURE,
} from '../metadata/features.ts';
import { decodeMetadataRecord, type MetadataRecord, metadataRecord } from '../metadata/metadata_record.ts';
import { hasMetadataTransactions, metadataVersionOf } from '../metadata/metadata_version.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { minIsrForAll } from './configs/feature_updates.ts';
import type { ControllerContext } from './controller_context.ts';
import { firstAdminRecords } from './security/first_admin.ts';
import { foundingDefaults } from './topics/topic_defaults.ts';

/**
 * Decodes `bootstrap.checkpoint`, the file that Kafka's storage tool writes when it formats a directory.
 * @param values the values of the file's data records
 * @returns a failure when a record can't be decoded, or when none sets the metadata.version
 */
export function readBootstrap(values: readonly Buffer[]): MetadataRecord[] | Failure {
  const records: MetadataRecord[] = [];
  for (const value of values) {
    const record = decodeMetadataRecord(value);
    if (failed(record)) return record;
    records.push(record);
  }
  if (levelIn(records, METADATA_VERSION_FEATURE) > 0) return records;
  return new Failure(
    Errors.INVALID_CONFIG,
    'bootstrap.checkpoint sets no metadata.version: format the directory again, or delete the file',
  );
}

interface ActivationInput extends Pick<ControllerContext, 'image' | 'settings' | 'node' | 'random'> {
  /** Whether the log ends inside a transaction that the previous controller did not finish. */
  readonly hasOpenTransaction: boolean;
  /** The result of {@link readBootstrap}; undefined for a directory that was never formatted. */
  readonly formatted: readonly MetadataRecord[] | undefined;
}

/**
 * The first records of a new active controller. They abort a transaction that its predecessor left open, and create the
 * first administrator. In an empty log they also set the features of the cluster, in the order and in the transaction
 * that Kafka uses.
 */
export function activationRecords(input: ActivationInput): MetadataRecord[] {
  const abort = input.hasOpenTransaction
    ? [metadataRecord('AbortTransactionRecord', 0, { reason: 'the controller that began it is gone' })]
    : [];
  const current = input.image.metadataVersion;
  if (current !== undefined) {
    return [...abort, ...firstAdminRecords({ ...input, metadataVersion: current, founding: undefined })];
  }
  const records = [...(input.formatted ?? initialFeatures())];
  if (levelIn(records, ELIGIBLE_LEADER_REPLICAS_FEATURE) > 0) records.push(...minIsrForAll(input));
  // A cluster that was formatted with Kafka's tool keeps Kafka's defaults.
  if (input.formatted === undefined) records.push(foundingDefaults(input));
  const metadataVersion = metadataVersionOf(levelIn(records, METADATA_VERSION_FEATURE));
  records.push(...firstAdminRecords({ ...input, metadataVersion, founding: records }));
  if (metadataVersion === undefined || !hasMetadataTransactions(metadataVersion))
    return [...abort, ...records];
  return [
    ...abort,
    metadataRecord('BeginTransactionRecord', 0, { name: 'Bootstrap records' }),
    ...records,
    metadataRecord('EndTransactionRecord', 0, {}),
  ];
}

/** The feature levels of a new cluster. */
export function initialFeatures(): MetadataRecord[] {
  const [metadataVersion, ...others] = FEATURES;
  const sorted = others
    .filter(feature => feature.initial > 0 && feature.name !== KRAFT_VERSION_FEATURE)
    .sort((left, right) => (left.name < right.name ? -1 : 1));
  return [metadataVersion!, ...sorted].map(({ name, initial }) =>
    metadataRecord('FeatureLevelRecord', 0, { name, featureLevel: initial }),
  );
}

/** The last level that the records set for a feature; 0 for none. */
function levelIn(records: readonly MetadataRecord[], name: string): number {
  const levels = records.flatMap(({ type, value }) =>
    type === 'FeatureLevelRecord' && value.name === name ? [value.featureLevel] : [],
  );
  return levels.at(-1) ?? 0;
}
