/* The clients: how the program of each is built and started, and the files with its tested settings. */
import path from 'node:path';
import { installPlatformatic, javaClassPath, librdkafkaPython } from '../../../conformance/clients.ts';
import type { Command } from '../../../harness/children.ts';
import { installConfluent } from '../../../harness/confluent_client.ts';
import { writeKafkaLogging } from '../../../harness/engines.ts';
import { build, requireTool, TOOLS, type Workshop } from '../../../harness/toolchain.ts';
import { ROOT } from '../../subcommands.ts';

export type Role = 'producer' | 'consumer';

export interface Client {
  readonly title: string;
  /** Whether its defaults allow a loss: acks=1, or commits before the processing. */
  readonly losesByDefault?: true;
  settingsFile(role: Role): string;
  prepare(workshop: Workshop): Promise<Command>;
}

const program = (name: string) => path.join(import.meta.dirname, 'programs', name);
const settings = (name: string) => path.join(ROOT, 'examples/client-settings', name);
const inNode = (name: string, folder: string, file = process.execPath): Command => ({
  file,
  args: [program(name)],
  env: { CLIENT_FOLDER: folder },
});

export const CLIENTS: Readonly<Record<string, Client>> = {
  kafkajs: {
    title: 'kafkajs',
    settingsFile: () => settings('kafkajs.json'),
    prepare: async () => inNode('kafkajs.mjs', ROOT),
  },
  platformatic: {
    title: '@platformatic/kafka',
    losesByDefault: true,
    settingsFile: () => settings('platformatic.json'),
    async prepare(workshop) {
      const { folder, node } = await installPlatformatic(workshop);
      return inNode('platformatic.mjs', folder, node);
    },
  },
  confluent: {
    title: '@confluentinc/kafka-javascript',
    settingsFile: role => settings(`librdkafka-${role}.properties`),
    prepare: async workshop => inNode('confluent.mjs', await installConfluent(workshop)),
  },
  librdkafka: {
    title: 'librdkafka',
    settingsFile: role => settings(`librdkafka-${role}.properties`),
    prepare: async workshop => ({ file: await librdkafkaPython(workshop), args: [program('librdkafka.py')] }),
  },
  java: {
    title: 'Java',
    settingsFile: role => settings(`java-${role}.properties`),
    async prepare(workshop) {
      const [classPath, source] = [await javaClassPath(workshop), program('Service.java')];
      const into = path.join(workshop.cache, 'service-java');
      const steps = [{ file: 'javac', args: ['-proc:none', '-cp', classPath, '-d', into, source] }];
      await build(workshop, { what: 'compiling the service in Java', into, sources: [source], steps });
      const logging = `-Dlog4j2.configurationFile=${writeKafkaLogging(into, 'warn')}`;
      const jvm = ['-Xmx128m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', logging];
      return { file: 'java', args: [...jvm, '-cp', `${into}:${classPath}`, 'Service'] };
    },
  },
  'franz-go': {
    title: 'franz-go',
    settingsFile: () => settings('franz-go.go'),
    async prepare(workshop) {
      await requireTool(TOOLS.go);
      const into = path.join(workshop.cache, 'service-go');
      const modules = ['go.mod', 'go.sum'].map(name => path.join(ROOT, 'conformance/franz-go', name));
      const sources = [program('service.go'), settings('franz-go.go'), ...modules];
      const steps = [
        { file: 'cp', args: [...sources, into] },
        { file: 'go', args: ['build', '-o', 'program', '.'], cwd: into },
      ];
      await build(workshop, { what: 'building the service in Go', into, sources, steps });
      return { file: path.join(into, 'program'), args: [] };
    },
  },
};
