import { hasCapability } from '../../metadata/capabilities.ts';
import type { BrokerRegistration } from '../../metadata/image/broker_registration.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { TRANSACTION_STATE_TOPIC } from '../../model/topic_name.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';

/*
 * Brokers of the first release accept transactional batches, but never write the markers that end transactions. Once a
 * cluster has transactions, such a broker must not lead, so it stays fenced.
 */

/**
 * Whether the cluster may have transactions. The first release let clients create a topic with the name of the
 * transaction topic. Such a topic is not compacted, and no coordinator uses it.
 */
export function hasTransactions({ configs, topics }: MetadataImage): boolean {
  if (topics.byName(TRANSACTION_STATE_TOPIC) === undefined) return false;
  const topic = { type: ConfigResourceType.TOPIC, name: TRANSACTION_STATE_TOPIC };
  return configs.of(topic).get('cleanup.policy')?.includes('compact') === true;
}

/** Whether the broker is fenced because of its release, and not because it is down. */
export function isTooOld(image: MetadataImage, broker: BrokerRegistration): boolean {
  return broker.fenced && !hasCapability(broker, 'transactions') && hasTransactions(image);
}

/** The problem of a broker for which {@link isTooOld} holds, and how to fix it. */
export const TOO_OLD =
  `an older release without transactions, but the cluster has ${TRANSACTION_STATE_TOPIC}: ` +
  'it stays fenced until you upgrade it to the release of the other brokers, or to a later one';
