import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { readClientSettings } from '../../src/cli/connection/read_client_settings.ts';
import { ALL_ACLS, createAcls, deleteAcls, listAcls } from '../../src/client/admin/acls.ts';
import { describeConfigs } from '../../src/client/admin/configs.ts';
import { setPassword } from '../../src/client/admin/users.ts';
import { sourceSecurity } from '../../src/mirror/source/source_security.ts';
import { MIRROR_CALLS, type MirrorCall } from '../../src/peers/calls/mirror_calls.ts';
import { aclText } from '../../src/security/acl/acl.ts';
import { ConfigResourceType } from '../../src/settings/config_resource.ts';
import { aclOf } from '../support/acls.ts';
import { sendCall } from '../support/private_calls.ts';
import { ADMIN } from '../support/secured_world.ts';
import { ok, TARGET, TwoClusters } from './two_clusters.ts';

const SECRET = 'the-secret-of-the-source';
const settings = (more: Record<string, string> = {}) =>
  Object.entries({
    'security.protocol': 'SASL_SSL',
    'sasl.mechanism': ADMIN.mechanism,
    'sasl.username': 'copier',
    'sasl.password': SECRET,
    ...more,
  }).map(([name, value]) => ({ name, value }));

test('a mirror names the permissions that it lacks, copies ACLs, and keeps its secrets', async () => {
  const both = await TwoClusters.start({ isSecured: true });
  const allow = async (text: string, client = both.source) =>
    ok(await both.run(createAcls(client, [aclOf(`ALLOW User:${text} from *`)])));
  ok(await both.run(setPassword(both.source, 'copier', SECRET)));
  await both.commit('readers', 4n);
  await allow('copier DESCRIBE on Topic:LITERAL:orders');
  assert.match(
    String(await both.call('create', { security: settings({ 'sasl.password': 'wrong' }) })),
    /Cannot read from the source.*password/i,
  );
  const { warnings } = ok(await both.call('create', { security: settings(), copiesAcls: 1 }));
  assert.match(
    warnings.join(),
    /needs Read on the topics.*needs DescribeConfigs.*Describe on the cluster.*list of groups/,
  );
  assert.equal(both.replica('orders').config.retentionMs, -1);

  await allow('local READ on Topic:LITERAL:orders', both.target);
  for (const right of [
    'READ on Topic:LITERAL:orders',
    'DESCRIBE_CONFIGS on Topic:LITERAL:orders',
    'DESCRIBE on Group:LITERAL:*',
    'DESCRIBE on Cluster:LITERAL:kafka-cluster',
  ])
    await allow(`copier ${right}`);
  await allow('app WRITE on Topic:PREFIXED:ord');
  await both.sync();
  await both.sync();
  const acls = async () =>
    ok(await both.run(listAcls(both.target, ALL_ACLS)))
      .map(aclText)
      .join();
  assert.match(await acls(), /User:app WRITE/);
  assert.deepEqual((await both.status()).problems, []);
  assert.equal(await both.copiedOffset('readers'), 4n);
  assert.equal(both.replica('orders').config.retentionMs, 604_800_000);
  ok(await both.run(deleteAcls(both.source, [{ ...ALL_ACLS, principal: 'User:app' }])));
  await both.sync();
  assert.doesNotMatch(await acls(), /User:app|copier DESCRIBE on Cluster/);
  assert.match(await acls(), /User:local/);

  const { logger, services } = both.world.machine(TARGET);
  const { configs } = services!.metadata.image;
  const resources = [...configs.namesOf(ConfigResourceType.BROKER)].map(name => ({
    type: 'broker' as const,
    name,
  }));
  const stored = resources
    .map(({ name }) => configs.of({ type: ConfigResourceType.BROKER, name }).get('mirror.definition'))
    .find(Boolean)!;
  const described = await both.run(describeConfigs(both.target, resources, { keys: ['mirror.definition'] }));
  const shown = JSON.stringify([await both.call('status'), described, logger.lines], (_, value) =>
    typeof value === 'bigint' ? 0 : value,
  );
  assert.ok(!shown.includes(SECRET) && !shown.includes(stored.slice(0, 40)));
  assert.match(shown, /Mirror:m \(create\)/);
  assert.match(String(await both.call('alter', { servers: 'node2:9192' })), /never sent to another address/);

  ok(await both.run(setPassword(both.target, 'alice', ADMIN.password)));
  const alice = both.connect(TARGET, 'alice');
  const ofClients = Object.keys(MIRROR_CALLS.fromClients) as MirrorCall['operation'][];
  for (const operation of [...ofClients, 'report', 'commit', 'store', 'seal'] as const) {
    assert.match(
      String(await both.run(sendCall(alice, MIRROR_CALLS, { operation, mirror: 'm' }))),
      /CLUSTER_AUTHORIZATION_FAILED/,
    );
  }
  ok(await both.switch('promote'));
  assert.deepEqual(configs.mirrors.definitions.get('m')!.security, []);
});

