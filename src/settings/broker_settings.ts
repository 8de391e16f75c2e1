import { asNodeId, type NodeId } from '../model/ids.ts';
import { formatHostPort, type HostPort, type QuorumVoter } from './address.ts';
import { checkBrokerRules } from './broker_rules.ts';
import { type ResolvedListeners, resolveListeners } from './listeners.ts';
import { ownControllerSecurity } from './own_controller_security.ts';
import { checkRoles, isQuorumConfigured } from './role_rules.ts';
import { STORAGE_KEYS, type StorageKey } from './storage.ts';
import { TLS_SETTINGS } from './tables/tls.ts';
import { BROKER_SETTINGS, type BrokerSettingName, camelCase, type Typed, type Values } from './tables.ts';
import { type Problem, type Properties, readValues } from './values.ts';

type ProcessRole = 'broker' | 'controller';

/** Settings that are combined with others: {@link ResolvedSettings} has the results. */
const REPLACED = [
  'process.roles',
  'node.id',
  'broker.id',
  'listeners',
  'advertised.listeners',
  'listener.security.protocol.map',
  'controller.listener.names',
  'inter.broker.listener.name',
  'security.inter.broker.protocol',
  'sasl.mechanism.controller.protocol',
  'sasl.mechanism.inter.broker.protocol',
  'config.providers',
  'sasl.oauthbearer.allowed.urls',
  'sasl.oauthbearer.scope',
  'sasl.oauthbearer.client.credentials.client.id',
  'sasl.oauthbearer.client.credentials.client.secret',
  'sasl.oauthbearer.token.endpoint.url',
  'sasl.enabled.mechanisms',
  'sasl.server.max.receive.size',
  'sasl.server.callback.handler.class',
  'sasl.jaas.config',
  'sasl.oauthbearer.sub.claim.name',
  'sasl.oauthbearer.jwks.endpoint.url',
  'sasl.oauthbearer.jwks.endpoint.refresh.ms',
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.ms',
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms',
  'sasl.oauthbearer.clock.skew.seconds',
  'sasl.oauthbearer.expected.audience',
  'sasl.oauthbearer.allow.unverified.audience',
  'sasl.oauthbearer.expected.issuer',
  'sasl.oauthbearer.allow.unverified.issuer',
  'connections.max.reauth.ms',
  'controller.quorum.voters',
  'controller.quorum.bootstrap.servers',
  'log.dir',
  'log.dirs',
  'cordoned.log.dirs',
  'metadata.log.dir',
  'metadata.log.segment.bytes',
  'internal.metadata.log.segment.bytes',
  'log.retention.ms',
  'log.retention.minutes',
  'log.retention.hours',
  'log.roll.ms',
  'log.roll.hours',
  'log.roll.jitter.ms',
  'log.roll.jitter.hours',
  'log.flush.interval.ms',
] as const satisfies readonly BrokerSettingName[];

/** Values that follow from several settings, as Kafka combines them. */
interface ResolvedSettings extends ResolvedListeners {
  readonly nodeId: NodeId;
  readonly roles: readonly ProcessRole[];
  /** Empty for a dynamic quorum. Port 0 (in a quorum of one) stands for the port of the listener. */
  readonly quorumVoters: readonly QuorumVoter[];
  readonly quorumBootstrapServers: readonly HostPort[];
  readonly logDirs: readonly string[];
  /** The {@link logDirs} that get no new replicas. */
  readonly cordonedLogDirs: readonly string[];
  readonly metadataLogDir: string;
  readonly metadataLogSegmentBytes: number;
  /** -1: keep all records. */
  readonly logRetentionMs: number;
  readonly logRollMs: number;
  readonly logRollJitterMs: number;
  readonly logFlushIntervalMs: number;
}

/**
 * The settings of a broker or controller, with names in camel case and the units of the names. Settings that are
 * `unused` in their table are missing here. Remove the `unused` when you implement one.
 */
export interface BrokerSettings
  extends Typed<typeof BROKER_SETTINGS, (typeof REPLACED)[number] | keyof typeof TLS_SETTINGS | StorageKey>,
    ResolvedSettings {}

export interface ResolvedBroker {
  /** Complete, but valid only if there are no {@link problems}. */
  readonly settings: BrokerSettings;
  /** The value of every setting, also of unused ones, by name. */
  readonly values: Values<typeof BROKER_SETTINGS>;
  /** The texts that were set. If one of `node.id` and `broker.id` was set, both are here. */
  readonly properties: Properties;
  /** Defaults that follow from other settings, by name. They replace those of the table in descriptions. */
  readonly derived: Properties;
  readonly problems: readonly Problem[];
}

/** Each listener has its own values of `ssl.*`. Storage is read from the metadata. */
const REPLACED_NAMES: ReadonlySet<string> = new Set([
  ...REPLACED,
  ...Object.keys(TLS_SETTINGS),
  ...Object.values(STORAGE_KEYS),
]);

const TYPED_NAMES = Object.values(BROKER_SETTINGS)
  .filter(({ name, unused }) => unused === undefined && !REPLACED_NAMES.has(name))
  .map(({ name }) => [name as BrokerSettingName, camelCase(name)] as const);

/**
 * Parses and combines settings, and collects all problems.
 * @param hostname the name of this machine for other machines: advertised for listeners on every interface
 */
