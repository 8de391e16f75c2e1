/* The two clusters of a migration. Both have SASL_SSL, an authorizer and the same administrator. */
import path from 'node:path';
import { smallKafkaEngine } from '../../conformance/engines.ts';
import { TestedCluster, testedPlaces } from '../../conformance/runner/tested_cluster.ts';
import { type ClientOptions, commandOptions, type Login } from '../../conformance/security/logins.ts';
import type { SecuredNodes } from '../../conformance/security/secured_nodes.ts';
import { odradekEngine } from '../../harness/engines.ts';
import { odradek } from './tools.ts';

export const QUICK_JVM = '-XX:TieredStopAtLevel=1';

export interface Site {
  readonly name: string;
  readonly nodes: TestedCluster['nodes'];
  readonly bootstrap: string;
  /** The administrator's settings for a client. */
  options(optionsOf: (login: Login) => ClientOptions): ClientOptions;
  /** Runs a command as the administrator. `line` is split at spaces, and `more` is not. */
  run(line: string, ...more: string[]): Promise<string>;
}

interface SiteOptions {
  readonly folder: string;
  readonly security: SecuredNodes;
}

const KAFKA_SETTINGS = [
  'min.insync.replicas=1',
  'transaction.state.log.min.isr=1',
  'transaction.state.log.num.partitions=2',
  'offsets.topic.num.partitions=4',
  'log.cleaner.backoff.ms=1000',
  'log.cleaner.dedupe.buffer.size=4000000',
  'log.initial.task.delay.ms=1000',
  'log.retention.check.interval.ms=1000',
  'log.index.size.max.bytes=65536',
];

/** Three brokers, of which the first is the only controller. */
export async function startKafka(classPath: string, { folder, security }: SiteOptions): Promise<Site> {
  const [first, ...others] = await testedPlaces(3);
  const cluster = await TestedCluster.start(
    smallKafkaEngine(classPath, QUICK_JVM),
    path.join(folder, 'kafka'),
    {
      places: [first!, ...others.map(place => ({ ...place, role: 'broker' as const }))],
      security,
      settings: KAFKA_SETTINGS,
    },
  );
  return siteOf('kafka', cluster, security);
}

export async function startOdradek({ folder, security }: SiteOptions): Promise<Site> {
  const places = await testedPlaces(3);
  const cluster = await TestedCluster.start(odradekEngine(), path.join(folder, 'odradek'), {
    places,
    security,
  });
  return siteOf('odradek', cluster, security);
}

function siteOf(name: string, cluster: TestedCluster, security: SecuredNodes): Site {
  const { nodes, address: bootstrap } = cluster;
  const options: Site['options'] = optionsOf => security.accessOf('sasl_ssl', cluster, optionsOf).options;
  const common = ['-B', bootstrap, '--profile', String(options(commandOptions)['command-config'])];
  return {
    name,
    nodes,
    bootstrap,
    options,
    run: (line, ...more) => odradek([...line.split(' '), ...more, ...common]),
  };
}
