import assert from 'node:assert/strict';
import type { ClientTimeouts } from '../../src/client/client_options.ts';
import { ClusterClient } from '../../src/client/cluster_client.ts';
import type { ClientSecurity, SaslLogin } from '../../src/model/security.ts';
import { clientTls } from '../../src/settings/tls_settings.ts';
import { SimulatedClock } from '../../src/simulation/simulated_clock.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { BROKER_PORT, type ClusterWorld, CONTROLLER_PORT, type Machine } from './cluster_world.ts';

const SECURE_PORT = 9192;
const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required';
const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule required';

export const ADMIN = { mechanism: 'SCRAM-SHA-512', username: 'admin', password: 'admin-secret' } as const;

/** The simulated network does not read the certificates. */
const CERTIFICATES = ['ssl.keystore.location=/node.p12', 'ssl.keystore.password=changeit'];

const AUTHORIZER = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  // Controllers without a login know the nodes as ANONYMOUS.
  `super.users=User:${ADMIN.username};User:quorum;User:ANONYMOUS`,
];

/** The steps in which Kafka's documentation secures a running cluster, each a restart of all nodes. */
export type Step = 'plain' | 'both' | 'secured between brokers' | 'secured' | 'with rights';

/**
 * The settings of a node in a step. Brokers log in with SCRAM. With `hasSecureQuorum` controllers do so with PLAIN, and an
 * authorizer checks everybody's rights.
 */
export function securitySettings(
  { host, roles }: Machine,
  step: Step,
  { hasSecureQuorum = false }: { readonly hasSecureQuorum?: boolean } = {},
): string[] {
  const isClosed = step === 'secured' || step === 'with rights';
  const listeners = [
    ...(isClosed ? [] : [`PLAINTEXT://${host}:${BROKER_PORT}`]),
    ...(step === 'plain' ? [] : [`SECURE://${host}:${SECURE_PORT}`]),
  ];
  if (roles.includes('controller')) listeners.push(`CONTROLLER://${host}:${CONTROLLER_PORT}`);
  const quorum = hasSecureQuorum ? 'SASL_SSL' : 'PLAINTEXT';
  const isBetweenBrokers = isClosed || step === 'secured between brokers';
  return [
    `listeners=${listeners.join(',')}`,
    `listener.security.protocol.map=CONTROLLER:${quorum},PLAINTEXT:PLAINTEXT,SECURE:SASL_SSL`,
    `inter.broker.listener.name=${isBetweenBrokers ? 'SECURE' : 'PLAINTEXT'}`,
    ...(step === 'plain' ? [] : [`first.admin=${ADMIN.username}:${ADMIN.password}`]),
    `sasl.enabled.mechanisms=${ADMIN.mechanism}`,
    `sasl.mechanism.inter.broker.protocol=${ADMIN.mechanism}`,
    `listener.name.secure.scram-sha-512.sasl.jaas.config=${SCRAM} username="${ADMIN.username}" password="${ADMIN.password}";`,
    'listener.name.controller.sasl.enabled.mechanisms=PLAIN',
    'sasl.mechanism.controller.protocol=PLAIN',
    `listener.name.controller.plain.sasl.jaas.config=${PLAIN} username="quorum" password="q" user_quorum="q";`,
    ...CERTIFICATES,
    ...(hasSecureQuorum || step === 'with rights' ? AUTHORIZER : []),
  ];
}

/** A client on a machine of its own. */
export function openClient(
  world: ClusterWorld,
  name: string,
  sasl: SaslLogin | undefined,
  timeouts: Partial<ClientTimeouts> = {},
): ClusterClient {
  const clock = new SimulatedClock(world.time);
  const security: ClientSecurity = sasl === undefined ? {} : { tls: clientTls(new Map()), sasl };
  const port = sasl === undefined ? BROKER_PORT : SECURE_PORT;
  return new ClusterClient({
    ports: {
      clock,
      random: world.random.fork(),
      network: world.network.host(name).open(clock),
      logger: new SimulatedLogger(clock),
    },
    bootstrapServers: world.all.map(({ host }) => ({ host, port })),
    clientId: name,
    security: () => security,
    timeouts: { retryBackoffMs: 20, ...timeouts },
  });
}

/** Restarts all nodes one by one with the settings of a step, each when the replicas are in sync again. */
export async function restartInto(world: ClusterWorld, step: Step, isInSync: () => boolean): Promise<void> {
  for (const machine of world.all) {
    await world.time.run(machine.stop(), { limitMs: 60_000 });
    machine.settings = securitySettings(machine, step);
    await world.time.run(machine.start(), { limitMs: 60_000 });
    await world.until(isInSync);
  }
  assert.ok(world.all.every(({ isRunning }) => isRunning));
}
