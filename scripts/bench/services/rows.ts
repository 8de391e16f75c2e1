/* The rows of the table: a client, and what was done to make it fail over. */
import path from 'node:path';
import type { Habit } from '../../../conformance/applications/clients.ts';
import { ROOT } from '../../subcommands.ts';
import { CLIENTS, type Client, type Role } from './clients.ts';

interface Setup {
  readonly title: string;
  /** The names of the clients that have a row with it. */
  readonly clients: readonly string[];
  readonly habits?: readonly Habit[];
  settingsFile?(client: Client, role: Role): string | undefined;
}

export type SetupName = 'defaults' | 'tested' | 'haproxy' | 'import';

export const SETUPS: Readonly<Record<SetupName, Setup>> = {
  defaults: { title: 'defaults', clients: Object.keys(CLIENTS) },
  tested: {
    title: 'tested settings',
    clients: Object.keys(CLIENTS),
    habits: ['fresh-bootstrap'],
    settingsFile: (client, role) => client.settingsFile(role),
  },
  haproxy: {
    title: 'HAProxy',
    clients: ['kafkajs', 'librdkafka', 'java'],
    settingsFile: client =>
      client === CLIENTS['java'] ? path.join(ROOT, 'examples/haproxy/java.properties') : undefined,
  },
  import: { title: 'odradek/kafkajs', clients: ['kafkajs'], habits: ['odradek-import'] },
};

interface Row {
  readonly client: string;
  readonly setup: SetupName;
}

export function rowsOf(clients: readonly string[], setups: readonly SetupName[]): Row[] {
  return clients.flatMap(client =>
    setups.filter(setup => SETUPS[setup].clients.includes(client)).map(setup => ({ client, setup })),
  );
}
