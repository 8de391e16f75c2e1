import { GROUP_OFFSETS_TOPIC, isInternalTopic } from '../model/topic_name.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import { findIncapableNode } from './capabilities.ts';
import type { MetadataImage } from './image/metadata_image.ts';

/** A sentence that names a running broker which has no trash; undefined if all have one. */
export function findBrokerWithoutTrash({ cluster }: MetadataImage): string | undefined {
  return findIncapableNode(cluster, 'trash', 'unfenced brokers');
}

/** Whether all nodes read an entry and its supplement as one. */
export function allowsSupplements({ cluster }: MetadataImage): boolean {
  return findIncapableNode(cluster, 'trash.supplements', { voterIds: [] }) === undefined;
}

/** The time for which the trash keeps what is deleted now; 0 if it keeps nothing. */
export function trashRetentionMs(image: MetadataImage, settings: BrokerSettings): number {
  return findBrokerWithoutTrash(image) === undefined ? settings.trashRetentionMs : 0;
}

/** Whether a deleted topic goes to the trash. Of the coordinators' state, only committed offsets stay valid. */
export function keepsTopic(topic: string): boolean {
  return !isInternalTopic(topic) || topic === GROUP_OFFSETS_TOPIC;
}

/** Whether the deleted ranges of a topic go to the trash. Kafka Streams trims its repartition topics all the time. */
export function keepsRangesOf(topic: string): boolean {
  return !isInternalTopic(topic) && !topic.endsWith('-repartition');
}
