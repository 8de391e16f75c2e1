// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the placeholders of config providers
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { readClientSettings } from '../../src/cli/connection/read_client_settings.ts';
import { readConfiguration } from '../../src/cli/node/read_configuration.ts';
import { failed } from '../../src/model/failure.ts';
import { checkBrokerChange } from '../../src/settings/check_changes.ts';
import type { Configuration } from '../../src/settings/configuration.ts';
import { describeBroker } from '../../src/settings/describe_configs.ts';
import { DynamicSettings } from '../../src/settings/dynamic_settings.ts';
import { BROKER_SETTINGS } from '../../src/settings/tables.ts';

const FOLDER = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-providers-'));
after(() => fs.rmSync(FOLDER, { recursive: true }));

function file(name: string, content: string | Buffer): string {
  const place = path.join(FOLDER, name);
  fs.mkdirSync(path.dirname(place), { recursive: true });
  fs.writeFileSync(place, content);
  return place;
}

const SECRET = 'hush-$&-4711';
const PACKAGE = 'org.apache.kafka.common.config.provider';
const PROVIDERS = [
  'config.providers=env,file,dir',
  `config.providers.env.class=${PACKAGE}.EnvVarConfigProvider`,
  `config.providers.file.class=${PACKAGE}.FileConfigProvider`,
  `config.providers.dir.class=${PACKAGE}.DirectoryConfigProvider`,
];
const LISTENERS = [
  'listeners=PLAINTEXT://:9092,SASL_PLAINTEXT://:9094',
  'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
];
const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required';
const withPassword = (text: string) => [
  ...PROVIDERS,
  ...LISTENERS,
  `listener.name.sasl_plaintext.plain.sasl.jaas.config=${PLAIN} user_admin="${text}";`,
];

function loaded(override: readonly string[], environment: NodeJS.ProcessEnv = {}): Configuration {
  const configuration = readConfiguration({ override }, { SECRET, ...environment });
  return 'settings' in configuration ? configuration : assert.fail(configuration.join('\n'));
}

function refused(override: readonly string[], environment: NodeJS.ProcessEnv = {}): string {
  const failures = readConfiguration({ override }, { SECRET, ...environment });
  assert.ok(!('settings' in failures), `accepted: ${override.at(-1)}`);
  assert.doesNotMatch(failures.join(), /hush/i);
  return failures.join('\n');
}

const passwordOf = ({ settings }: Configuration) => settings.listeners[1]?.sasl?.plainUsers.get('admin');

test('passwords come from variables, properties files and directories', () => {
  file('plain', `${SECRET}\n`);
  file('windows', Buffer.from(`\uFEFF${SECRET}\r\n`, 'utf16le'));
  for (const placeholder of [
    '${env:SECRET}',
    '${env::SECRET}',
    `\${file:${file('a.properties', `\uFEFFa.b = ${SECRET}\r\nc=d`)}:a.b}`,
    `\${dir:${FOLDER}:plain}`,
    `\${dir:${FOLDER}/:windows}`,
  ]) {
    const configuration = loaded(withPassword(`<${placeholder}>`));
    assert.equal(passwordOf(configuration), `<${SECRET}>`);
    assert.deepEqual(configuration.warnings, []);
    const described = describeBroker(new DynamicSettings(configuration), { includeSynonyms: true });
    assert.doesNotMatch(JSON.stringify(described), /hush/);
  }
});

test('providers can be declared in variables, and resolve settings of any type', () => {
  const { settings } = loaded(['listener.name.plaintext.max.connections=${myEnv:ID}'], {
    KAFKA_CONFIG_PROVIDERS: 'myEnv',
    KAFKA_CONFIG_PROVIDERS_MYENV_CLASS: `${PACKAGE}.EnvVarConfigProvider`,
    KAFKA_CONFIG_PROVIDERS_MYENV_PARAM_ALLOWLIST_PATTERN: '(?i)^i.$',
    KAFKA_NODE_ID: '${myEnv:ID}${myEnv:ID}',
    ID: '7',
  });
  assert.deepEqual([settings.nodeId, settings.listeners[0]?.maxConnections], [77, 7]);
});

test('allowlists limit variables and paths', () => {
  const pattern = 'config.providers.env.param.allowlist.pattern=SEC|RET';
  assert.match(refused([...withPassword('${env:SECRET}'), pattern]), /does not allow the variable/);
  assert.match(refused([...withPassword('${env:SECRET}'), `${pattern}(`]), /not a regular expression/);
  for (const folder of ['in', 'inner']) file(`${folder}/a`, 'a=b');
  const allowed = ['file', 'dir'].map(name => `config.providers.${name}.param.allowed.paths=${FOLDER}/in`);
  const using = (text: string) => [...allowed, ...withPassword(`\${${text.replace('~', FOLDER)}}`)];
  assert.equal(passwordOf(loaded(using('file:~/in/a:a'))), 'b');
  assert.equal(passwordOf(loaded(using('dir:~/in:a'))), 'a=b');
  for (const text of ['file:~/inner/a:a', 'file:~/in/../inner/a:a', 'dir:~/inner:a']) {
    assert.match(refused(using(text)), /does not allow the path/);
  }
  assert.match(refused(using('dir:~/in:../inner/a')), /name of a file in the directory/);
  const none = { KAFKA_OPTS: '-Dorg.apache.kafka.automatic.config.providers=none' };
  assert.match(refused(withPassword('${env:SECRET}'), none), /does not list/);
});

