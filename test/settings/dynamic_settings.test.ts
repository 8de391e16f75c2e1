import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failed } from '../../src/model/failure.ts';
import type { BrokerSettings } from '../../src/settings/broker_settings.ts';
import { loadConfiguration } from '../../src/settings/configuration.ts';
import { DynamicSettings } from '../../src/settings/dynamic_settings.ts';
import type { Table } from '../../src/settings/setting.ts';
import { isStorage } from '../../src/settings/storage.ts';
import { BROKER_SETTINGS } from '../../src/settings/tables.ts';
import { topicSettings } from '../../src/settings/topic_settings.ts';

function nodeWith(...overrides: string[]): DynamicSettings {
  const configuration = loadConfiguration({ overrides, hostname: 'host' });
  if (!('settings' in configuration)) return assert.fail(configuration.join('\n'));
  return new DynamicSettings(configuration);
}

const layer = (entries: Record<string, string>) => new Map(Object.entries(entries));

test('a value for one broker takes precedence over one for all, and that over the configuration', () => {
  const node = nodeWith('message.max.bytes=1');
  assert.equal(node.current.messageMaxBytes, 1);
  assert.deepEqual(node.replace({ cluster: layer({ 'message.max.bytes': '2' }) }), []);
  assert.equal(node.current.messageMaxBytes, 2);
  node.replace({ broker: layer({ 'message.max.bytes': '3' }) });
  assert.equal(node.current.messageMaxBytes, 3);
  assert.equal(topicSettings(node.current, new Map()).maxMessageBytes, 3);
  node.replace({ broker: new Map() });
  assert.equal(node.current.messageMaxBytes, 2);
  node.replace({ cluster: new Map() });
  assert.equal(node.current.messageMaxBytes, 1);
});

test('a value in one unit replaces one in another unit', () => {
  const node = nodeWith('log.retention.minutes=1', 'log.retention.hours=2');
  node.replace({ cluster: layer({ 'log.retention.ms': '7' }) });
  assert.equal(node.current.logRetentionMs, 7);
  node.replace({ cluster: new Map() });
  assert.equal(node.current.logRetentionMs, 60_000);
});

test('stored state leaves the settings object alone, with the tokens and certificates that are cached by it', () => {
  const node = nodeWith();
  const withState = (state: string, maxBytes = '5') => ({
    broker: layer({ 'alerts.state': state, 'message.max.bytes': maxBytes }),
  });
  node.replace(withState('a'));
  const before = node.current;
  node.replace(withState('b'));
  node.replace({ cluster: layer({ 'alerts.state': 'c' }) });
  assert.ok(node.current === before);
  assert.equal(node.resolved.properties.get('alerts.state'), 'b');
  node.replace(withState('d', '6'));
  assert.equal(node.current.messageMaxBytes, 6);
});

test('subscribers are called only for their settings', () => {
  const node = nodeWith();
  const heard: [BrokerSettings, BrokerSettings][] = [];
  const unsubscribe = node.subscribe(
    ['messageMaxBytes', 'logCleanupPolicy', 'maxConnectionsPerIpOverrides'],
    (...both) => heard.push(both),
  );
  const before = node.current;
  node.replace({ broker: layer({ 'log.index.interval.bytes': '5', 'log.cleanup.policy': 'delete' }) });
  assert.equal(heard.length, 0);
  node.replace({ broker: layer({ 'log.cleanup.policy': 'compact' }) });
  assert.equal(heard.length, 1);
  assert.deepEqual(
    heard[0]?.map(settings => settings.logCleanupPolicy),
    [['compact'], ['delete']],
  );
  node.replace({
    broker: layer({ 'log.cleanup.policy': 'compact', 'max.connections.per.ip.overrides': 'a:1' }),
  });
  assert.equal(heard.length, 2);
  node.replace({
    broker: layer({ 'log.cleanup.policy': 'compact', 'max.connections.per.ip.overrides': 'a:1' }),
  });
  assert.equal(heard.length, 2);
  unsubscribe();
  node.replace({ broker: new Map() });
  assert.equal(heard.length, 2);
  assert.deepEqual(node.current, before);
});

test('subscribers may subscribe and unsubscribe during a call', () => {
  const node = nodeWith();
  const heard: string[] = [];
  const leave = node.subscribe(['messageMaxBytes'], () => {
    heard.push('first');
    leave();
    node.subscribe(['messageMaxBytes'], () => heard.push('late'));
  });
  node.replace({ broker: layer({ 'message.max.bytes': '3' }) });
  node.replace({ broker: layer({ 'message.max.bytes': '4' }) });
  assert.deepEqual(heard, ['first', 'late']);
});

