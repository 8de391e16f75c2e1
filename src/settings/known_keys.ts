/*
 * Keys that server.properties may contain besides settings: those in files of Kafka's users. Misspelt keys are refused.
 */

import { SASL_MECHANISMS } from '../model/security.ts';
import { entryOf, type Setting } from './setting.ts';
import { TOPIC_DEFAULTS } from './synonyms.ts';
import { BUILT_IN_TIER } from './tables/unused.ts';
import { BROKER_SETTINGS } from './tables.ts';

/** The meaning of a key. */
export type KnownKey =
  /** A setting, or its value for a single listener. */
  | { readonly kind: 'setting'; readonly setting: Setting; readonly listener?: string }
  /** Not a setting, but accepted; `why` tells why it has no effect. */
  | { readonly kind: 'tolerated'; readonly why: string }
  /** Refused; `advice` tells what may have been intended. */
  | { readonly kind: 'unknown'; readonly advice: string };

const ZOOKEEPER = 'there is no ZooKeeper: the controllers store the metadata';
const REMOVED = 'Kafka has removed it';
const FORMATS = 'only the record format of Kafka 4 is supported';
const PLUGIN = 'it belongs to a plugin, and Java classes can not be loaded';
const RUN_TIME_QUOTAS = 'use the quotas of users and clients, which are set at run time';

/** Settings of earlier versions of Kafka that many files still have, and that can be ignored safely. */
const REMOVED_KEYS: Readonly<Record<string, string>> = {
  'auto.include.jmx.reporter': REMOVED,
  'broker.id.generation.enable': REMOVED,
  'control.plane.listener.name': REMOVED,
  'controlled.shutdown.max.retries': REMOVED,
  'controlled.shutdown.retry.backoff.ms': REMOVED,
  'delegation.token.master.key': 'its name is delegation.token.secret.key now',
  'eligible.leader.replicas.enable': 'eligible leader replicas are always on',
  'group.coordinator.new.enable': 'there is only one group coordinator',
  'group.share.enable': 'the feature share.version turns share groups on',
  'group.share.max.groups': REMOVED,
  'inter.broker.protocol.version': FORMATS,
  'leader.imbalance.per.broker.percentage': REMOVED,
  'log.message.downconversion.enable': FORMATS,
  'log.message.format.version': FORMATS,
  'log.message.timestamp.difference.max.ms': 'use log.message.timestamp.before.max.ms and .after.max.ms',
  'logs.dir': 'a node writes its log to stderr',
  'offsets.commit.required.acks': 'offset commits always wait for all in-sync replicas',
  'reserved.broker.max.id': REMOVED,
};

/** Prefixes of keys that belong to plugins and other products. */
const TOLERATED_PREFIXES: readonly (readonly [string, string])[] = [
  ['zookeeper.', ZOOKEEPER],
  ['password.encoder.', 'there is no ZooKeeper to store passwords in'],
  ['config.providers.', 'it belongs to no built-in provider that config.providers names'],
  ['rsm.config.', BUILT_IN_TIER],
  ['rlmm.config.', BUILT_IN_TIER],
  ['confluent.', PLUGIN],
  ['strimzi.', PLUGIN],
  ['oauth.', PLUGIN],
  ['cruise.control.', PLUGIN],
  ['prometheus.metrics.reporter.', PLUGIN],
  ['kafka.csv.metrics.', PLUGIN],
  ['client.quota.callback.', PLUGIN],
];

/** Old keys that were replaced by others. They are refused, because ignoring them would surprise. */
const MOVED: Readonly<Record<string, string>> = {
  port: 'use listeners, as PLAINTEXT://host:port',
  'host.name': 'use listeners, as PLAINTEXT://host:port',
  'advertised.port': 'use advertised.listeners, as PLAINTEXT://host:port',
  'advertised.host.name': 'use advertised.listeners, as PLAINTEXT://host:port',
  'quota.producer.default': RUN_TIME_QUOTAS,
  'quota.consumer.default': RUN_TIME_QUOTAS,
};

const LISTENER_KEY = /^listener\.name\.([^.]+)\.(.+)$/;

