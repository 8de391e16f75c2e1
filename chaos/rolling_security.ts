/*
 * npm run chaos -- security [--keep] [--require-all]: three brokers without security get TLS and logins step by step, as
 * Kafka's documentation describes it, while librdkafka's clients are at work. No client may get an error.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { certificatePemOf, makeIdentity, pemOf } from '../src/cli/secure/certificates.ts';
import { BROKER_PORT, CONTROLLER_PORT, hostOf } from './chaos_cluster.ts';
import { runSession, type Session } from './session.ts';
import { until } from './until.ts';

const SECURE_PORT = 9192;
const TO_CONVERGE_MS = 60_000;
/** Records that must be acknowledged between two restarts. */
const WORK = 200;
const ADMIN = { name: 'admin', password: 'admin-secret' };

/** A step is a restart of all brokers, one by one. */
interface Step {
  readonly name: string;
  readonly hasPlainPort: boolean;
  readonly between: 'PLAINTEXT' | 'SASL_SSL';
}

const STEPS: readonly Step[] = [
  { name: 'opens a port with TLS and logins', hasPlainPort: true, between: 'PLAINTEXT' },
  { name: 'uses it between brokers', hasPlainPort: true, between: 'SASL_SSL' },
  { name: 'closes the port without security', hasPlainPort: false, between: 'SASL_SSL' },
];

function settingsOf(
  address: string,
  store: string,
  trusted: string,
  { between, hasPlainPort }: Step,
): string[] {
  const open = [
    ...(hasPlainPort ? [`PLAINTEXT://${address}:${BROKER_PORT}`] : []),
    `SASL_SSL://${address}:${SECURE_PORT}`,
  ];
  const module = 'org.apache.kafka.common.security.scram.ScramLoginModule';
  return [
    `listeners=${[...open, `CONTROLLER://${address}:${CONTROLLER_PORT}`].join()}`,
    `advertised.listeners=${open.join()}`,
    'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL',
    `security.inter.broker.protocol=${between}`,
    'sasl.enabled.mechanisms=SCRAM-SHA-512',
    'sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512',
    `listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=${module} required username="${ADMIN.name}" password="${ADMIN.password}";`,
    `first.admin=${ADMIN.name}:${ADMIN.password}`,
    'ssl.keystore.type=PEM',
    `ssl.keystore.location=${store}`,
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${trusted}`,
  ];
}

/** Restarts one broker with other settings. @returns what is wrong; undefined if nothing is */
async function change(
  id: number,
  settings: readonly string[],
  { cluster, clients }: Session,
): Promise<string | undefined> {
  const before = clients.counts;
  const node = cluster.nodes[id - 1]!;
  node.configure(settings);
  await node.restart('SIGTERM');
  const after = clients.counts.acknowledged;
  const isDone = () => clients.isInSync && clients.counts.acknowledged >= after + WORK;
  if (!(await until(isDone, TO_CONVERGE_MS))) {
    return `after ${TO_CONVERGE_MS} ms the replicas were not in sync again, or fewer than ${WORK} records acknowledged`;
  }
  const errors = clients.counts.unknown - before.unknown;
  return errors > 0 ? `producers got ${errors} errors` : undefined;
}

const { values } = parseArgs({
  options: { keep: { type: 'boolean', default: false }, 'require-all': { type: 'boolean', default: false } },
});

await runSession(
  { seed: 1, brokers: 3, keep: values.keep, requireAll: values['require-all'] },
  async session => {
    const { cluster, folder, progress } = session;
    const common = { days: 1, nowMs: Date.now() };
    const authority = makeIdentity({ ...common, name: 'chaos', hosts: [] });
    const trusted = join(folder, 'ca.pem');
    writeFileSync(trusted, certificatePemOf(authority.certificate));
    const results = new Map<string, string | undefined>();
    const inSync = await until(() => session.clients.isInSync, TO_CONVERGE_MS);
    results.set('all replicas are in sync at first', inSync ? undefined : 'they are not');
    for (const step of STEPS) {
      for (const { id } of cluster.nodes) {
        const address = cluster.lab.address(hostOf(id));
        const store = join(folder, `${id}.pem`);
        const identity = makeIdentity({ ...common, name: hostOf(id), hosts: [address] }, authority);
        writeFileSync(store, pemOf(identity));
        const name = `broker ${id} ${step.name}`;
        progress(name);
        results.set(name, await change(id, settingsOf(address, store, trusted, step), session));
      }
      if (step !== STEPS[0]) continue;
      progress('the clients go to the port with TLS and logins');
      await session.exchangeClients({
        'bootstrap.servers': cluster.addressAt(SECURE_PORT),
        'security.protocol': 'SASL_SSL',
        'sasl.mechanisms': 'SCRAM-SHA-512',
        'sasl.username': ADMIN.name,
        'sasl.password': ADMIN.password,
        'ssl.ca.location': trusted,
      });
    }
    return results;
  },
);