test('listeners can be added at run time', () => {
  const node = nodeWith();
  const listeners = 'PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093,INSIDE://127.0.0.1:9094';
  const protocols = 'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,INSIDE:PLAINTEXT';
  assert.deepEqual(
    node.replace({ broker: layer({ listeners, 'listener.security.protocol.map': protocols }) }),
    [],
  );
  assert.deepEqual(
    node.current.advertisedListeners.map(listener => listener.name),
    ['PLAINTEXT', 'INSIDE'],
  );
});

test('settings that can not be set at run time are ignored', () => {
  const node = nodeWith();
  const leftOut = node.replace({
    cluster: layer({ 'node.id': '3', 'message.max.bytes': 'x', listeners: 'PLAINTEXT://:1', nonsense: '1' }),
    broker: layer({ 'log.index.interval.bytes': '5' }),
  });
  assert.equal(leftOut.length, 4);
  assert.match(leftOut[0]!, /node.id can not be changed/);
  assert.match(leftOut[3]!, /no setting nonsense/);
  assert.deepEqual([...node.layers.cluster], []);
  assert.equal(node.current.logIndexIntervalBytes, 5);
});

test('settings that contradict each other are ignored', () => {
  const node = nodeWith();
  const leftOut = node.replace({
    broker: layer({ 'max.connections.per.ip': '0', 'message.max.bytes': '5' }),
    cluster: layer({ 'log.cleaner.min.compaction.lag.ms': '5', 'log.cleaner.max.compaction.lag.ms': '4' }),
  });
  assert.deepEqual(leftOut, [
    'log.cleaner.min.compaction.lag.ms=5 must not be above log.cleaner.max.compaction.lag.ms=4',
    'max.connections.per.ip=0 refuses all connections: allow some in max.connections.per.ip.overrides',
  ]);
  assert.equal(node.current.messageMaxBytes, 5);
  assert.equal(node.current.maxConnectionsPerIp, 10_000);
  assert.deepEqual(node.resolved.problems, []);
});

test('check considers the other layers and changes nothing', () => {
  const node = nodeWith();
  node.replace({ cluster: layer({ 'log.cleaner.max.compaction.lag.ms': '4' }) });
  const before = node.current;
  const refused = node.propose('broker', layer({ 'log.cleaner.min.compaction.lag.ms': '5' }));
  assert.match(String(refused), /^INVALID_REQUEST: log.cleaner.min.compaction.lag.ms=5 must not be above/);
  assert.equal(failed(node.propose('cluster', layer({ 'log.cleaner.min.compaction.lag.ms': '5' }))), false);
  assert.match(
    String(node.propose('broker', layer({ listeners: 'PLAINTEXT://:1' }))),
    /CONTROLLER, which is not in listeners/,
  );
  assert.equal(node.current, before);
});

/** For each dynamic setting one of these is allowed and not the default. */
const VALUES = [
  'true',
  'false',
  '60000000',
  '2000000',
  '3000',
  '2',
  '0.25',
  'compact',
  'gzip',
  'LogAppendTime',
];
const OTHER_VALUES = ['warning', 'first', 'off', '10.0.0.1:2', '{}'];
/** Settings whose values depend on other settings. */
const TOGETHER =
  /^(listeners|listener\.security\.protocol\.map|cordoned\.log\.dirs|sasl\..*|group\..*\.assignment\.interval\.ms)$/;

test('every dynamic setting takes effect when it changes', () => {
  const dynamic = Object.values(BROKER_SETTINGS as Table).filter(
    ({ name, update, unused }) =>
      update !== 'read-only' &&
      unused === undefined &&
      !TOGETHER.test(name) &&
      // Providers must have no effect at run time.
      name !== 'config.providers' &&
      // These can change for a single listener only.
      !name.startsWith('ssl.'),
  );
  assert.ok(dynamic.length > 50);
  for (const { name, update, parse, defaultText } of dynamic) {
    const value = [...VALUES, ...OTHER_VALUES].find(
      text => parse(text) !== undefined && text !== defaultText,
    );
    assert.ok(value !== undefined, `a value for ${name}`);
    const node = nodeWith();
    // Storage is not among the current settings.
    const inForce = () => (isStorage(name) ? node.resolved.values : node.current);
    const before = inForce();
    const own = layer({ [name]: value });
    assert.deepEqual(node.replace(update === 'per-broker' ? { broker: own } : { cluster: own }), [], name);
    assert.notDeepEqual(inForce(), before, name);
    node.replace({ broker: new Map(), cluster: new Map() });
    assert.deepEqual(inForce(), before, name);
  }
});

test('the TLS settings of a listener can change', () => {
  const node = nodeWith('listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:PLAINTEXT');
  const seen: (string | undefined)[] = [];
  node.subscribe(['listeners'], ({ listeners }) => seen.push(listeners[0]!.tls?.keystore.location));
  const name = 'listener.name.plaintext.ssl.keystore.location';
  assert.deepEqual(node.replace({ broker: layer({ [name]: '/new.pem' }) }), []);
  assert.deepEqual(seen, ['/new.pem']);
});
