import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { AlterConfigsRequest, AlterConfigsResponse } from '../../src/messages/33_alter_configs.ts';
import {
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
} from '../../src/messages/44_incremental_alter_configs.ts';
import { AlterUserScramCredentialsRequest } from '../../src/messages/51_alter_user_scram_credentials.ts';
import {
  encodeMetadataRecord,
  type MetadataRecord,
  metadataRecord,
} from '../../src/metadata/metadata_record.ts';
import { Errors } from '../../src/model/error_codes.ts';
import { SCRAM_MECHANISMS, saltPassword, scramCredential } from '../../src/security/scram_credential.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';
import { answered, Harness, request } from './harness.ts';

const ADMIN = 'first.admin=alice:se:cret';
const AUTHORIZER = 'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer';
/** A log that an older release began. */
const EXISTING = [metadataRecord('FeatureLevelRecord', 0, { name: 'metadata.version', featureLevel: 30 })];
const CREDENTIAL = { salt: Buffer.alloc(8), storedKey: Buffer.alloc(32), serverKey: Buffer.alloc(32) };
const BOB = metadataRecord('UserScramCredentialRecord', 0, {
  ...CREDENTIAL,
  name: 'bob',
  mechanism: 1,
  iterations: 4096,
});
const WITHOUT_BOB = metadataRecord('RemoveUserScramCredentialRecord', 0, { name: 'bob', mechanism: 1 });

/** A controller that starts with these settings, on a log with these records. */
async function started(settings: readonly string[], log: readonly MetadataRecord[] = []): Promise<Harness> {
  const harness = new Harness({ settings });
  if (log.length > 0) harness.quorum.receive(log.map(encodeMetadataRecord));
  return await harness.lead();
}

/** All records of the log, as a later start finds them. */
function logOf({ image }: Harness): readonly MetadataRecord[] {
  return [...image.records()];
}

const CLUSTER = { type: ConfigResourceType.BROKER, name: '' };
const history = ({ image }: Harness) => image.configs.of(CLUSTER).get('security.history');
const users = ({ image }: Harness) => [...image.scramCredentials.users.keys()];

/** The number of ACLs by principal. */
function rights({ image }: Harness): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const { type, value } of image.acls.records()) {
    if (type === 'AccessControlEntryRecord') counts[value.principal] = (counts[value.principal] ?? 0) + 1;
  }
  return counts;
}

test('a new cluster gets its administrator, with both mechanisms and all rights', async () => {
  const harness = await started([ADMIN]);
  for (const mechanism of SCRAM_MECHANISMS) {
    const found = harness.image.scramCredentials.of(mechanism, 'alice')!;
    assert.deepEqual(scramCredential(mechanism, saltPassword(mechanism, 'se:cret', found), found), found);
  }
  assert.deepEqual(
    [users(harness), rights(harness), history(harness)],
    [['alice'], { 'User:alice': 6 }, 'users'],
  );
});

test('first.users get no rights, and are created only in a cluster that has had no user', async () => {
  const setting = 'first.users=bob:one\r\nalice:two\n';
  const harness = await started([ADMIN, setting]);
  assert.deepEqual([users(harness).toSorted(), rights(harness)], [['alice', 'bob'], { 'User:alice': 6 }]);
  assert.deepEqual(users(await started([setting], logOf(await started([ADMIN])))), ['alice']);
});

test('without the setting nothing is written', async () => {
  const harness = await started([]);
  assert.deepEqual([users(harness), rights(harness), history(harness)], [[], {}, undefined]);
});

test('in a cluster without an authorizer so far, everyone keeps all rights', async () => {
  for (const settings of [[ADMIN], [ADMIN, AUTHORIZER]]) {
    const harness = await started(settings, EXISTING);
    assert.deepEqual([users(harness), rights(harness)], [['alice'], { 'User:alice': 6, 'User:*': 6 }]);
  }
});

