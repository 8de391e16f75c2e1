import assert from 'node:assert/strict';
import { createHash, createHmac } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { type TestContext, test } from 'node:test';
import { readClientSettings } from '../../src/cli/read_client_settings.ts';
import { NodeWeb } from '../../src/io/node_web.ts';
import { sourceSecurity } from '../../src/mirror/source/source_security.ts';
import { orThrow } from '../../src/model/failure.ts';
import { LoginTokens } from '../../src/security/oauth/login_tokens.ts';
import { realPorts } from '../support/real_broker.ts';

const MSK_BROKER = 'b-1.shop.abc123.c2.kafka.eu-west-1.amazonaws.com:9098';
const MSK_ENDPOINT = 'https://kafka.eu-west-1.amazonaws.com';
const IAM = [
  'security.protocol=SASL_SSL',
  'sasl.mechanism=AWS_MSK_IAM',
  'sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required;',
  'sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMClientCallbackHandler',
];

const read = (X: readonly string[], bootstrapServer: string) =>
  readClientSettings(
    { X, bootstrapServer },
    { HOME: os.devNull, XDG_CONFIG_HOME: '/nonexistent' },
    assert.fail,
  );

function folderFor(t: TestContext): string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-settings-'));
  t.after(() => fs.rmSync(folder, { recursive: true }));
  return folder;
}

/** The signature that AWS expects for a presigned GET, by its description of Signature Version 4. */
function signatureOf({ host, pathname, searchParams }: URL, secret: string): string {
  const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');
  const query = [...searchParams]
    .filter(([name]) => name !== 'X-Amz-Signature' && name !== 'User-Agent')
    .map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
    .sort();
  const request = ['GET', pathname, query.join('&'), `host:${host}`, '', 'host', sha256('')].join('\n');
  const scope = searchParams.get('X-Amz-Credential')!.split('/').slice(1);
  const signed = ['AWS4-HMAC-SHA256', searchParams.get('X-Amz-Date'), scope.join('/'), sha256(request)].join(
    '\n',
  );
  return [...scope, signed]
    .reduce((key, part) => createHmac('sha256', key).update(part).digest(), Buffer.from(`AWS4${secret}`))
    .toString('hex');
}

test("the settings of MSK's guide give a token with a valid signature, at brokers that allow it", async () => {
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  Object.assign(process.env, {
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: os.devNull,
    AWS_SHARED_CREDENTIALS_FILE: os.devNull,
    AWS_ACCESS_KEY_ID: 'dummy',
    AWS_SECRET_ACCESS_KEY: 'dummy-secret',
    AWS_SESSION_TOKEN: 'dummy/+session=',
  });
  const settings = Array.from(orThrow(await read(IAM, MSK_BROKER)).securityTexts, ([name, value]) => ({
    name,
    value,
  }));
  assert.match(
    String(sourceSecurity(settings, [])),
    /add the token endpoint https:\/\/kafka.eu-west-1.amazonaws.com/,
  );
  const { sasl } = orThrow(sourceSecurity(settings, [MSK_ENDPOINT]));
  assert.ok(sasl?.mechanism === 'OAUTHBEARER');
  const tokens = new LoginTokens({ clock: realPorts.clock, web: new NodeWeb() });
  const url = new URL(Buffer.from(orThrow(await tokens.token(sasl.source)).value, 'base64url').toString());
  const field = (name: string) => url.searchParams.get(name);
  assert.deepEqual(
    [url.origin, field('Action'), field('X-Amz-Expires'), field('X-Amz-Security-Token')],
    [MSK_ENDPOINT, 'kafka-cluster:Connect', '900', 'dummy/+session='],
  );
  assert.match(field('X-Amz-Credential')!, /^dummy\/\d{8}\/eu-west-1\/kafka-cluster\/aws4_request$/);
  assert.equal(field('X-Amz-Signature'), signatureOf(url, 'dummy-secret'));
});

test('an IAM login without a region, or with a role of its own, is refused', async () => {
  assert.match(String(await read(IAM, 'kafka.invalid:9098')), /names no region.*AWS_REGION/);
  const withRole =
    'sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required awsRoleArn="arn:x";';
  assert.match(String(await read([...IAM, withRole], MSK_BROKER)), /awsRoleArn is not supported/);
});

test("librdkafka's names and an address with a protocol are read", async t => {
  const file = path.join(folderFor(t), 'client.key');
  fs.writeFileSync(file, 'the key');
  const given = [
    'security.protocol=ssl',
    'ssl.ca.pem=the authority',
    'ssl.endpoint.identification.algorithm=none',
  ];
  const { bootstrapServers, securityTexts } = orThrow(
    await read([...given, `ssl.key.location=${file}`], 'SASL_SSL://kafka.invalid'),
  );
  assert.deepEqual(bootstrapServers, [{ host: 'kafka.invalid', port: 9092 }]);
  assert.deepEqual(Object.fromEntries(securityTexts), {
    'security.protocol': 'ssl',
    'ssl.truststore.certificates': 'the authority',
    'ssl.endpoint.identification.algorithm': '',
    'ssl.keystore.key': 'the key',
  });
  assert.match(
    String(await read([...given, `ssl.key.location=${file}.missing`], 'kafka.invalid')),
    /Cannot read ssl.key.location/,
  );
});
