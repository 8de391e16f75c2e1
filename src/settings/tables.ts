/*
 * All settings of brokers, topics, groups and client-metrics subscriptions. Names, types, defaults, ranges, importance
 * and update modes are those of Kafka 4.4, except for entries with `ours`. Some numbers have a limit that Kafka lacks,
 * because a node would not work without it (an interval of 0).
 *
 * These defaults differ, so that a node starts without a configuration and a dead node is noticed sooner:
 * `process.roles`, `node.id`, `listeners`, `controller.listener.names` (a single node on 127.0.0.1:9092 and 9093),
 * `log.dir` (`./data`), `broker.heartbeat.interval.ms` (400), `broker.session.timeout.ms` (2000).
 *
 * Kafka has no limit for connections. Here the defaults of `max.connections`, `max.connections.per.ip` and
 * `max.connection.creation.rate` are above what clusters need, so that a client can't use up the memory of a node.
 *
 * The replication factors of internal topics are 3, as in Kafka, but with fewer brokers such a topic gets a replica on
 * each.
 */

import type { Entry, Table, ValueOf } from './setting.ts';
import { ALERT_SETTINGS } from './tables/alerts.ts';
import { BACKUP_SETTINGS } from './tables/backup.ts';
import { CLEANER_SETTINGS } from './tables/cleaner.ts';
import { CONSOLE_SETTINGS } from './tables/console.ts';
import { GROUP_COORDINATOR_SETTINGS } from './tables/groups.ts';
import { LOG_SETTINGS } from './tables/log.ts';
import { METRIC_SETTINGS } from './tables/metrics.ts';
import { MONITORING_SETTINGS } from './tables/monitoring.ts';
import { NETWORK_SETTINGS } from './tables/network.ts';
import { QUORUM_SETTINGS } from './tables/quorum.ts';
import { QUOTA_SETTINGS } from './tables/quotas.ts';
import { REPLICATION_SETTINGS } from './tables/replication.ts';
import { SASL_SETTINGS } from './tables/sasl.ts';
import { SECURITY_SETTINGS } from './tables/security.ts';
import { SHARE_SETTINGS } from './tables/share.ts';
import { TIERING_SETTINGS } from './tables/tiering.ts';
import { TLS_SETTINGS } from './tables/tls.ts';
import { TRANSACTION_SETTINGS } from './tables/transactions.ts';

export { CLIENT_METRICS_SETTINGS } from './tables/client_metrics.ts';
export { GROUP_SETTINGS } from './tables/group.ts';
export { TOPIC_SETTINGS } from './tables/topic.ts';

export const BROKER_SETTINGS = joined(
  QUORUM_SETTINGS,
  NETWORK_SETTINGS,
  LOG_SETTINGS,
  CLEANER_SETTINGS,
  BACKUP_SETTINGS,
  REPLICATION_SETTINGS,
  GROUP_COORDINATOR_SETTINGS,
  SHARE_SETTINGS,
  TRANSACTION_SETTINGS,
  QUOTA_SETTINGS,
  METRIC_SETTINGS,
  MONITORING_SETTINGS,
  ALERT_SETTINGS,
  CONSOLE_SETTINGS,
  SECURITY_SETTINGS,
  TLS_SETTINGS,
  SASL_SETTINGS,
  TIERING_SETTINGS,
);

type Joined<Tables> = Tables extends readonly [infer First, ...infer Rest] ? First & Joined<Rest> : unknown;

function joined<Tables extends readonly Table[]>(...tables: Tables): Joined<Tables> {
  // V8 would make a new hidden class for each field of a plain object.
  return Object.assign(Object.create(null), ...tables);
}

export type BrokerSettingName = keyof typeof BROKER_SETTINGS;

/** `log.segment.bytes` becomes `logSegmentBytes`. */
type CamelCase<Name extends string> = Name extends `${infer Head}.${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : Name;

/** The names of the settings that have an effect. */
type InForce<T extends Table> = {
  [Name in keyof T]: T[Name] extends Entry<unknown, false> ? never : Name;
}[keyof T] &
  string;

/** The values of a table by name; defaults for unset ones. */
export type Values<T extends Table> = { readonly [Name in keyof T]: ValueOf<T[Name]> };

/** The values of the settings that have an effect, without `Replaced`, with names in camel case. */
export type Typed<T extends Table, Replaced extends keyof T> = {
  readonly [Name in Exclude<InForce<T>, Replaced> as CamelCase<Name>]: ValueOf<T[Name]>;
};

export function camelCase<Name extends string>(name: Name): CamelCase<Name> {
  // A start converts hundreds of names, and would take twice as long for that with a regular expression.
  let converted = '';
  let from = 0;
  for (let dot = name.indexOf('.'); dot >= 0 && dot < name.length - 1; dot = name.indexOf('.', from)) {
    converted += name.slice(from, dot) + name.charAt(dot + 1).toUpperCase();
    from = dot + 2;
  }
  return (converted + name.slice(from)) as CamelCase<Name>;
}
