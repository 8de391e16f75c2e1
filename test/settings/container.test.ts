import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import { Errors } from '../../src/model/error_codes.ts';
import { Failure } from '../../src/model/failure.ts';
import { type Configuration, loadConfiguration } from '../../src/settings/configuration.ts';
import { imageOnlyWarnings } from '../../src/settings/container/image_settings.ts';

type Texts = Record<string, string>;

function inImage(environment: Texts, files: Texts = {}, mounts: string[] = []): Configuration {
  const imageFiles = {
    mountPoints: new Set(['/', '/var/lib/kafka/data', ...mounts]),
    exists: (path: string) => path in files,
    read: (path: string) => files[path] ?? new Failure(Errors.INVALID_CONFIG, 'no such file'),
  };
  const loaded = loadConfiguration({ environment, imageFiles, hostname: 'container' });
  if ('settings' in loaded) return loaded;
  throw new Error(loaded.map(({ message }) => message).join('\n'));
}

const outside = (environment: Texts) =>
  loadConfiguration({ environment, hostname: 'machine' }) as Configuration;

function variablesOf(file: string, service = 'broker'): Texts {
  const { environment } = parse(fs.readFileSync(file, 'utf8'), { merge: true }).services[service];
  const entries = Object.entries(environment).filter(([, value]) => value !== null);
  return Object.fromEntries(entries.map(([name, value]) => [name, String(value)]));
}

const BITNAMI = variablesOf('scripts/containers/compose/bitnami.yaml');
const BITNAMI_FILES = {
  '/run/secrets/passwords': 'of"bob\\,of:ann\r\n',
  '/bitnami/kafka/config/certs/kafka.keystore.key': 'key',
  '/bitnami/kafka/config/certs/kafka.keystore.pem': 'chain',
  '/bitnami/kafka/config/certs/kafka.truststore.pem': 'ca',
};

