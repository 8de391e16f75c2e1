/* The clients of the suite: how each one's program is built and started, and which of the common cases it can't do. */

import { join } from 'node:path';
import type { Command } from '../harness/children.ts';
import { buildRelease, type Release } from '../harness/last_release.ts';
import { build, buildGo, buildPython, requireTool, TOOLS, type Workshop } from '../harness/toolchain.ts';
import { COMMON_CASES, type CommonCase, LOGIN_CASES, SHARE_CASES, STREAMS_CASE } from './cases.ts';
import { cases as fileCases, kafkaCases, olderReleaseCases } from './files/cases.ts';
import { cases as interopCases } from './interop/cases.ts';
import { cases as javaToolCases, loginCases as javaToolLoginCases } from './java-tools/cases.ts';
import { cases as commandCases, loginCases as commandLoginCases } from './odradek-cli/cases.ts';
import { cases as prometheusCases } from './prometheus/cases.ts';
import { cases as registryCases } from './registry/cases.ts';
import {
  type ClientOptions,
  commandOptions,
  franzGoOptions,
  javaOptions,
  kafkaPythonOptions,
  type Login,
  librdkafkaOptions,
  nodeOptions,
} from './security/logins.ts';

export interface Client {
  readonly name: string;
  readonly cases: readonly string[];
  /** Whether it runs only when --only names it. */
  readonly isOptional?: boolean;
  /** Time that a case may take, where that is longer than usual. */
  readonly caseTimeoutMs?: number;
  /** For nodes with security: the cases about logins, and what the client needs for one. */
  readonly secured?: {
    readonly cases: readonly string[];
    optionsOf(login: Login): ClientOptions;
  };
  /** Finds or builds what the program needs, and resolves to what starts it. Throws MissingTool. */
  prepare(workshop: Workshop): Promise<Command>;
}

const here = import.meta.dirname;

/** The common cases, without those that the client has no means for; the reason is for the reader. */
const without = (reasons: Partial<Record<CommonCase, string>>): string[] =>
  COMMON_CASES.filter(name => reasons[name] === undefined);

/** Transactions are shown by the clients whose programs use them most. */
const NO_TRANSACTIONS = {
  'transaction-isolation': 'not written for this client',
  'transaction-fencing': 'not written for this client',
  'transaction-offsets': 'not written for this client',
  'transaction-timeout': 'not written for this client',
  'kill-9-transaction': 'not written for this client',
};

/** Clients without the consumer protocol. */
const NO_CONSUMER_PROTOCOL = {
  'consumer-rebalance': 'this client knows classic groups only',
  'consumer-resume': 'the same',
  'consumer-static': 'the same',
  'consumer-kill-9': 'the same',
};

const kafkajs: Client = {
  name: 'kafkajs',
  cases: without({
    'group-cooperative': 'kafkajs rebalances eagerly only',
    'group-static': 'kafkajs has no group instance ids',
    ...NO_CONSUMER_PROTOCOL,
    ...NO_TRANSACTIONS,
  }),
  secured: { cases: LOGIN_CASES, optionsOf: nodeOptions('ssl', 'scram-sha-512') },
  async prepare() {
    return { file: process.execPath, args: ['--import', 'tsx', join(here, 'kafkajs/main.ts')] };
  },
};

/** The version of Kafka before that of java/pom.xml. Users still replace its brokers, and bring its files. */
export const PREVIOUS_KAFKA = '4.3.1';

/**
 * Builds the suite's Java programs and fetches Kafka's clients, tools and broker.
 * @param version of Kafka; by default that of java/pom.xml
 */
export async function javaClassPath(workshop: Workshop, version?: string): Promise<string> {
  for (const tool of [TOOLS.java, TOOLS.javac, TOOLS.maven]) await requireTool(tool);
  const into = join(workshop.cache, version === undefined ? 'java' : `java-${version}`);
  const maven = ['--quiet', '--batch-mode', '--file', join(here, 'java/pom.xml'), `-Dinto=${into}`];
  if (version !== undefined) maven.push(`-Dkafka.version=${version}`);
  await build(workshop, {
    what: "fetching Kafka's clients and tools with Maven, compiling the suite's programs",
    into,
    sources: [join(here, 'java/pom.xml'), `${join(here, 'java/src')}/`],
    steps: [{ file: 'mvn', args: [...maven, 'compile', 'dependency:copy-dependencies'] }],
  });
  return `${join(into, 'classes')}:${join(into, 'libs')}/*`;
}

/** Where Java finds Kafka's classes: in a folder of jars that the user has named, or else in the cache. */
export async function kafkaClassPath(workshop: Workshop, libs: string | undefined): Promise<string> {
  return libs === undefined ? await javaClassPath(workshop) : join(libs, '*');
}

