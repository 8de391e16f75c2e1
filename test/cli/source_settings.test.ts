import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { type TestContext, test } from 'node:test';
import { readClientSettings } from '../../src/cli/connection/read_client_settings.ts';
import { sourceSecurity } from '../../src/mirror/source/source_security.ts';
import { orThrow } from '../../src/model/failure.ts';
import { MskMock } from '../mirror/msk_mock.ts';
import { run } from '../support/command_line.ts';
import { RealBroker } from '../support/real_broker.ts';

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

test("a mirror logs in with the settings of MSK's guide, at brokers that allow it", async t => {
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
  const msk = new MskMock('another secret');
  const address = `127.0.0.1:${await msk.listen()}`;
  const source = await RealBroker.start([`advertised.listeners=PLAINTEXT://${address}`]);
  const target = await RealBroker.start([`sasl.oauthbearer.allowed.urls=${MSK_ENDPOINT}`]);
  t.after(async () => {
    await target.stop();
    await source.stop();
    msk.close();
  });
  msk.nodePort = source.port;
  const file = path.join(folderFor(t), 'msk.properties');
  fs.writeFileSync(file, [...IAM, 'security.protocol=SASL_PLAINTEXT'].join('\n'));
  const create = () =>
    run(['mirror', 'create', 'move', '--from', address, '--from-config', file, '-B', target.address], {
      environment: { AWS_REGION: 'eu-west-1' },
    });
  assert.match((await create()).stderr, /Access denied/);
  msk.secret = 'dummy-secret';
  const atSource = (line: string) =>
    run([...line.split(' '), '-B', address, '--command-config', file], {
      environment: { AWS_REGION: 'eu-west-1' },
    });
  assert.equal((await atSource('topic create orders')).code, 0);
  assert.equal((await atSource('produce orders --value signed')).code, 0);
  assert.equal((await create()).code, 0);
  const copied = await run(['consume', 'orders', '--from', 'start', '-n', '1', '-B', target.address]);
  assert.match(copied.stdout, /signed/);
  const url = msk.logins.at(-1)!;
  const field = (name: string) => url.searchParams.get(name);
  assert.deepEqual(
    [url.origin, field('Action'), field('X-Amz-Expires'), field('X-Amz-Security-Token')],
    [MSK_ENDPOINT, 'kafka-cluster:Connect', '900', 'dummy/+session='],
  );
  assert.match(field('X-Amz-Credential')!, /^dummy\/\d{8}\/eu-west-1\/kafka-cluster\/aws4_request$/);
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
