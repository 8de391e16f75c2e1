/*
 * Validates changes of settings. Error codes are Kafka's: INVALID_CONFIG for topics and groups, INVALID_REQUEST for
 * brokers. Kafka accepts unknown broker settings; Odradek refuses them with INVALID_CONFIG.
 */

import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { ResolvedBroker } from './broker_settings.ts';
import { applyChanges, type ConfigChange, tableOf } from './config_changes.ts';
import { hasPlaceholder } from './config_providers.ts';
import { type ConfigResource, ConfigResourceType, checkResource } from './config_resource.ts';
import { limitNames } from './group_settings.ts';
import { LISTENER_SETTINGS, lookUpKey, nearestName } from './known_keys.ts';
import { entryOf, type Setting } from './setting.ts';
import { GROUP_DEFAULTS, TOPIC_DEFAULTS } from './synonyms.ts';
import type { BROKER_SETTINGS, Values } from './tables.ts';
import { tieredTopicProblem } from './tier_settings.ts';
import { topicSettings } from './topic_settings.ts';
import { notAllowed, type Properties, shorten, withDefaults } from './values.ts';

interface Cluster {
  /** The settings of this node: they have the limits of groups. */
  readonly broker: ResolvedBroker;
  /** The brokers' defaults for topics, each of which must fit a topic's settings. By default they are this node's. */
  readonly defaultsOfBrokers?: readonly Properties[];
}

interface ProposedChanges extends Cluster {
  readonly resource: ConfigResource;
  readonly changes: readonly ConfigChange[];
  /** The settings of the resource before the changes. */
  readonly current: Properties;
}

/**
 * Checks changes of any resource. For another broker it checks each setting by itself; only that broker can check them
 * together (`DynamicSettings.check`).
 */
export function checkChanges({
  resource,
  changes,
  current,
  ...cluster
}: ProposedChanges): Failure | undefined {
  const refused = checkResource(resource);
  if (refused !== undefined) return refused;
  if (resource.type === ConfigResourceType.BROKER) return checkBrokerChanges(resource.name, changes);
  for (const { name, value } of changes) {
    if (value === null) continue;
    const wrong = checkValue(resource.type, name, value);
    if (wrong !== undefined) return wrong;
  }
  const after = applyChanges(current, changes);
  if (resource.type === ConfigResourceType.TOPIC) return checkTopic(after, cluster);
  if (resource.type === ConfigResourceType.GROUP) return checkGroupTogether(after, cluster.broker.values);
  return undefined;
}

/** Checks the configs of a CreateTopics request. @returns the settings of the new topic */
export function newTopicConfigs(entries: readonly ConfigChange[], cluster: Cluster): Properties | Failure {
  const own = new Map<string, string>();
  for (const { name, value } of entries) {
    if (value === null) return invalid(`${shorten(name)} has no value: leave it out to use the default`);
    if (own.has(name)) return new Failure(Errors.INVALID_REQUEST, `${shorten(name)} is in the request twice`);
    own.set(name, value);
    const wrong = checkValue(ConfigResourceType.TOPIC, name, value);
    if (wrong !== undefined) return wrong;
  }
  return checkTopic(own, cluster) ?? own;
}

const KINDS: Readonly<Record<number, string>> = {
  [ConfigResourceType.TOPIC]: 'topics',
  [ConfigResourceType.GROUP]: 'groups',
  [ConfigResourceType.CLIENT_METRICS]: 'client-metrics subscriptions',
};

function checkValue(type: number, name: string, value: string): Failure | undefined {
  const table = tableOf(type)!;
  const setting = entryOf<Setting>(table, name);
  const ofClients = type === ConfigResourceType.CLIENT_METRICS;
  if (setting === undefined) {
    const advice = adviceFor(type, name, Object.keys(table));
    const code = ofClients ? Errors.INVALID_REQUEST : Errors.INVALID_CONFIG;
    return new Failure(code, `${KINDS[type]} have no setting ${shorten(name)}: ${advice}`);
  }
  if (setting.parse(value) !== undefined) return undefined;
  const outOfRange = ofClients && setting.type === 'int' && /^\s*[+-]?\d+\s*$/.test(value);
  return new Failure(outOfRange ? Errors.INVALID_REQUEST : Errors.INVALID_CONFIG, notAllowed(setting, value));
}

function adviceFor(type: number, name: string, names: readonly string[]): string {
  if (type === ConfigResourceType.TOPIC) {
    const own = Object.entries(TOPIC_DEFAULTS).find(([, brokerName]) => brokerName === name)?.[0];
    if (own !== undefined) return `it is a broker setting; the topic setting is ${own}`;
  }
  const near = nearestName(name, names);
  return near === undefined ? `they have ${names.join(', ')}` : `did you mean ${near}?`;
}