test('in a cluster that has had an authorizer, nobody else gets rights', async () => {
  const before = await started([AUTHORIZER], EXISTING);
  assert.deepEqual([users(before), rights(before), history(before)], [[], {}, 'rights']);
  const harness = await started([AUTHORIZER, ADMIN], logOf(before));
  assert.deepEqual([users(harness), rights(harness)], [['alice'], { 'User:alice': 6 }]);
  assert.equal(history(harness), 'rights,users');
});

test('a later start neither changes nor brings back a user', async () => {
  const first = await started([ADMIN]);
  const again = await started(['first.admin=alice:other'], logOf(first));
  assert.deepEqual(logOf(again), logOf(first));
  const removed = [1, 2].map(mechanism =>
    metadataRecord('RemoveUserScramCredentialRecord', 0, { name: 'alice', mechanism }),
  );
  assert.deepEqual(users(await started([ADMIN], [...logOf(first), ...removed])), []);
});

test('a cluster with a user of its own gets no other', async () => {
  const harness = await started([ADMIN], [...EXISTING, BOB]);
  assert.deepEqual([users(harness), history(harness)], [['bob'], 'users']);
  assert.deepEqual(users(await started([ADMIN], [...logOf(harness), WITHOUT_BOB])), []);
});

test('a user who was added and removed is remembered', async () => {
  const harness = await started([]);
  const bob = { name: 'bob', mechanism: 1 };
  const salted = { ...bob, iterations: 4096, salt: Buffer.alloc(8), saltedPassword: Buffer.alloc(32) };
  for (const change of [{ upsertions: [salted] }, { deletions: [bob] }]) {
    const asked = { deletions: [], upsertions: [], ...change };
    await harness.controller.alterUserScramCredentials(request(AlterUserScramCredentialsRequest, asked));
  }
  await harness.settle();
  assert.deepEqual([users(harness), history(harness)], [[], 'users']);
  assert.deepEqual(users(await started([ADMIN], logOf(harness))), []);
});

test('clients can not make a cluster forget that it had a user', async () => {
  const harness = await started([ADMIN, AUTHORIZER]);
  const resource = { resourceType: CLUSTER.type, resourceName: CLUSTER.name };
  const incremental = async (configOperation: number, value: string | null) => {
    const configs = [{ name: 'security.history', configOperation, value }];
    const asked = { resources: [{ ...resource, configs }], validateOnly: false };
    const answer = await harness.controller.incrementalAlterConfigs(
      request(IncrementalAlterConfigsRequest, asked),
    );
    return answered(IncrementalAlterConfigsResponse, answer).responses[0]!.errorCode;
  };
  const replace = async (name: string, value: string) => {
    const configs = [
      { name, value },
      { name: 'min.insync.replicas', value: '1' },
    ];
    const asked = { resources: [{ ...resource, configs }], validateOnly: false };
    const answer = await harness.controller.alterConfigs(request(AlterConfigsRequest, asked));
    return answered(AlterConfigsResponse, answer).responses[0]!.errorCode;
  };
  assert.equal(await incremental(0, ''), Errors.INVALID_REQUEST);
  assert.equal(await incremental(1, null), Errors.INVALID_REQUEST);
  assert.equal(await replace('security.history', 'rights'), Errors.INVALID_REQUEST);
  // Clients that change one setting send all others back.
  assert.equal(await replace('security.history', 'users,rights'), Errors.NONE);
  assert.equal(await replace('log.cleaner.threads', '2'), Errors.NONE);
  await harness.settle();
  assert.equal(history(harness), 'users,rights');
});

test("a cluster that Kafka's tool formatted with a user gets no other", async () => {
  const harness = await new Harness({ settings: [ADMIN], formatted: [...EXISTING, BOB] }).lead();
  assert.deepEqual([users(harness), rights(harness), history(harness)], [['bob'], {}, 'users']);
});

test('the log of the node names the administrator and never the password', async () => {
  const harness = await started([ADMIN], EXISTING);
  const lines = harness.logger.lines.map(line => inspect(line));
  assert.ok(lines.some(line => line.includes('created the first administrator, User:alice')));
  assert.ok(lines.every(line => !line.includes('cret')));
});
