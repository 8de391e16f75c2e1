import { failed } from '../model/failure.ts';
import type { StoreLocation } from '../model/object_store.ts';
import { isValidKey, parseStoreUrl } from '../model/store_location.ts';
import type { BrokerSettings } from './broker_settings.ts';
import type { TopicSettings } from './topic_settings.ts';

export const TIER_IS_OFF = 'remote.log.storage.system.enable is not true';

/**
 * The store of tiered storage, from `remote.log.storage.url` or from the settings of Aiven's plugin.
 * @returns the reason if this broker has none
 */
export function tierLocation(settings: BrokerSettings): StoreLocation | string {
  if (!settings.remoteLogStorageSystemEnable) return TIER_IS_OFF;
  if (settings.rsmConfigEncryptionEnabled)
    return 'rsm.config.encryption.enabled is not supported: let the object store encrypt';
  if (!isValidKey(`${settings.rsmConfigKeyPrefix}topic`))
    return 'rsm.config.key.prefix has a backslash, or a name that is empty, "." or ".."';
  const { remoteLogStorageUrl, rsmConfigStorageRoot: path, rsmConfigStorageS3BucketName: bucket } = settings;
  const url = remoteLogStorageUrl ?? (bucket === undefined ? undefined : `s3://${bucket}`);
  if (url === undefined)
    return path === undefined ? 'remote.log.storage.url is not set' : { kind: 'folder', path };
  const location = parseStoreUrl(url);
  if (failed(location)) return `remote.log.storage.url is wrong. ${location.message}`;
  if (location.kind === 'folder') return location;
  const { rsmConfigStorageAwsAccessKeyId: accessKeyId, rsmConfigStorageAwsSecretAccessKey: secretAccessKey } =
    settings;
  if ((accessKeyId === undefined) !== (secretAccessKey === undefined))
    return 'rsm.config.storage.aws.access.key.id and rsm.config.storage.aws.secret.access.key must be set together';
  const pathStyle = settings.rsmConfigStorageS3PathStyleAccessEnabled?.toLowerCase();
  return {
    ...location,
    endpoint: location.endpoint ?? settings.rsmConfigStorageS3EndpointUrl,
    region: location.region ?? settings.rsmConfigStorageS3Region,
    isPathStyle: location.isPathStyle ?? (pathStyle === undefined ? undefined : pathStyle === 'true'),
    credentials:
      accessKeyId === undefined || secretAccessKey === undefined
        ? undefined
        : { accessKeyId, secretAccessKey },
  };
}

/** Kafka's conditions for the settings of a tiered topic. */
export function tieredTopicProblem(topic: TopicSettings, broker: BrokerSettings): string | undefined {
  const location = tierLocation(broker);
  // A node that is only a controller needs no store.
  if (typeof location === 'string' && (location === TIER_IS_OFF || broker.roles.includes('broker')))
    return `remote.storage.enable=true needs tiered storage on all nodes, but on node ${broker.nodeId} ${location}`;
  if (topic.cleanupPolicy.compact) return 'remote.storage.enable=true is not allowed for compacted topics';
  const limits = [
    ['ms', topic.retentionMs, topic.localRetentionMs, topic.remoteCopyLagMs],
    ['bytes', topic.retentionBytes, topic.localRetentionBytes, topic.remoteCopyLagBytes],
  ] as const;
  for (const [unit, total, ownLocal, lag] of limits) {
    const local = ownLocal === -2 ? total : ownLocal;
    if (total >= 0 && (local < 0 || local > total))
      return `local.retention.${unit}=${local} must not keep more than retention.${unit}=${total}`;
    if (topic.remoteLogCopyDisable && local !== total)
      return `With remote.log.copy.disable=true, local.retention.${unit} must be -2 or equal to retention.${unit}, because new segments stay on the disk`;
    if (local >= 0 && lag > local)
      return `remote.copy.lag.${unit}=${lag} must not be above local.retention.${unit}=${local}`;
  }
  return undefined;
}
