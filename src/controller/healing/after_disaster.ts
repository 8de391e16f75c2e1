import {
  DISASTER_RECOVERY_STATE,
  FORMER_MIN_ISR,
  WANTED_REPLICAS,
} from '../../metadata/disaster_recovery_state.ts';
import { EffectiveSettings } from '../../metadata/effective_settings.ts';
import type { TopicImage } from '../../metadata/image/topics_image.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { storedRecord, topicConfigRecord } from '../../metadata/stored_record.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { topicSettings } from '../../settings/topic_settings.ts';
import type { ControllerContext } from '../controller_context.ts';
import type { MetadataView } from '../metadata_view.ts';
import { MIN_ISR_CONFIG } from '../topics/topic_policies.ts';

/** A round ends after this number of records. The next one continues. */
const MAX_RECORDS = 3_000;

/**
 * Ends the temporary measures of a disaster recovery (`disaster_recovery_state.ts`), each as soon as enough machines
 * have joined.
 */
export function finishDisasterRecovery(context: ControllerContext): MetadataRecord[] {
  const { image, voterIds } = context;
  const state = DISASTER_RECOVERY_STATE.read(image.configs);
  if (state.formerIds.length === 0) return [];
  const records: MetadataRecord[] = [];
  const voterCount = voterIds.length >= state.voterCount ? 0 : state.voterCount;
  const lostBrokers = state.lostBrokers.filter(id => !image.cluster.brokers.has(id));
  if (voterCount !== state.voterCount || lostBrokers.length !== state.lostBrokers.length) {
    records.push(storedRecord(DISASTER_RECOVERY_STATE, { ...state, voterCount, lostBrokers }));
  }
  const settings = EffectiveSettings.in(context);
  for (const topic of image.topics.all()) {
    if (records.length >= MAX_RECORDS) break;
    records.push(...finishTopic(context, settings, topic));
  }
  return records;
}

function finishTopic(
  { image }: ControllerContext,
  settings: EffectiveSettings,
  { name, partitions }: TopicImage,
): MetadataRecord[] {
  const own = image.configs.of({ type: ConfigResourceType.TOPIC, name });
  if (!own.has(FORMER_MIN_ISR) && !own.has(WANTED_REPLICAS)) return [];
  const { minInsyncReplicas, recoveryMinInsyncReplicas, recoveryReplicas } = settings.of(own);
  const records: MetadataRecord[] = [];
  if (own.has(FORMER_MIN_ISR)) {
    const needed = recoveryMinInsyncReplicas || settings.of(new Map()).minInsyncReplicas;
    const hasEnough = partitions.every(
      ({ isr, replicas }) => isr.length >= Math.min(needed, Math.max(replicas.length, recoveryReplicas)),
    );
    // A value that an administrator has set since the disaster recovery stays.
    const isLowered = own.has(MIN_ISR_CONFIG) && minInsyncReplicas === 1;
    if (isLowered && hasEnough) {
      records.push(topicConfigRecord(name, MIN_ISR_CONFIG, recoveryMinInsyncReplicas || null));
    }
    if (!isLowered || hasEnough) records.push(topicConfigRecord(name, FORMER_MIN_ISR, null));
  }
  if (own.has(WANTED_REPLICAS) && partitions.every(({ isr }) => isr.length >= recoveryReplicas)) {
    records.push(topicConfigRecord(name, WANTED_REPLICAS, null));
  }
  return records;
}

/** The topics that a disaster recovery has rebuilt, with the number of replicas to which they grow. */
export function* rebuiltTopics({ image, settings }: MetadataView): Iterable<readonly [string, number]> {
  if (DISASTER_RECOVERY_STATE.read(image.configs).formerIds.length === 0) return;
  for (const name of image.configs.namesOf(ConfigResourceType.TOPIC)) {
    const own = image.configs.of({ type: ConfigResourceType.TOPIC, name });
    if (own.has(WANTED_REPLICAS)) yield [name, topicSettings(settings, own).recoveryReplicas];
  }
}
