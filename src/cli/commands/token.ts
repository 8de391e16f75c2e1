import type { Command } from 'commander';
import { asksFirst, withConsent } from '../input/consent.ts';
import { collect, runs, type Session, withConnection } from '../run_action.ts';
import { noun } from './noun.ts';

export function declareToken(program: Command, session: Session): void {
  const token = noun(program, 'token', 'delegation tokens: short-lived credentials for jobs');
  runs(
    session,
    withConnection(token.command('list')).description('list the tokens that you may see'),
    async () => (await import('../actions/token_list.ts')).tokenList,
  );
  runs(
    session,
    withConnection(token.command('create'))
      .description(
        'create a token, and print its user name and password for SCRAM. Clients also set tokenauth="true" in sasl.jaas.config',
      )
      .option('--owner <user>', 'the user whose permissions the token has (default: yourself)')
      .option('--renewer <user>', 'a user who may renew the token; may be repeated', collect, [])
      .option('--max-life <length>', 'the time after which it expires even if renewed, such as 12h or 7d'),
    async () => (await import('../actions/token_create.ts')).tokenCreate,
  );
  runs(
    session,
    withConnection(token.command('renew <id...>')).description(
      'renew tokens for the time of delegation.token.expiry.time.ms',
    ),
    async () => (await import('../actions/token_change.ts')).tokenRenew,
  );
  runs(
    session,
    withConsent(withConnection(token.command('remove <id...>'))).description('expire tokens now'),
    async () =>
      asksFirst((await import('../actions/token_change.ts')).tokenRemove, {
        question: 'End these tokens?',
        actsUnasked: true,
      }),
  );
}
