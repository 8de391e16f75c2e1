import type { BrokerSettings } from './broker_settings.ts';
import { type ImportStatus, importStatusIn, mirrorOf } from './import_status.ts';
import { resourceSettings } from './resource_settings.ts';
import { TOPIC_DEFAULTS } from './synonyms.ts';
import { TOPIC_SETTINGS, type Typed } from './tables.ts';
import type { Properties } from './values.ts';

/** The settings of a topic, with names in camel case and the units of the names. Unused settings are missing. */
export interface TopicSettings
  extends Typed<typeof TOPIC_SETTINGS, 'segment.bytes' | 'internal.segment.bytes' | 'cleanup.policy'> {
  readonly segmentBytes: number;
  /** If both are false, everything is kept. */
  readonly cleanupPolicy: { readonly compact: boolean; readonly delete: boolean };
  /** Set while the topic is restored or mirrored, and therefore read-only. */
  readonly importStatus?: ImportStatus;
  readonly isMirrored?: boolean;
  /** Set once an import is sealed. Later leader epochs are this cluster's own. */
  readonly lastImportedEpoch?: number;
}

const read = resourceSettings(TOPIC_SETTINGS, TOPIC_DEFAULTS);

/** By the object that {@link read} returns, which topics without own settings share. */
const TYPED = new WeakMap<object, TopicSettings>();

/**
 * The settings of a topic, with the broker's defaults for unset ones. Unknown names and values that are not allowed are
 * ignored: they are checked before they are stored (`checkChanges`).
 */
export function topicSettings(broker: BrokerSettings, own: Properties): TopicSettings {
  const values = read(broker, own);
  let settings = TYPED.get(values);
  if (settings === undefined) {
    const { internalSegmentBytes, cleanupPolicy, ...rest } = values;
    const policies = cleanupPolicy as readonly string[];
    const fields = Object.entries({
      ...rest,
      segmentBytes: internalSegmentBytes ?? rest['segmentBytes'],
      cleanupPolicy: { compact: policies.includes('compact'), delete: policies.includes('delete') },
    });
    // So the settings of all topics have the same hidden class. Each append reads them.
    settings = Object.freeze(Object.fromEntries(fields)) as unknown as TopicSettings;
    TYPED.set(values, settings);
  }
  const importStatus = importStatusIn(own);
  if (importStatus === undefined) return settings;
  return importStatus.state === 'sealed'
    ? { ...settings, lastImportedEpoch: importStatus.epoch }
    : { ...settings, importStatus, isMirrored: mirrorOf(importStatus) !== undefined };
}

/** The settings for one partition. One that 0.2.0 added after an import has lower epochs than its end, and none of its batches. */
export function partitionSettings(topic: TopicSettings, leaderEpoch: number): TopicSettings {
  if (topic.lastImportedEpoch === undefined || leaderEpoch > topic.lastImportedEpoch) return topic;
  const { lastImportedEpoch: _, ...others } = topic;
  return others;
}
