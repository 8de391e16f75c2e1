/* The two clusters of a migration. Both have SASL_SSL, an authorizer and the same administrator. */
import fs from 'node:fs';
import path from 'node:path';
import { kafkaEngine, odradekEngine } from '../../conformance/engines.ts';
import { type Engine, freePlaces, Node } from '../../conformance/runner/node.ts';
import { type ClientOptions, commandOptions, type Login } from '../../conformance/security/logins.ts';
import type { SecuredNodes } from '../../conformance/security/secured_nodes.ts';
import { odradek } from './tools.ts';

export const QUICK_JVM = '-XX:TieredStopAtLevel=1';

export interface Site {
  readonly name: string;
  readonly nodes: readonly Node[];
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

const KAFKA_SETTINGS = `min.insync.replicas=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=2
offsets.topic.num.partitions=4
log.cleaner.backoff.ms=1000
log.cleaner.dedupe.buffer.size=4000000
`;

/** Two brokers, of which the first is the only controller: the fewest JVMs among which leaders can move. */
export function startKafka(classPath: string, options: SiteOptions): Promise<Site> {
  const kafka = kafkaEngine(classPath);
  const engine: Engine = {
    ...kafka,
    async prepare(file, admin) {
      let text = fs.readFileSync(file, 'utf8').replace(/,2@.*/, '');
      if (text.includes('node.id=2'))
        text = text.replace('broker,controller', 'broker').replace(/,CONTROLLER:\/\/.*/, '');
      fs.writeFileSync(file, text + KAFKA_SETTINGS);
      await kafka.prepare!(file, admin);
    },
    command: file => ({ ...kafka.command(file), env: { JDK_JAVA_OPTIONS: QUICK_JVM } }),
  };
  return startSite(engine, { ...options, name: 'kafka', count: 2 });
}

export const startOdradek = (options: SiteOptions): Promise<Site> =>
  startSite(odradekEngine(), { ...options, name: 'odradek', count: 3 });

async function startSite(
  engine: Engine,
  { folder, security, name, count }: SiteOptions & { name: string; count: number },
): Promise<Site> {
  const places = await freePlaces(count);
  const nodes = await Promise.all(
    places.map((_, at) =>
      Node.start(engine, path.join(folder, `${name}${at + 1}`), {
        place: { id: at + 1, nodes: places },
        security,
      }),
    ),
  );
  const bootstrap = nodes.map(node => node.bootstrap).join(',');
  const options: Site['options'] = optionsOf => security.accessOf('sasl_ssl', nodes[0]!, optionsOf).options;
  const common = ['-B', bootstrap, '--profile', String(options(commandOptions)['command-config'])];
  return {
    name,
    nodes,
    bootstrap,
    options,
    run: (line, ...more) => odradek([...line.split(' '), ...more, ...common]),
  };
}