/** Finds the meaning of a key in the configuration of a broker. */
export function lookUpKey(key: string): KnownKey {
  const setting = entryOf<Setting>(BROKER_SETTINGS, key);
  if (setting !== undefined) return { kind: 'setting', setting };
  const ofListener = LISTENER_KEY.exec(key);
  if (ofListener !== null) return lookUpListenerKey(ofListener[1]!, ofListener[2]!);
  const why =
    entryOf(REMOVED_KEYS, key) ?? TOLERATED_PREFIXES.find(([prefix]) => key.startsWith(prefix))?.[1];
  if (why !== undefined) return { kind: 'tolerated', why };
  return { kind: 'unknown', advice: adviceFor(key) };
}

const MECHANISM_KEY = new RegExp(`^(?:${[...SASL_MECHANISMS, 'GSSAPI'].join('|').toLowerCase()})\\.`);

/**
 * `listener.name.<listener>.<key>` or, for SASL, `listener.name.<listener>.<mechanism>.<key>`. A key with a mistake is
 * refused: without its setting, the listener could be open to everyone.
 */
function lookUpListenerKey(listener: string, rest: string): KnownKey {
  const name = rest.toLowerCase().replace(MECHANISM_KEY, '');
  const setting = entryOf<Setting>(BROKER_SETTINGS, name);
  const written = `listener.name.${listener}.${rest}`;
  if (setting === undefined) {
    const near = nearestName(name, Object.keys(BROKER_SETTINGS));
    if (near === undefined) return { kind: 'tolerated', why: PLUGIN };
    return {
      kind: 'unknown',
      advice: `did you mean ${written.slice(0, -name.length).toLowerCase()}${near}?`,
    };
  }
  if (written === written.toLowerCase()) return { kind: 'setting', setting, listener };
  return { kind: 'unknown', advice: `write it in lower case, as ${written.toLowerCase()}` };
}

/** Settings of single listeners that can be changed for all brokers at once. */
export const LISTENER_SETTINGS: ReadonlySet<string> = new Set([
  'max.connections',
  'max.connection.creation.rate',
]);

/** Whether a setting can be set for a single listener. */
export function isPerListener(name: string): boolean {
  return LISTENER_SETTINGS.has(name) || /^(?:ssl|sasl)\.|^connections\.max\.reauth\.ms$/.test(name);
}

function adviceFor(key: string): string {
  const moved = entryOf(MOVED, key);
  if (moved !== undefined) return moved;
  const brokers = entryOf<string>(TOPIC_DEFAULTS, key);
  if (brokers !== undefined) return `it is a topic setting; set its default with ${brokers}`;
  const near = nearestName(key, Object.keys(BROKER_SETTINGS));
  return near === undefined ? 'no setting has a similar name' : `did you mean ${near}?`;
}

/** The most similar name; undefined if none is similar enough. */
export function nearestName(name: string, names: readonly string[]): string | undefined {
  let nearest: string | undefined;
  let least = Math.min(4, Math.floor(name.length / 4)) + 1;
  const folded = name.toLowerCase().replaceAll(/[_-]/g, '.');
  for (const other of names) {
    if (Math.abs(other.length - folded.length) >= least) continue;
    const distance = editDistance(folded, other);
    if (distance < least) {
      least = distance;
      nearest = other;
    }
  }
  return nearest;
}

/** The number of letters to insert, remove, replace or swap to turn one text into the other. */
function editDistance(left: string, right: string): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: right.length + 1 }, (_, index) => index);
  for (let i = 1; i <= left.length; i++) {
    const row = [i];
    for (let j = 1; j <= right.length; j++) {
      const same = left[i - 1] === right[j - 1];
      let least = Math.min(last[j]! + 1, row[j - 1]! + 1, last[j - 1]! + (same ? 0 : 1));
      const swapped = i > 1 && j > 1 && left[i - 1] === right[j - 2] && left[i - 2] === right[j - 1];
      if (swapped) least = Math.min(least, beforeLast[j - 2]! + 1);
      row.push(least);
    }
    beforeLast = last;
    last = row;
  }
  return last[right.length]!;
}
