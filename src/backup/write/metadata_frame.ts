import { BackupMetadata } from '../../messages/backup/backup_manifest.ts';
import { EffectiveSettings } from '../../metadata/effective_settings.ts';
import type { TopicImage } from '../../metadata/image/topics_image.ts';
import { importOf } from '../../metadata/topic_import.ts';
import { SHARE_STATE_TOPIC } from '../../model/topic_name.ts';
import { ANY } from '../../security/acl/acl.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import { entryOf, type Table } from '../../settings/setting.ts';
import { isClusterState, WHOLE_CLUSTER } from '../../settings/storage.ts';
import { BROKER_SETTINGS, GROUP_SETTINGS, TOPIC_SETTINGS } from '../../settings/tables.ts';
import { encodeFrame } from '../format/frames.ts';
import type { BackupParts } from './backup_parts.ts';

const ALL_ACLS = {
  resourceType: ANY,
  resourceName: null,
  patternType: ANY,
  principal: null,
  host: null,
  operation: ANY,
  permissionType: ANY,
};

/** Encodes the cluster's metadata for a manifest. */
export function metadataFrame({ image, node }: BackupParts, topics: readonly TopicImage[]): Buffer {
  const { acls, clientQuotas, configs, nextProducerId, scramCredentials } = image();
  const { chosenDefaults } = EffectiveSettings.in({ image: image(), node });
  const settingsOf = (type: number, resource: string, table: Table) =>
    [...configs.of({ type, name: resource })].flatMap(([name, value]) => {
      // An unknown name may be that of a secret.
      const setting = entryOf(table, name);
      const isLeftOut = setting === undefined || setting.type === 'password' || isClusterState(name);
      return isLeftOut ? [] : { name, value };
    });
  return encodeFrame(BackupMetadata, {
    shareState: topics
      .filter(({ name }) => name === SHARE_STATE_TOPIC)
      .map(({ id, partitions }) => ({ id, partitionCount: partitions.length })),
    topics: topics
      .filter(({ name }) => name !== SHARE_STATE_TOPIC)
      .map(({ id, name, partitions }) => ({
        id,
        name,
        partitionCount: partitions.length,
        replicationFactor:
          partitions[0] === undefined
            ? 1
            : partitions[0].replicas.length - partitions[0].addingReplicas.length,
        settings: settingsOf(ConfigResourceType.TOPIC, name, TOPIC_SETTINGS),
        isImporting: importOf(configs, name)?.state === 'importing',
      })),
    topicDefaults: Array.from(chosenDefaults, ([name, value]) => ({ name, value })),
    clusterSettings: settingsOf(ConfigResourceType.BROKER, WHOLE_CLUSTER, BROKER_SETTINGS),
    groupSettings: Array.from(configs.namesOf(ConfigResourceType.GROUP), group => ({
      group,
      settings: settingsOf(ConfigResourceType.GROUP, group, GROUP_SETTINGS),
    })),
    users: [...scramCredentials.users].flatMap(([name, credentials]) =>
      Array.from(credentials, ([mechanism, credential]) => ({ name, mechanism, ...credential })),
    ),
    acls: acls.matching(ALL_ACLS),
    quotas: Array.from(clientQuotas.entries(), ({ entity, values }) => ({
      entity: Array.from(entity, ([entityType, entityName]) => ({ entityType, entityName })),
      values: Array.from(values, ([key, value]) => ({ key, value })),
    })),
    nextProducerId,
  });
}