test('the settings for a source name no files, and only allowed token endpoints', () => {
  assert.match(
    String(sourceSecurity(settings({ 'ssl.keystore.location': 'node.p12' }), [])),
    /does not take ssl.keystore.location/,
  );
  const url = 'https://localhost/token';
  const bearer = settings({ 'sasl.mechanism': 'OAUTHBEARER', 'sasl.oauthbearer.token.endpoint.url': url });
  assert.match(String(sourceSecurity(bearer, [])), /sasl.oauthbearer.allowed.urls/);
  assert.equal(ok(sourceSecurity(bearer, [url])).sasl?.mechanism, 'OAUTHBEARER');
  const ownToken = 'file:///run/token';
  const fromFile = settings({
    'sasl.mechanism': 'OAUTHBEARER',
    'sasl.oauthbearer.token.endpoint.url': ownToken,
  });
  assert.match(String(sourceSecurity(fromFile, [ownToken])), /does not read a token from a file/);
});

test('a promotion needs the offsets of all groups, and revocations reach a reversed standby', async () => {
  const both = await TwoClusters.start({ isSecured: true });
  ok(await both.run(setPassword(both.source, 'copier', SECRET)));
  const rights = [
    'copier ALL on Topic:LITERAL:orders',
    'copier DESCRIBE on Cluster:LITERAL:kafka-cluster',
    ...['before', 'after', 'stays'].map(user => `${user} WRITE on Topic:LITERAL:orders`),
  ];
  ok(
    await both.run(
      createAcls(
        both.source,
        rights.map(text => aclOf(`ALLOW User:${text} from *`)),
      ),
    ),
  );
  await both.commit('readers', 4n);
  await both.mirror({ security: settings(), copiesAcls: 1 });
  const refusal = await both.switch('promote');
  await both.call('alter', { groupPattern: 'none' });
  ok(await both.switch('promote'));

  const revoke = (user: string) =>
    both.run(deleteAcls(both.target, [{ ...ALL_ACLS, principal: `User:${user}` }]));
  ok(await revoke('before'));
  const security = settings({ 'sasl.username': ADMIN.username, 'sasl.password': ADMIN.password });
  const { warnings } = ok(await both.switch('reverse', { servers: 'node2:9192', security }, both.source));
  ok(await revoke('after'));
  await both.sync();
  const writers = ok(await both.run(listAcls(both.source, ALL_ACLS))).filter(acl =>
    aclText(acl).includes('WRITE'),
  );
  assert.deepEqual(writers.map(({ principal }) => principal).sort(), ['User:before', 'User:stays']);
  assert.match(warnings.join(), /lacks these ACLs.*User:before/);
  assert.match(String(refusal), /Cannot promote: .*offsets of readers/);
});

test('the lines of a secret that lacks its backslashes are not quoted as unknown settings', async t => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  const commandConfig = path.join(folder, 'source.properties');
  fs.writeFileSync(commandConfig, `  "${SECRET}";\n${'MIIE'.repeat(16)}\nodd.key=1\n`);
  const warnings: string[] = [];
  await readClientSettings({ X: [], commandConfig }, {}, text => warnings.push(text));
  assert.match(warnings.join(), /line 1: .*line 2: .*"odd.key" has no effect/);
  assert.ok(![SECRET, 'MIIE'].some(secret => warnings.join().includes(secret)));
});
