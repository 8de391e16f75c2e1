import { assert } from '../model/assert.ts';
import { ConfigResourceType } from '../settings/config_resource.ts';
import { type StoredSetting, WHOLE_CLUSTER } from '../settings/storage.ts';
import { type MetadataRecord, metadataRecord } from './metadata_record.ts';

/** The record that stores a value, by default for the whole cluster. The value must fit into a setting. */
export function storedRecord<Value>(
  setting: StoredSetting<Value>,
  value: NoInfer<Value>,
  owner = WHOLE_CLUSTER,
): MetadataRecord {
  const text = setting.encode(value);
  assert(text !== undefined, `the value of ${setting.key} is too long`);
  return metadataRecord('ConfigRecord', 0, {
    resourceType: ConfigResourceType.BROKER,
    resourceName: owner,
    name: setting.key,
    value: text,
  });
}

/** The record that changes a setting of a topic; null removes it. */
export function topicConfigRecord(
  topic: string,
  name: string,
  value: string | number | null,
): MetadataRecord {
  return metadataRecord('ConfigRecord', 0, {
    resourceType: ConfigResourceType.TOPIC,
    resourceName: topic,
    name,
    value: value === null ? null : String(value),
  });
}
