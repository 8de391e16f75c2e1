import type { Command } from 'commander';
import { runs, type Session, withConnection } from '../run_action.ts';
import { noun } from './noun.ts';

export function declareQuota(program: Command, session: Session): void {
  const quota = noun(program, 'quota', 'limit what clients may send, read and request');
  runs(
    session,
    withConnection(quota.command('list')).description('list the quotas'),
    async () => (await import('../actions/quota_list.ts')).quotaList,
  );
  runs(
    session,
    withClients(withConnection(quota.command('set <key=value...>'))).description(
      'set quotas of clients, for each broker: producer_byte_rate and consumer_byte_rate in bytes a second, request_percentage, controller_mutation_rate in partitions a second, and connection_creation_rate of addresses',
    ),
    async () => (await import('../actions/quota_change.ts')).quotaSet,
  );
  runs(
    session,
    withClients(withConnection(quota.command('unset <key...>'))).description('remove quotas of clients'),
    async () => (await import('../actions/quota_change.ts')).quotaUnset,
  );
  // Lines of kafka-configs become this command.
  runs(
    session,
    withConnection(quota.command('of <entity...>', { hidden: true })).description(
      'show the quotas and credentials of some clients',
    ),
    async () => (await import('../actions/client_configs.ts')).clientConfigs,
  );
}

function withClients(command: Command): Command {
  return command
    .option('--user <name>', 'a user, or * for each user without a quota')
    .option('--client-id <id>', 'a client id, or * for each one without a quota; also together with --user')
    .option('--ip <address>', 'an address, or * for each one without a quota')
    .option('--dry-run', 'only check whether the brokers would accept the change');
}
