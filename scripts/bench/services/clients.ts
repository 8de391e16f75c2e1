/* The clients that have tested settings, and the files with these settings. */
import path from 'node:path';
import { APPLICATIONS, type Application, CONFLUENT } from '../../../conformance/applications/clients.ts';
import { ROOT } from '../../subcommands.ts';

export type Role = 'producer' | 'consumer';

export interface Client extends Application {
  /** Whether its defaults allow a loss: acks=1, or commits before the processing. */
  readonly losesByDefault?: true;
  settingsFile(role: Role): string;
}

const settings = (name: string) => path.join(ROOT, 'examples/client-settings', name);
const librdkafkaSettings = (role: Role) => settings(`librdkafka-${role}.properties`);

export const CLIENTS: Readonly<Record<string, Client>> = {
  kafkajs: { ...APPLICATIONS.kafkajs, settingsFile: () => settings('kafkajs.json') },
  platformatic: {
    ...APPLICATIONS.platformatic,
    losesByDefault: true,
    settingsFile: () => settings('platformatic.json'),
  },
  confluent: { ...CONFLUENT, settingsFile: librdkafkaSettings },
  librdkafka: { ...APPLICATIONS.librdkafka, settingsFile: librdkafkaSettings },
  java: { ...APPLICATIONS.java, settingsFile: role => settings(`java-${role}.properties`) },
  'franz-go': { ...APPLICATIONS['franz-go'], settingsFile: () => settings('franz-go.go') },
};