test('an unresolved placeholder in a secret stops the start', () => {
  file('large', Buffer.alloc(5 * 1024 * 1024));
  for (const [text, why] of [
    ['${env:SECRET}${env:MISSING}', /\$\{env:MISSING}: the environment variable is not set/],
    ['${env:constructor}', /is not set/],
    ['${env:SECRET:-default}', /without a path or a default/],
    ['${env:SECRET', /not closed/],
    ['${env:AGAIN}', /inside a config provider's value/],
    ['${vault:${env:SECRET}}', /names no provider/],
    ['${hush:hush}', /names no provider/],
    ['${SECRET}', /names no provider/],
    [`\${file:${file('empty', '')}:a}`, /no such key/],
    [`\${dir:${FOLDER}:missing}`, /ENOENT/],
    [`\${dir:${FOLDER}:large}`, /larger than/],
  ] as const) {
    assert.match(refused(withPassword(text), { AGAIN: '${env:SECRET}' }), why);
  }
  const plugin = 'config.providers.env.class=com.example.Vault';
  assert.match(refused([...withPassword('${env:SECRET}'), plugin]), /com.example.Vault can not be loaded/);
  for (const { name } of Object.values(BROKER_SETTINGS).filter(({ type }) => type === 'password')) {
    assert.match(refused([`${name}=a:\${env:SECRET}`]), new RegExp(`${name}: it has a placeholder`));
  }
});

test('passwords may contain dollars and braces', () => {
  for (const text of ['a${b', 'a${b}c', '$a{b:c}'])
    assert.equal(passwordOf(loaded(withPassword(text))), text);
  assert.equal(passwordOf(loaded(withPassword('${env:ODD}'), { ODD: '${a:b}' })), '${a:b}');
});

test('errors show the placeholder instead of its value', () => {
  for (const key of [
    'num.partitions',
    'listeners',
    'sasl.enabled.mechanisms',
    'inter.broker.listener.name',
    'no.such.thing',
  ]) {
    assert.match(refused([...withPassword('a'), `${key}=\${env:SECRET}`]), /\$\{env:SECRET}/);
  }
  assert.match(refused([...PROVIDERS, 'node.id=${env:MISSING}']), /variable is not set/);
  assert.match(refused([...PROVIDERS, `log.dirs=\${file:${FOLDER}/missing:a}`]), /ENOENT/);
});

test('settings that change at run time are never resolved, and no placeholder becomes a secret', () => {
  const node = new DynamicSettings(loaded(PROVIDERS));
  const location = 'listener.name.a.ssl.keystore.location';
  const password = 'listener.name.a.ssl.keystore.password';
  assert.match(String(checkBrokerChange('1', password, '${env:SECRET}')), /has a placeholder/);
  node.replace({ broker: new Map([location, password].map(key => [key, '${env:SECRET}'])) });
  assert.equal(node.resolved.properties.get(location), '${env:SECRET}');
  assert.equal(node.resolved.properties.get(password), undefined);
});

test('JAAS files take system properties', () => {
  const jaas = file('jaas.conf', `KafkaServer { ${PLAIN} user_admin="\${admin.password}"; };`);
  const options = (more: string) => ({ KAFKA_OPTS: `-Djava.security.auth.login.config=${jaas} ${more}` });
  assert.equal(passwordOf(loaded(LISTENERS, options(`-Dadmin.password=${SECRET}"\\`))), `${SECRET}"\\`);
  for (const more of ['', '-Dadmin.password=']) {
    assert.match(refused(LISTENERS, options(more)), /user_admin has a placeholder/);
  }
});

test('client files use providers', async () => {
  const jaas = `sasl.jaas.config=${PLAIN} username="a" password="\${env:SECRET}";`;
  const lines = [jaas, 'security.protocol=SASL_PLAINTEXT', 'sasl.mechanism=PLAIN', ...PROVIDERS];
  const commandConfig = file('client.properties', lines.join('\n'));
  const read = (environment: NodeJS.ProcessEnv, ...X: string[]) =>
    readClientSettings({ commandConfig, X }, environment, assert.fail);
  const settings = await read({ SECRET });
  assert.ok(!failed(settings));
  assert.deepEqual(settings.security.sasl, {
    mechanism: 'PLAIN',
    username: 'a',
    password: SECRET,
    isToken: false,
  });
  assert.match(String(await read({})), /sasl.jaas.config: .* variable is not set/);
  for (const wrong of [
    'linger.ms=${env:SECRET}',
    'sasl.mechanism=${env:SECRET}',
    'sasl.password=hush${a:b}',
  ]) {
    const result = await read({ SECRET }, wrong);
    assert.ok(failed(result));
    assert.doesNotMatch(result.message, /hush/);
  }
});

test('the refusal of a password that looks like a placeholder names a way out that works', () => {
  for (const password of ['hush${a:b}', '${hush}']) {
    assert.match(refused(withPassword(password)), /If this is the real secret, let a provider supply it/);
    assert.equal(passwordOf(loaded(withPassword('${env:REAL}'), { REAL: password })), password);
  }
});
