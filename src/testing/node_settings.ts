import type { ClusterOptions, Settings } from './api.ts';

export const FOLDER_IN_MEMORY = '/data';
export const CLIENT_LISTENER = 'PLAINTEXT';
export const NODE_LISTENER = 'NODES';
/** Ports in the simulated network. They must differ from those for clients, which may well be 9092 and 9093. */
export const NODE_PORT = 92;
const CONTROLLER_PORT = 93;
const MOST_REPLICAS = 3;
const TRASH_BYTES = 16 * 1024 ** 2;
const HEARTBEAT_MS = 1_000;
const MIN_HEARTBEAT = 'group.consumer.min.heartbeat.interval.ms';

/** The host name of a node in the network between nodes. */
export const hostOf = (id: number): string => `node-${id}`;

export interface ClusterShape {
  readonly brokers: number;
  /** Ids of the voters of the quorum. */
  readonly voters: readonly number[];
  readonly settings: Settings;
  readonly tls: ClusterOptions['tls'];
  readonly hasAcls: boolean;
  /** The passwords of users; undefined if clients need no login. */
  readonly users: Readonly<Record<string, string>> | undefined;
}

/** `key=value` lines. */
function settingLines(settings: Settings): string[] {
  return Object.entries(settings)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key}=${Array.isArray(value) ? value.join(',') : value}`);
}

/** The settings of a node as `key=value`. Those of the user come last and override the others. */
export function nodeSettings(
  id: number,
  { brokers, hasAcls, settings, tls, users, voters }: ClusterShape,
  { folder, port }: { readonly folder: string; readonly port: number },
): string[] {
  const host = hostOf(id);
  const replicas = Math.min(MOST_REPLICAS, brokers);
  const inSync = Math.min(2, replicas);
  const isBroker = id <= brokers;
  const isVoter = voters.includes(id);
  const listeners = [
    ...(isBroker ? [`${CLIENT_LISTENER}://127.0.0.1:${port}`, `NODES://${host}:${NODE_PORT}`] : []),
    ...(isVoter ? [`CONTROLLER://${host}:${CONTROLLER_PORT}`] : []),
  ];
  return [
    `process.roles=${[...(isBroker ? ['broker'] : []), ...(isVoter ? ['controller'] : [])].join(',')}`,
    `node.id=${id}`,
    `controller.quorum.voters=${voters.map(voter => `${voter}@${hostOf(voter)}:${CONTROLLER_PORT}`).join(',')}`,
    `listeners=${listeners.join(',')}`,
    `listener.security.protocol.map=${CLIENT_LISTENER}:${users === undefined ? '' : 'SASL_'}${tls ? 'SSL' : 'PLAINTEXT'},NODES:PLAINTEXT,CONTROLLER:PLAINTEXT`,
    ...(isBroker ? ['inter.broker.listener.name=NODES'] : []),
    'controller.listener.names=CONTROLLER',
    `log.dirs=${folder}`,
    // An fsync costs nothing there.
    ...(folder === FOLDER_IN_MEMORY ? ['log.journal.bytes=0'] : []),
    `default.replication.factor=${replicas}`,
    `min.insync.replicas=${inSync}`,
    `offsets.topic.replication.factor=${replicas}`,
    `transaction.state.log.replication.factor=${replicas}`,
    `transaction.state.log.min.isr=${inSync}`,
    // Kafka's default of 50 partitions for internal topics only costs time in a test.
    'offsets.topic.num.partitions=3',
    'transaction.state.log.num.partitions=3',
    'group.initial.rebalance.delay.ms=0',
    // librdkafka learns of a rebalance only at this interval.
    `group.consumer.heartbeat.interval.ms=${Math.max(HEARTBEAT_MS, Number(settings[MIN_HEARTBEAT]) || 0)}`,
    `${MIN_HEARTBEAT}=${HEARTBEAT_MS}`,
    // Fake timers may give records any date.
    `log.message.timestamp.after.max.ms=${Number.MAX_SAFE_INTEGER}`,
    // Short timeouts, because requests between nodes never leave this process.
    'broker.heartbeat.interval.ms=100',
    'broker.session.timeout.ms=600',
    'controller.quorum.election.timeout.ms=150',
    'controller.quorum.election.backoff.max.ms=100',
    'controller.quorum.fetch.timeout.ms=600',
    // A test that restarts a broker would wait for the heartbeats of its consumers.
    'controlled.shutdown.linger.ms=0',
    // The disks may be in memory.
    `trash.max.bytes=${TRASH_BYTES}`,
    // Tests cause faults on purpose.
    'alerts.log.enable=false',
    ...(users === undefined ? [] : loginSettings(users)),
    ...(hasAcls ? ['authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer'] : []),
    ...(tls
      ? [
          'ssl.keystore.type=PEM',
          `ssl.keystore.key=${Buffer.from(tls.key)}`,
          `ssl.keystore.certificate.chain=${Buffer.from(tls.cert)}`,
        ]
      : []),
    // The disk of a node has no files of the user.
    ...settingLines(settings).filter(line => !line.startsWith('alerts.rules.file=')),
    // Nodes and helpers do not authenticate. Clients must, so none of them is anonymous.
    ...(users === undefined
      ? []
      : [`super.users=${[settings['super.users'] || [], 'User:ANONYMOUS'].flat().join(';')}`]),
  ];
}

function loginSettings(users: Readonly<Record<string, string>>): string[] {
  const quoted = (text: string) => `"${text.replace(/["\\]/g, '\\$&')}"`;
  const logins = Object.entries(users).map(
    ([name, password]) => `${quoted(`user_${name}`)}=${quoted(password)}`,
  );
  const module = 'org.apache.kafka.common.security.plain.PlainLoginModule';
  return [
    'sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
    `listener.name.${CLIENT_LISTENER.toLowerCase()}.plain.sasl.jaas.config=${module} required ${logins.join(' ')};`,
  ];
}