const JVM = ['-Xmx256m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];

const javaTools: Client = {
  name: 'java-tools',
  cases: Object.keys(javaToolCases),
  secured: { cases: Object.keys(javaToolLoginCases), optionsOf: commandOptions },
  async prepare(workshop) {
    const env = { CONFORMANCE_CLASS_PATH: await javaClassPath(workshop) };
    return { file: process.execPath, args: ['--import', 'tsx', join(here, 'java-tools/main.ts')], env };
  },
};

/** Each case starts several nodes, most of them Kafka's. */
const files: Client = {
  name: 'files',
  cases: Object.keys(fileCases),
  caseTimeoutMs: 300_000,
  async prepare(workshop) {
    const env = {
      CONFORMANCE_CLASS_PATH: await javaClassPath(workshop),
      CONFORMANCE_FIRST_RELEASE: await buildRelease(workshop, 'first'),
      CONFORMANCE_LAST_RELEASE: await buildRelease(workshop, 'last'),
    };
    return { file: process.execPath, args: ['--import', 'tsx', join(here, 'files/main.ts')], env };
  },
};

/** It builds one more release, so it is left to `npm run test:long`. */
const filesOf = (release: Release): Client => ({
  ...files,
  name: `files-${release}`,
  cases: Object.keys(olderReleaseCases(release)),
  isOptional: true,
  async prepare(workshop) {
    const command = await files.prepare(workshop);
    const env = { ...command.env, CONFORMANCE_OLDER_RELEASE: await buildRelease(workshop, release) };
    return { ...command, env };
  },
});

const java: Client = {
  name: 'java',
  cases: [
    ...COMMON_CASES,
    'consumer-member-killed',
    'consumer-admin',
    'group-migration',
    'streams-group',
    ...SHARE_CASES,
    STREAMS_CASE,
  ],
  secured: { cases: [...LOGIN_CASES, 'log-in-with-token'], optionsOf: javaOptions },
  async prepare(workshop) {
    return { file: 'java', args: [...JVM, '-cp', await javaClassPath(workshop), 'Main'] };
  },
};

/** Builds the suite's program with franz-go. @returns its path */
export const franzGoProgram = (workshop: Workshop): Promise<string> =>
  buildGo(workshop, join(here, 'franz-go'));

const franzGo: Client = {
  name: 'franz-go',
  cases: [
    ...without({
      'consumer-static': 'its static members return without partitions, from Kafka too (1.22)',
    }),
    'share-rebalance',
  ],
  secured: { cases: [...LOGIN_CASES, 'refuse-without-tls'], optionsOf: franzGoOptions },
  async prepare(workshop) {
    return { file: await franzGoProgram(workshop), args: [] };
  },
};

/** It wants a Node of at least 22.22 or 24.6, which the npm package `node` brings along. */
export async function installPlatformatic(workshop: Workshop): Promise<{ folder: string; node: string }> {
  await requireTool(TOOLS.npm);
  const folder = join(here, 'platformatic');
  const into = join(folder, 'node_modules');
  await build(workshop, {
    what: 'installing @platformatic/kafka and Node 24 with npm',
    into,
    sources: [join(folder, 'package.json'), join(folder, 'package-lock.json')],
    steps: [{ file: 'npm', args: ['ci', '--no-audit', '--no-fund'], cwd: folder }],
  });
  return { folder, node: join(into, '.bin/node') };
}

const platformatic: Client = {
  name: 'platformatic',
  cases: without({
    'group-cooperative': '@platformatic/kafka rebalances eagerly only',
    ...NO_CONSUMER_PROTOCOL,
    ...NO_TRANSACTIONS,
  }),
  secured: { cases: LOGIN_CASES, optionsOf: nodeOptions('tls', 'SCRAM-SHA-512') },
  async prepare(workshop) {
    const { folder, node } = await installPlatformatic(workshop);
    return { file: node, args: [join(folder, 'main.ts')] };
  },
};

export const pythonWith = (workshop: Workshop, name: string, module: string): Promise<string> =>
  buildPython(workshop, name, join(here, 'python', module, 'requirements.txt'));

/** A Python that has librdkafka's client, for other programs than the suite's. */
export const librdkafkaPython = (workshop: Workshop): Promise<string> =>
  pythonWith(workshop, 'librdkafka', 'librdkafka');

const python = (
  name: string,
  module: string,
  { cases, secured }: Required<Pick<Client, 'cases' | 'secured'>>,
): Client => ({
  name,
  cases,
  secured,
  async prepare(workshop) {
    const interpreter = await pythonWith(workshop, name, module);
    const env = { PYTHONPATH: join(here, 'python'), PYTHONDONTWRITEBYTECODE: '1', PYTHONUNBUFFERED: '1' };
    return { file: interpreter, args: ['-m', module], env };
  },
});

/** Odradek's own commands, which work against Kafka as well. */
const odradekCli: Client = {
  name: 'odradek-cli',
  cases: Object.keys(commandCases),
  secured: { cases: Object.keys(commandLoginCases), optionsOf: commandOptions },
  async prepare() {
    return { file: process.execPath, args: ['--import', 'tsx', join(here, 'odradek-cli/main.ts')] };
  },
};

/** Not a client: brokers of both makes in one cluster, which it starts itself. */
const interop: Client = {
  name: 'interop',
  cases: Object.keys(interopCases),
  async prepare(workshop) {
    const env = { CONFORMANCE_CLASS_PATH: await javaClassPath(workshop) };
    return { file: process.execPath, args: ['--import', 'tsx', join(here, 'interop/main.ts')], env };
  },
};

/** Cases of `files` or `interop` with the previous Kafka. They are left to `npm run test:long`. */
const withPreviousKafka = (client: Client, cases = client.cases): Client => ({
  ...client,
  name: `${client.name}-previous-kafka`,
  cases,
  isOptional: true,
  async prepare(workshop) {
    const command = await client.prepare(workshop);
    const env = { ...command.env, CONFORMANCE_CLASS_PATH: await javaClassPath(workshop, PREVIOUS_KAFKA) };
    return { ...command, env };
  },
});

/** Not a client either: Prometheus and Alertmanager, watching three nodes that it starts itself. */
const prometheus: Client = {
  name: 'prometheus',
  cases: Object.keys(prometheusCases),
  async prepare() {
    for (const tool of [TOOLS.prometheus, TOOLS.promtool, TOOLS.alertmanager]) await requireTool(tool);
    return { file: process.execPath, args: ['--import', 'tsx', join(here, 'prometheus/main.ts')] };
  },
};

/** The clients of schema registries, against three nodes that it starts itself. */
const registry: Client = {
  name: 'registry',
  cases: Object.keys(registryCases),
  async prepare(workshop) {
    for (const tool of [TOOLS.npm, TOOLS.java, TOOLS.maven]) await requireTool(tool);
    const [folder, avro] = [join(here, 'registry'), join(workshop.cache, 'avro')];
    await build(workshop, {
      what: 'installing the clients of schema registries with npm',
      into: join(folder, 'node/node_modules'),
      sources: [join(folder, 'node/package-lock.json')],
      steps: [{ file: 'npm', args: ['ci', '--ignore-scripts'], cwd: join(folder, 'node') }],
    });
    const pom = join(folder, 'avro/pom.xml');
    const maven = [
      '--quiet',
      '--batch-mode',
      '--file',
      pom,
      `-DoutputDirectory=${avro}`,
      'dependency:copy-dependencies',
    ];
    await build(workshop, {
      what: 'fetching Apache Avro with Maven',
      into: avro,
      sources: [pom],
      steps: [{ file: 'mvn', args: maven }],
    });
    const env = {
      CONFORMANCE_AVRO: avro,
      CONFORMANCE_GO: await buildGo(workshop, join(folder, 'franz-go-sr')),
      CONFORMANCE_PYTHON: await buildPython(
        workshop,
        'registry-python',
        join(folder, 'python/requirements.txt'),
      ),
    };
    return { file: process.execPath, args: ['--import', 'tsx', join(folder, 'main.ts')], env };
  },
};

export const CLIENTS: readonly Client[] = [
  javaTools,
  files,
  filesOf('second'),
  filesOf('third'),
  withPreviousKafka(files, Object.keys(kafkaCases)),
  java,
  python('librdkafka', 'librdkafka', {
    cases: [
      ...without({
        'kill-9-transaction':
          'send_offsets_to_transaction never returns after its coordinator was away (librdkafka 5456)',
      }),
      'share-rebalance',
      'share-kill-9',
    ],
    secured: { cases: LOGIN_CASES, optionsOf: librdkafkaOptions },
  }),
  python('kafka-python', 'kafkapython', {
    cases: without({ ...NO_CONSUMER_PROTOCOL, ...NO_TRANSACTIONS }),
    secured: {
      // The client may lose the error; see the known problems in README.md.
      cases: LOGIN_CASES.filter(name => name !== 'refuse-wrong-password'),
      optionsOf: kafkaPythonOptions,
    },
  }),
  franzGo,
  kafkajs,
  platformatic,
  odradekCli,
  interop,
  withPreviousKafka(interop),
  prometheus,
  registry,
];
