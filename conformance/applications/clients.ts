/* A plain application for each client: how its program is built and started. program.ts describes the programs. */
import path from 'node:path';
import type { Command } from '../../harness/children.ts';
import { installConfluent } from '../../harness/confluent_client.ts';
import { writeKafkaLogging } from '../../harness/engines.ts';
import { build, requireTool, TOOLS, type Workshop } from '../../harness/toolchain.ts';
import { installPlatformatic, javaClassPath, librdkafkaPython, pythonWith } from '../clients.ts';

/** The ways in which an application differs from its client's defaults. */
export type Habit =
  | 'idempotent'
  /** A send fails after 40 s, instead of minutes. */
  | 'short-delivery'
  /** Each record names its partition. Only franz-go must be told. */
  | 'named-partitions'
  | 'manual-commits'
  | 'seeks'
  /** A fetch asks for 1 KB of a partition. */
  | 'small-fetches'
  | 'read-committed'
  | 'consumer-protocol'
  /** kafkajs begins with a random bootstrap address, and its program ends after any crash of its consumer. */
  | 'fresh-bootstrap'
  /** kafkajs gets its options and its producer from `odradek/kafkajs`, which must be built. */
  | 'odradek-import';

export interface Application {
  readonly title: string;
  /** The habits that its program has in any case, since they are the client's defaults. */
  readonly defaults: readonly Habit[];
  /** The habits that its program can be given. */
  readonly habits: readonly Habit[];
  prepare(workshop: Workshop): Promise<Command>;
}

export const withHabits = (command: Command, habits: readonly Habit[]): Command => ({
  ...command,
  env: { ...command.env, HABITS: habits.join() },
});

const ROOT = path.join(import.meta.dirname, '../..');
const program = (name: string) => path.join(import.meta.dirname, 'programs', name);
const inNode = (name: string, folder: string, file = process.execPath): Command => ({
  file,
  args: [program(name)],
  env: { CLIENT_FOLDER: folder },
});

/** One program has all clients for Go. */
async function inGo(client: string, workshop: Workshop): Promise<Command> {
  await requireTool(TOOLS.go);
  const into = path.join(workshop.cache, 'service-go');
  const [folder, settings] = [program('go/'), path.join(ROOT, 'examples/client-settings/franz-go.go')];
  const steps = [
    { file: 'cp', args: ['-R', `${folder}.`, settings, into] },
    { file: 'go', args: ['build', '-o', 'program', '.'], cwd: into },
  ];
  await build(workshop, { what: 'building the service in Go', into, sources: [folder, settings], steps });
  return { file: path.join(into, 'program'), args: [], env: { CLIENT: client } };
}

async function inJava(workshop: Workshop): Promise<Command> {
  const [classPath, source] = [await javaClassPath(workshop), program('Service.java')];
  const into = path.join(workshop.cache, 'service-java');
  const steps = [{ file: 'javac', args: ['-proc:none', '-cp', classPath, '-d', into, source] }];
  await build(workshop, { what: 'compiling the service in Java', into, sources: [source], steps });
  const logging = `-Dlog4j2.configurationFile=${writeKafkaLogging(into, 'warn')}`;
  const jvm = ['-Xmx128m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', logging];
  return { file: 'java', args: [...jvm, '-cp', `${into}:${classPath}`, 'Service'] };
}

export const CLIENT_NAMES = [
  'kafkajs',
  'platformatic',
  'librdkafka',
  'java',
  'franz-go',
  'sarama',
  'kafka-go',
  'kafka-python',
] as const;
export type ClientName = (typeof CLIENT_NAMES)[number];

const COMMON: readonly Habit[] = ['manual-commits', 'small-fetches'];

export const APPLICATIONS: Readonly<Record<ClientName, Application>> = {
  kafkajs: {
    title: 'kafkajs',
    defaults: ['read-committed'],
    habits: [...COMMON, 'idempotent', 'seeks'],
    prepare: async () => inNode('kafkajs.mjs', ROOT),
  },
  platformatic: {
    title: '@platformatic/kafka',
    defaults: ['read-committed'],
    habits: [...COMMON, 'idempotent'],
    async prepare(workshop) {
      const { folder, node } = await installPlatformatic(workshop);
      return inNode('platformatic.mjs', folder, node);
    },
  },
  librdkafka: {
    title: 'librdkafka',
    defaults: ['read-committed'],
    habits: [...COMMON, 'idempotent', 'seeks', 'consumer-protocol'],
    prepare: async workshop => ({ file: await librdkafkaPython(workshop), args: [program('librdkafka.py')] }),
  },
  java: {
    title: 'Java',
    defaults: ['idempotent'],
    habits: [...COMMON, 'read-committed', 'seeks', 'consumer-protocol'],
    prepare: inJava,
  },
  'franz-go': {
    title: 'franz-go',
    defaults: ['idempotent'],
    habits: [...COMMON, 'read-committed', 'seeks', 'consumer-protocol'],
    prepare: workshop => inGo('franz-go', workshop),
  },
  sarama: {
    title: 'sarama',
    defaults: [],
    habits: [...COMMON, 'idempotent', 'read-committed'],
    prepare: workshop => inGo('sarama', workshop),
  },
  'kafka-go': {
    title: 'kafka-go',
    defaults: [],
    habits: [...COMMON, 'read-committed'],
    prepare: workshop => inGo('kafka-go', workshop),
  },
  'kafka-python': {
    title: 'kafka-python',
    defaults: ['idempotent'],
    habits: [...COMMON, 'read-committed', 'seeks'],
    prepare: async workshop => ({
      file: await pythonWith(workshop, 'kafka-python', 'kafkapython'),
      args: [program('kafka_python.py')],
    }),
  },
};

/** It wraps librdkafka, and takes minutes to build. */
export const CONFLUENT: Application = {
  title: '@confluentinc/kafka-javascript',
  defaults: ['read-committed'],
  habits: [],
  prepare: async workshop => inNode('confluent.mjs', await installConfluent(workshop)),
};