test('listeners default to all interfaces only in the image', () => {
  const hosts = ({ settings }: Configuration) =>
    [...settings.listeners, ...settings.httpListeners].map(({ host }) => host);
  assert.deepEqual(hosts(inImage({})), ['', '127.0.0.1', '']);
  assert.deepEqual(inImage({}).warnings, []);
  const advertised = { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://machine:9092' };
  assert.deepEqual(new Set(hosts(outside(advertised))), new Set(['127.0.0.1']));
  const { properties } = inImage(variablesOf('compose.yaml', 'node2'));
  assert.equal(properties.get('listeners'), 'INTERNAL://:19092,HOST://:9093,CONTROLLER://:19093');
});

test('the data directory is the one with data, or else the one with a volume', () => {
  const directory = (...args: Parameters<typeof inImage>) => inImage(...args).settings.logDirs.join();
  const data = { '/var/lib/kafka/data/meta.properties': '' };
  assert.equal(directory({}, {}, ['/tmp', '/bitnami/kafka/config']), '/var/lib/kafka/data');
  assert.equal(directory({}, {}, ['/bitnami']), '/bitnami/kafka/data');
  assert.equal(directory({}, data, ['/bitnami']), '/var/lib/kafka/data');
  assert.equal(directory({ KAFKA_LOG_DIR: '/own' }, data), '/own');
  assert.throws(() => inImage({}, { ...data, '/tmp/kafka-logs/meta.properties': '' }), /KAFKA_LOG_DIRS/);
  assert.match(inImage({ KAFKA_LOG_DIRS: '/own' }, {}, ['/ow']).warnings.join(), /not on a volume/);
  assert.match(inImage({}, {}, ['/var/lib/kafka']).warnings.join(), /gets no records/);
});

test('three variables name a new cluster, and an unusable one stops no node', () => {
  for (const name of ['CLUSTER_ID', 'KAFKA_CLUSTER_ID', 'KAFKA_KRAFT_CLUSTER_ID']) {
    assert.equal(outside({ [name]: 'shop' }).settings.initialClusterId, 'shop');
    assert.equal(inImage({ [`${name}_FILE`]: '/id' }, { '/id': 'shop\n' }).settings.initialClusterId, 'shop');
    assert.match(outside({ [name]: 'eu; west' }).warnings.join(), new RegExp(`^${name} is ignored`));
  }
  assert.match(outside({ CLUSTER_ID: 'a', KAFKA_CLUSTER_ID: 'b' }).warnings.join(), /another id/);
});

test('secret files are read, and a missing one is named', () => {
  const variables = {
    ...variablesOf('scripts/containers/compose/confluent.yaml'),
    KAFKA_SASL_ENABLED_MECHANISMS: 'SCRAM-SHA-256',
  };
  const { properties } = inImage(variables, { '/etc/kafka/secrets/store-password': 'word\n' });
  assert.equal(properties.get('ssl.keystore.location'), '/etc/kafka/secrets/broker.p12');
  assert.equal(properties.get('ssl.keystore.password'), 'word');
  assert.throws(() => inImage(variables), /KAFKA_SSL_KEY_CREDENTIALS: cannot read .*store-password/);
});

test("Bitnami's users get in at their own listeners only", () => {
  const { settings, properties } = inImage(BITNAMI, BITNAMI_FILES);
  const [external, controller] = settings.listeners.map(({ sasl }) => sasl);
  assert.deepEqual(Object.fromEntries(external!.plainUsers), { bob: 'of"bob\\', ann: 'of:ann' });
  assert.deepEqual(
    [controller!.mechanisms, [...controller!.plainUsers.keys()]],
    [['PLAIN'], ['controllers']],
  );
  assert.deepEqual(
    settings.firstUsers?.map(({ password }) => password),
    ['of"bob\\', 'of:ann', 'of-brokers'],
  );
  assert.equal(properties.get('controller.quorum.voters'), '0@broker:9093,1@second:9093');
  assert.equal(properties.get('ssl.client.auth'), 'required');
});

test("wrong values of Bitnami's variables are refused by name", () => {
  for (const [name, value] of Object.entries({
    KAFKA_CONTROLLER_PASSWORD: '',
    KAFKA_INTER_BROKER_PASSWORD: '',
    KAFKA_CLIENT_USERS: 'ann',
    KAFKA_TLS_TYPE: 'JKS',
    KAFKA_TLS_CLIENT_AUTH: 'always',
    KAFKA_INITIAL_CONTROLLERS: 'broker',
  })) {
    assert.throws(() => inImage({ ...BITNAMI, [name]: value }, BITNAMI_FILES), new RegExp(name));
  }
});

test('variables without an effect are named, without their values', () => {
  const variables = {
    KAFKA_HEAP_OPTS: 'x',
    KAFKA_CLIENT_PASSWORDS: 'x',
    KAFKA_NUM_PARTITIONS: '2',
    HOME: '/',
  };
  assert.deepEqual(inImage(variables).warnings, [
    'These environment variables have no effect here: KAFKA_CLIENT_PASSWORDS, KAFKA_HEAP_OPTS',
  ]);
  assert.match(imageOnlyWarnings(variables).join(), /image: KAFKA_CLIENT_PASSWORDS$/);
});

const WITH_ZOOKEEPER = {
  KAFKA_BROKER_ID: '1',
  KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
  KAFKA_ADVERTISED_LISTENERS: 'INSIDE://kafka:29092,OUTSIDE://localhost:9092',
  KAFKA_INTER_BROKER_LISTENER_NAME: 'INSIDE',
};
const withProtocols = (inside: string, more: Texts = {}) =>
  inImage({
    ...WITH_ZOOKEEPER,
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: `INSIDE:${inside},OUTSIDE:PLAINTEXT`,
    ...more,
  }).settings.listeners;

test('a file for ZooKeeper gets a controller listener on loopback', () => {
  assert.deepEqual(
    withProtocols('PLAINTEXT').map(({ host, name, securityProtocol }) => [name, host, securityProtocol]),
    [
      ['INSIDE', '', 'PLAINTEXT'],
      ['OUTSIDE', '', 'PLAINTEXT'],
      ['CONTROLLER', '127.0.0.1', 'PLAINTEXT'],
    ],
  );
  const withoutMap = inImage({ KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:9092,SSL://kafka:9093' });
  assert.equal(withoutMap.settings.listeners[2]!.securityProtocol, 'PLAINTEXT');
});

test('that listener asks for the certificates and passwords of the inter-broker listener', () => {
  const [inside, , controller] = withProtocols('SASL_SSL', {
    KAFKA_LISTENER_NAME_INSIDE_SSL_CLIENT_AUTH: 'required',
    KAFKA_LISTENER_NAME_INSIDE_SSL_KEYSTORE_LOCATION: '/inside.p12',
    KAFKA_INTER_BROKER_PASSWORD: 'of-brokers',
  });
  assert.equal(controller!.securityProtocol, 'SASL_SSL');
  assert.equal(controller!.tls?.clientAuth, 'required');
  assert.deepEqual([...controller!.sasl!.plainUsers], [['user', 'of-brokers']]);
  assert.deepEqual([controller!.tls, controller!.sasl], [inside!.tls, inside!.sasl]);
});

test('a controller listener that the file names gets no protocol by default', () => {
  const listeners = 'INSIDE://:29092,OUTSIDE://:9092,CONTROLLER://:9093';
  assert.throws(
    () => withProtocols('SSL', { KAFKA_LISTENERS: listeners }),
    /CONTROLLER, which has no security protocol/,
  );
});

test("the host names and ports of wurstmeister's image are the listener's", () => {
  const addresses = (variables: Texts) => {
    const { properties } = inImage({ KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181', ...variables });
    return `${properties.get('listeners')!.split(',')[0]} ${properties.get('advertised.listeners')}`;
  };
  const named = { KAFKA_ADVERTISED_HOST_NAME: 'kafka' };
  for (const [variables, expected] of [
    [named, 'PLAINTEXT://:9092 PLAINTEXT://kafka:9092'],
    [{ ...named, KAFKA_ADVERTISED_PORT: '32181' }, 'PLAINTEXT://:9092 PLAINTEXT://kafka:32181'],
    [{ ...named, KAFKA_PORT: '9094' }, 'PLAINTEXT://:9094 PLAINTEXT://kafka:9094'],
    [{ ...named, KAFKA_PORT: 'tcp://10.0.0.1:9094' }, 'PLAINTEXT://:9092 PLAINTEXT://kafka:9092'],
    [{ ...named, KAFKA_LISTENERS: 'PLAINTEXT://0.0.0.0:1' }, 'PLAINTEXT://0.0.0.0:1 PLAINTEXT://kafka:1'],
    [{ ...named, KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://own:1' }, 'PLAINTEXT://:1 PLAINTEXT://own:1'],
    [{ KAFKA_HOST_NAME: '127.0.0.1' }, 'PLAINTEXT://127.0.0.1:9092 PLAINTEXT://127.0.0.1:9092'],
  ] as const) {
    assert.equal(addresses(variables), expected);
  }
  assert.throws(() => addresses({ ...named, KAFKA_ADVERTISED_PORT: 'high' }), /KAFKA_ADVERTISED_PORT/);
  assert.throws(() => addresses({ ...named, KAFKA_SECURITY_INTER_BROKER_PROTOCOL: 'SSL' }), /not advertised/);
});
