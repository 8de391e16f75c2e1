import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { readConfiguration } from '../../src/cli/node/read_configuration.ts';

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-'));
after(() => fs.rmSync(folder, { recursive: true }));
const file = path.join(folder, 'admin');

/** The first administrator in the environment of a node, or why the node does not start. */
function firstAdmin(environment: NodeJS.ProcessEnv) {
  const configuration = readConfiguration({ override: [] }, environment);
  if (!('settings' in configuration)) return configuration.map(({ message }) => message).join();
  const { settings, warnings } = configuration;
  return settings.firstAdmin ?? warnings.join();
}

test('the first administrator comes from a setting or a file', () => {
  fs.writeFileSync(file, 'alice:se:cret\r\nmore\n');
  const alice = { name: 'alice', password: 'se:cret' };
  assert.deepEqual(firstAdmin({ KAFKA_FIRST_ADMIN: 'alice:se:cret' }), alice);
  assert.deepEqual(firstAdmin({ KAFKA_FIRST_ADMIN_FILE: file }), alice);
});

test('a text that names no administrator is refused, without the secret', () => {
  fs.writeFileSync(file, 'secret\n');
  const wrongFile = firstAdmin({ KAFKA_FIRST_ADMIN_FILE: file });
  assert.match(String(wrongFile), /first line of .* must be name:password/);
  const wrong = firstAdmin({ KAFKA_FIRST_ADMIN: 'secret' });
  assert.match(String(wrong), /KAFKA_FIRST_ADMIN: first\.admin=.* it must be name:password/);
  for (const text of [wrongFile, wrong]) assert.doesNotMatch(String(text), /secret/);
  const both = { KAFKA_FIRST_ADMIN: 'a:b', KAFKA_FIRST_ADMIN_FILE: file };
  assert.match(String(firstAdmin(both)), /set only one of them/);
  assert.match(String(firstAdmin({ KAFKA_FIRST_ADMIN_FILE: folder })), /Cannot read the first administrator/);
});

test('the file may be gone after the first start', () => {
  const gone = path.join(folder, 'gone');
  assert.match(String(firstAdmin({ KAFKA_FIRST_ADMIN_FILE: gone })), /there is no file .*gone/);
});

test("the JAAS file that Bitnami's image writes stands for a mounted one, or for the variables", {
  skip: process.platform !== 'linux' && 'the image runs on Linux',
}, () => {
  const users = (jaasFile: string, more: NodeJS.ProcessEnv = {}) => {
    const read = readConfiguration(
      { override: [] },
      {
        ODRADEK_IMAGE: '1',
        KAFKA_LOG_DIRS: folder,
        KAFKA_MOUNTED_CONF_DIR: folder,
        KAFKA_CFG_LISTENERS: 'SASL_PLAINTEXT://:9092,PLAINTEXT://127.0.0.1:9094',
        KAFKA_CFG_SASL_ENABLED_MECHANISMS: 'PLAIN',
        KAFKA_CLIENT_USERS: 'ann',
        KAFKA_CLIENT_PASSWORDS: 'of-ann',
        KAFKA_OPTS: `-Djava.security.auth.login.config=${jaasFile}`,
        ...more,
      },
    );
    if (!('settings' in read)) return read.map(({ message }) => message).join();
    return [...read.settings.listeners[0]!.sasl!.plainUsers.keys()].join();
  };
  const generated = '/opt/bitnami/kafka/config/kafka_jaas.conf';
  assert.equal(users(generated), 'ann');
  assert.equal(users('/opt/bitnami/kafka/conf/kafka_jaas.conf'), 'ann');
  assert.match(users(generated, { KAFKA_CLIENT_USERS: '', KAFKA_CLIENT_PASSWORDS: '' }), /has no users/);
  assert.match(users(generated, { ODRADEK_IMAGE: '' }), /Cannot read the JAAS file/);
  assert.match(users(path.join(folder, 'forgotten.conf')), /Cannot read the JAAS file/);
  fs.writeFileSync(
    path.join(folder, 'kafka_jaas.conf'),
    'KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_bob="of-bob"; };',
  );
  assert.equal(users(generated), 'bob');
});
