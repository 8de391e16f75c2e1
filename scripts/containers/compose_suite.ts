import assert from 'node:assert/strict';
import fs from 'node:fs';
import { after, afterEach, before, test } from 'node:test';
import { certificatesFor } from './certificates.ts';
import {
  cleanUp,
  exec,
  HERE,
  healthy,
  IMAGE,
  podman,
  removeContainers,
  serveDockerApi,
  writeFolder,
} from './podman.ts';

const { ca, certificate, key } = certificatesFor('localhost');
const secrets = writeFolder('secrets', {
  'kafka.keystore.key': key,
  'kafka.keystore.pem': certificate,
  'kafka.truststore.pem': ca,
  passwords: 'of-bob,of-ann\n',
  'store-password': 'of-the-store\n',
  'users.conf':
    'KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="of-ann"; };',
});
Object.assign(process.env, { ODRADEK_IMAGE_NAME: IMAGE, SECRETS: secrets });

before(async () => {
  const files =
    '-inkey kafka.keystore.key -in kafka.keystore.pem -out broker.p12 -passout file:store-password';
  await exec('env', '-C', secrets, 'openssl', 'pkcs12', '-export', ...files.split(' '));
  fs.chmodSync(`${secrets}/broker.p12`, 0o644);
  await serveDockerApi();
});
afterEach(removeContainers);
after(cleanUp);

const login = (mechanism: string, password = 'of-ann') =>
  [
    'security.protocol=SASL_SSL',
    `ssl.ca.location=${secrets}/kafka.truststore.pem`,
    `sasl.mechanism=${mechanism}`,
    'sasl.username=ann',
    `sasl.password=${password}`,
  ].flatMap(setting => ['-X', setting]);
const odradek = (...args: string[]) => exec('bin/odradek', ...args, '-b', 'localhost:9092');

/** Writes a record, replaces all containers, and reads it. @returns the log of the new containers */
async function keepsRecords(
  file: string,
  client: readonly string[] = [],
  writeMore?: () => Promise<unknown>,
): Promise<string> {
  const compose = (...args: string[]) => exec('docker-compose', '--file', file, ...args);
  const up = async () => {
    await compose('up', '--detach', '--no-build', '--pull=never');
    const containers = (await podman('ps', '--all', '--quiet')).split('\n');
    for (const container of containers) await healthy(container);
    return containers;
  };
  const containers = await up();
  await odradek('topic', 'create', 'orders', ...client);
  await odradek('produce', 'orders', '--value', 'kept', ...client);
  await writeMore?.();
  // This is Docker's default. Podman's API would kill at once.
  await compose('stop', '--timeout=10');
  for (const container of containers) assert.equal(await podman('wait', container), '0');
  await compose('down');
  await up();
  assert.match(
    await odradek('consume', 'orders', '--from-beginning', '--max-messages', '1', ...client),
    /kept/,
  );
  return await compose('logs');
}

for (const { style, mechanisms, ignored } of [
  { style: 'apache', mechanisms: [], ignored: 'KAFKA_HEAP_OPTS' },
  { style: 'confluent', mechanisms: ['PLAIN'], ignored: 'KAFKA_JMX_PORT' },
  { style: 'bitnami', mechanisms: ['SCRAM-SHA-512', 'PLAIN'], ignored: 'ALLOW_PLAINTEXT_LISTENER' },
]) {
  test(`a file in the style of ${style} keeps records over down and up`, async () => {
    const client = mechanisms[0] === undefined ? [] : login(mechanisms[0]);
    const log = await keepsRecords(`${HERE}/compose/${style}.yaml`, client);
    assert.ok(log.includes(`have no effect here: ${ignored}"`), log);
    assert.match(await odradek('cluster', 'info', ...client), /dGhlIHRlc3QgY2x1c3Rlcg/);
    for (const mechanism of mechanisms) {
      assert.match(await odradek('topic', 'list', ...login(mechanism)), /orders/);
      await assert.rejects(odradek('topic', 'list', ...login(mechanism, 'of-bob')));
    }
  });
}

test('compose.yaml runs three nodes with the console and the schema registry', async () => {
  const file = `${writeFolder('schemas', { 'note.avsc': '"string"' })}/note.avsc`;
  await keepsRecords('compose.yaml', [], () =>
    exec('bin/odradek', 'schema', 'register', 'notes-value', file),
  );
  for (const port of [8081, 8082, 8083])
    assert.match(
      await exec('bin/odradek', 'schema', 'list', `--registry=http://127.0.0.1:${port}`),
      /notes-value/,
    );
  assert.equal((await odradek('broker', 'list')).match(/localhost/g)?.length, 3);
  assert.match(await (await fetch('http://127.0.0.1:9080/')).text(), /<title>Odradek/);
  assert.match(await (await fetch('http://127.0.0.1:9081/api/v1/topics')).text(), /orders/);
});

test('the last node of compose.yaml stops in time when the names of the others are gone', async () => {
  const compose = (...args: string[]) => exec('docker-compose', '--file', 'compose.yaml', ...args);
  await compose('up', '--detach', '--no-build', '--pull=never');
  const containers = (await podman('ps', '--all', '--quiet')).split('\n');
  for (const container of containers) await healthy(container);
  const [last, ...others] = containers;
  await podman('kill', ...others);
  await podman('stop', '--time=10', last!);
  assert.equal(await podman('wait', last!), '0');
});
