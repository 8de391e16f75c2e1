import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigsImage } from '../../src/metadata/image/configs_image.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';
import { STORAGE_KEYS, storedMarkers, TOPIC_STORAGE_KEYS } from '../../src/settings/storage.ts';
import { BROKER_SETTINGS } from '../../src/settings/tables.ts';

const markers = storedMarkers(STORAGE_KEYS.securityHistory);

test('the keys are those that earlier releases wrote, and all hidden settings of our own', () => {
  const keys = [
    'alerts.silences',
    'alerts.state',
    'broker.impairments',
    'mirror.definition',
    'mirror.large.definition',
    'mirror.progress',
    'mirror.topic',
    'recovery.state',
    'replication.throttled.before',
    'schema.registry.ids',
    'security.history',
    'self.healing.shares',
    'topic.defaults.by.size',
    'trash.entry',
  ];
  assert.deepEqual(Object.values(STORAGE_KEYS).sort(), keys);
  const hidden = Object.values(BROKER_SETTINGS).filter(({ hidden, ours }) => hidden && ours);
  assert.deepEqual(
    hidden.map(({ name }) => name).sort(),
    [...keys, 'internal.backup.max.extents', 'internal.remote.log.metadata.spare.records'].sort(),
  );
  assert.deepEqual(Object.values(TOPIC_STORAGE_KEYS).sort(), [
    'import.state',
    'recovery.min.insync.replicas',
    'recovery.replicas',
    'tier.former.ids',
  ]);
});

test('a value belongs to its owner, and is decoded once for each change', () => {
  const configs = new ConfigsImage();
  const set = (resourceName: string, value: string | null) =>
    configs.change(
      { resourceType: ConfigResourceType.BROKER, resourceName, name: markers.key, value },
      undefined,
    );
  set('', 'users,later');
  set('1', 'rights');
  assert.deepEqual([markers.read(configs), markers.read(configs, '1')], [['users', 'later'], ['rights']]);
  assert.equal(markers.read(configs), markers.read(configs));
  set('', null);
  assert.deepEqual(markers.read(configs), []);
});

test('a value is encoded only if its bytes fit into a setting', () => {
  assert.equal(markers.encode(['users', 'rights']), 'users,rights');
  assert.equal(markers.encode(['a'.repeat(32_767)])?.length, 32_767);
  assert.equal(markers.encode(['ä'.repeat(16_384)]), undefined);
});
