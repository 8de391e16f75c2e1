import type { Command } from 'commander';
import { asksFirst, withConsent } from '../input/consent.ts';
import { runs, type Session, withConnection } from '../run_action.ts';
import { noun } from './noun.ts';

export function declareTransaction(program: Command, session: Session): void {
  const transaction = noun(program, 'transaction', 'show and abort transactions');
  runs(
    session,
    withConnection(transaction.command('list'))
      .description('list the transactional ids')
      .option('--state <state>', 'only ids in this state, such as Ongoing or Empty'),
    async () => (await import('../actions/transaction_list.ts')).transactionList,
  );
  runs(
    session,
    withConnection(transaction.command('describe <id...>')).description(
      'show the producers of transactional ids, and the partitions of open transactions',
    ),
    async () => (await import('../actions/transaction_describe.ts')).transactionDescribe,
  );
  runs(
    session,
    withConsent(withConnection(transaction.command('abort [id]')))
      .description('abort the open transaction of a transactional id, and fence its producer')
      .option(
        '--partition <topic:partition>',
        'the partition of a hanging transaction, which no coordinator knows; needs --producer',
      )
      .option('--producer <id>', 'the producer of the hanging transaction'),
    async () =>
      asksFirst((await import('../actions/transaction_abort.ts')).transactionAbort, {
        question: 'Abort it?',
      }),
  );
}
