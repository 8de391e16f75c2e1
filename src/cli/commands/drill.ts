import type { Command } from 'commander';
import { collect, runs, type Session, withConnection } from '../run_action.ts';

export function declareDrill(program: Command, session: Session): void {
  const command = withConnection(program.command('drill'))
    .summary('prove fault tolerance on a throwaway cluster, or check a running one')
    .description(
      'prove fault tolerance: start a throwaway cluster, break it under load, and check every record. With -B, -X or ' +
        '--profile, only move the leaders of a temporary topic in that cluster, and report which machine or rack could not be lost',
    )
    .option('--override <key=value>', 'a setting of the throwaway brokers; may be repeated', collect, []);
  command.options.find(({ short }) => short === '-B')!.description =
    'addresses of the brokers of a running cluster';
  runs(session, command, async () => (await import('../actions/drill.ts')).drill);
}
