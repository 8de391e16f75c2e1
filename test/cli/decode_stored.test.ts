import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeStored } from '../../src/cli/dump/decode_stored.ts';
import { encodeMetadataRecord, metadataRecord } from '../../src/metadata/metadata_record.ts';
import { asOffset } from '../../src/model/ids.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';

const decoded = (record: ReturnType<typeof metadataRecord>) => {
  const stored = { offset: asOffset(0n), timestamp: 0n, sequence: 0, key: null, headers: [] };
  return decodeStored('cluster-metadata', { ...stored, value: encodeMetadataRecord(record) });
};

test('decoded metadata contains no secrets', () => {
  const [salt, storedKey, serverKey] = ['salt', 'stored', 'server'].map(text => Buffer.from(text));
  const keys = { salt: salt!, storedKey: storedKey!, serverKey: serverKey! };
  const user = { name: 'alice', mechanism: 1, iterations: 4096 };
  const hidden = '[hidden]';
  assert.deepEqual(decoded(metadataRecord('UserScramCredentialRecord', 0, { ...user, ...keys })), {
    type: 'UserScramCredentialRecord',
    value: { ...user, salt: hidden, storedKey: hidden, serverKey: hidden },
  });
  const { BROKER, TOPIC } = ConfigResourceType;
  const shown = (resourceType: number, name: string) => {
    const config = { resourceType, resourceName: 'a', name, value: 'hunter2' };
    const { value } = decoded(metadataRecord('ConfigRecord', 0, config));
    return (value as { value: string }).value;
  };
  assert.equal(shown(BROKER, 'listener.name.clients.ssl.keystore.password'), hidden);
  assert.equal(shown(BROKER, 'of.another.version'), hidden);
  assert.equal(shown(BROKER, 'log.retention.ms'), 'hunter2');
  assert.equal(shown(TOPIC, 'retention.ms'), 'hunter2');
});