export function resolveBrokerSettings(properties: Properties, hostname: string): ResolvedBroker {
  const named = withNodeId(properties);
  const derived = deriveDefaults(named);
  const read = readValues(BROKER_SETTINGS, named, derived);
  const { values } = read;
  const problems = read.problems.filter(({ keys }) => properties.has('broker.id') || keys[0] !== 'broker.id');
  const { problems: listenerProblems, ...listeners } = resolveListeners({
    values,
    properties: named,
    hostname,
  });
  const resolved = { ...listeners, ...resolve(values) };
  const wrong = new Set(problems.flatMap(problem => problem.keys));
  const between = [
    ...listenerProblems,
    ...checkRoles(values, named, resolved),
    ...checkBrokerRules(values, named, resolved),
  ].filter(problem => !problem.keys.some(key => wrong.has(key)));
  const settings: Record<string, unknown> = Object.assign(Object.create(null), resolved);
  for (const [name, typedName] of TYPED_NAMES) settings[typedName] = values[name];
  return {
    // V8 keeps an object that got its fields one by one as a hash table, but not its copy.
    settings: Object.freeze({ ...settings }) as unknown as BrokerSettings,
    values,
    properties: named,
    derived,
    problems: [...problems, ...between],
  };
}

/** If only one of `node.id` and `broker.id` is set, it counts for both. In old versions broker.id=-1 meant any free id. */
function withNodeId(properties: Properties): Properties {
  const [nodeId, brokerId] = [properties.get('node.id'), properties.get('broker.id')];
  if (nodeId !== undefined && brokerId === undefined) return new Map([...properties, ['broker.id', nodeId]]);
  if (nodeId !== undefined || brokerId === undefined || brokerId.trim() === '-1') return properties;
  return new Map([...properties, ['node.id', brokerId]]);
}

/**
 * Adds a controller listener to the `listeners` of a node that is its own quorum, if it lacks one. Only further brokers
 * of this machine connect to it, and need to know its port.
 */
export function withOwnController(properties: Properties): Properties {
  const text = properties.get('listeners');
  const listeners = text === undefined ? undefined : BROKER_SETTINGS.listeners.parse(text);
  if (listeners === undefined || isQuorumConfigured(properties)) return properties;
  const { values } = readValues(QUORUM_SETTINGS, properties);
  const [own, ...others] = values['controller.listener.names'];
  if (others.length > 0 || listeners.some(({ name }) => name === own!.toUpperCase())) return properties;
  const isAlone = values['num.brokers'] === 1;
  const port = isAlone ? 0 : Math.max(...listeners.map(each => each.port)) + 1;
  // Further brokers read the user's settings, and would not know derived ones.
  const security = isAlone ? ownControllerSecurity(properties, own!) : [];
  return new Map([...properties, ...security, ['listeners', `${text},${own}://127.0.0.1:${port}`]]);
}

/**
 * Without `listeners` a node listens on loopback. Without `process.roles` and voters it is the only voter of its own
 * quorum; if `process.roles` is set, the configuration describes a cluster and has to name the voters.
 */
function deriveDefaults(properties: Properties): Properties {
  const derived = new Map<string, string>();
  const { values } = readValues(QUORUM_SETTINGS, properties);
  const roles = values['process.roles'];
  const controllerName = values['controller.listener.names'][0]!.toUpperCase();
  if (!properties.has('listeners')) {
    const listeners: string[] = [];
    if (roles.includes('broker')) listeners.push('PLAINTEXT://127.0.0.1:9092');
    if (roles.includes('controller')) listeners.push(`${controllerName}://127.0.0.1:9093`);
    derived.set('listeners', listeners.join(','));
  }
  if (!isQuorumConfigured(properties)) {
    const { listeners } = readValues(QUORUM_SETTINGS, properties, derived).values;
    const own = listeners.find(listener => listener.name === controllerName);
    if (own !== undefined) {
      const host = ['', '0.0.0.0', '::'].includes(own.host) ? '127.0.0.1' : own.host;
      derived.set(
        'controller.quorum.voters',
        `${values['node.id']}@${formatHostPort({ host, port: own.port })}`,
      );
    }
  }
  return derived;
}

const QUORUM_SETTINGS = {
  'process.roles': BROKER_SETTINGS['process.roles'],
  'node.id': BROKER_SETTINGS['node.id'],
  'num.brokers': BROKER_SETTINGS['num.brokers'],
  'controller.listener.names': BROKER_SETTINGS['controller.listener.names'],
  listeners: BROKER_SETTINGS.listeners,
};

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

function resolve(values: Values<typeof BROKER_SETTINGS>) {
  const logDirs = values['log.dirs'] ?? values['log.dir'];
  const cordoned = values['cordoned.log.dirs'];
  const minutes = values['log.retention.minutes'];
  const retentionMs =
    values['log.retention.ms'] ??
    (minutes === undefined ? values['log.retention.hours'] * HOUR_MS : minutes * MINUTE_MS);
  return {
    nodeId: asNodeId(values['node.id']),
    roles: values['process.roles'] as readonly ProcessRole[],
    quorumVoters: values['controller.quorum.voters'],
    quorumBootstrapServers: values['controller.quorum.bootstrap.servers'],
    logDirs,
    cordonedLogDirs: cordoned.includes('*') ? logDirs : cordoned,
    metadataLogDir: values['metadata.log.dir'] ?? logDirs[0]!,
    metadataLogSegmentBytes:
      values['internal.metadata.log.segment.bytes'] ?? values['metadata.log.segment.bytes'],
    logRetentionMs: retentionMs < 0 ? -1 : retentionMs,
    logRollMs: values['log.roll.ms'] ?? values['log.roll.hours'] * HOUR_MS,
    logRollJitterMs: values['log.roll.jitter.ms'] ?? values['log.roll.jitter.hours'] * HOUR_MS,
    logFlushIntervalMs: values['log.flush.interval.ms'] ?? values['log.flush.scheduler.interval.ms'],
  } satisfies Omit<ResolvedSettings, keyof ResolvedListeners>;
}