function checkTopic(
  own: Properties,
  { broker, defaultsOfBrokers = [new Map()] }: Cluster,
): Failure | undefined {
  return defaultsOfBrokers
    .map(defaults => checkTopicTogether(withDefaults(own, defaults), broker))
    .find(failed);
}

function checkTopicTogether(own: Properties, broker: ResolvedBroker): Failure | undefined {
  const topic = topicSettings(broker.settings, own);
  const { minCompactionLagMs, maxCompactionLagMs } = topic;
  if (minCompactionLagMs > maxCompactionLagMs) {
    return invalid(
      `min.compaction.lag.ms=${minCompactionLagMs} must not be above max.compaction.lag.ms=${maxCompactionLagMs}`,
    );
  }
  const problem = topic.remoteStorageEnable ? tieredTopicProblem(topic, broker.settings) : undefined;
  return problem === undefined ? undefined : invalid(problem);
}

type BrokerValues = Values<typeof BROKER_SETTINGS>;

/** Settings of a group must be within the broker's limits, and its session longer than a heartbeat. */
function checkGroupTogether(own: Properties, broker: BrokerValues): Failure | undefined {
  for (const [name, text] of own) {
    const { least, most } = boundsOf(name, broker);
    const value = Number(text);
    if (least !== undefined && value < least.value) {
      return invalid(`${name}=${text} must be at least ${least.name}=${least.value}`);
    }
    if (most !== undefined && value > most.value) {
      return invalid(`${name}=${text} must be at most ${most.name}=${most.value}`);
    }
  }
  for (const protocol of ['consumer', 'share', 'streams'] as const) {
    const session = groupNumber(`${protocol}.session.timeout.ms`, own, broker);
    const heartbeat = groupNumber(`${protocol}.heartbeat.interval.ms`, own, broker);
    if (session > heartbeat) continue;
    return invalid(
      `${protocol}.session.timeout.ms=${session} must be above ${protocol}.heartbeat.interval.ms=${heartbeat}`,
    );
  }
  return undefined;
}

interface Bound {
  readonly name: string;
  readonly value: number;
}

/** The broker's limits of a group setting. */
function boundsOf(name: string, broker: BrokerValues): { least: Bound | undefined; most: Bound | undefined } {
  const bound = (boundName: string): Bound | undefined => {
    const value = entryOf<unknown>(broker, boundName);
    return typeof value === 'number' ? { name: boundName, value } : undefined;
  };
  const { least, most } = limitNames(name);
  return { least: bound(least), most: bound(most) };
}

function groupNumber(name: keyof typeof GROUP_DEFAULTS, own: Properties, broker: BrokerValues): number {
  const text = own.get(name);
  return text === undefined ? Number(broker[GROUP_DEFAULTS[name]]) : Number(text);
}

/** Checks each change of broker settings by itself. @param scope the id of a broker, or empty for all brokers */
export function checkBrokerChanges(scope: string, changes: readonly ConfigChange[]): Failure | undefined {
  for (const { name, value } of changes) {
    const wrong = value === null ? undefined : checkBrokerChange(scope, name, value);
    if (wrong !== undefined) return wrong;
  }
  return undefined;
}

/** Checks a single new value: see {@link checkBrokerChanges}. */
export function checkBrokerChange(scope: string, name: string, value: string): Failure | undefined {
  const what = lookUpKey(name);
  if (what.kind === 'tolerated') return undefined;
  if (what.kind === 'unknown') return invalid(`brokers have no setting ${shorten(name)}: ${what.advice}`);
  const { setting, listener } = what;
  // The addresses from which tokens are verified must not be in the hands of users (CVE-2025-27817).
  if (setting.update === 'read-only' && (listener === undefined || setting.name.startsWith('sasl.'))) {
    return refuse(
      `${name} can not be changed while the broker runs: set it in server.properties and restart`,
    );
  }
  if (setting.name.startsWith('ssl.') && listener === undefined) {
    return refuse(`${name} can be changed only for a single listener, as listener.name.<listener>.${name}`);
  }
  const forOneBroker =
    listener === undefined ? setting.update === 'per-broker' : !LISTENER_SETTINGS.has(setting.name);
  if (scope === '' && forOneBroker)
    return refuse(`${name} can be changed only for a single broker: name the broker by its id`);
  if (setting.type === 'password' && hasPlaceholder(value)) {
    return refuse(
      `${name} has a placeholder, but config providers do not resolve settings that are changed at run time: send the value itself, or set it in server.properties and restart`,
    );
  }
  return setting.parse(value) === undefined ? refuse(notAllowed(setting, value, name)) : undefined;
}

function invalid(text: string): Failure {
  return new Failure(Errors.INVALID_CONFIG, text);
}

function refuse(text: string): Failure {
  return new Failure(Errors.INVALID_REQUEST, text);
}
