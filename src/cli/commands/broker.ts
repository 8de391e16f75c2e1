import type { Command } from 'commander';
import { asksFirst, withConsent } from '../input/consent.ts';
import { collect, runs, type Session, withConnection } from '../run_action.ts';
import { noun } from './noun.ts';

export function declareBroker(program: Command, session: Session): void {
  const broker = noun(program, 'broker', 'show, drain and decommission brokers');
  runs(
    session,
    withConnection(broker.command('list')).description(
      'list the brokers, with the number of partitions that each leads and stores',
    ),
    async () => (await import('../actions/broker_list.ts')).brokerList,
  );
  runs(
    session,
    withConnection(broker.command('describe <id>')).description(
      'show a broker with its log directories and changed settings',
    ),
    async () => (await import('../actions/broker_describe.ts')).brokerDescribe,
  );
  runs(
    session,
    withConsent(withConnection(broker.command('drain <id>')))
      .description('move the leadership of partitions to other brokers, before you stop a broker')
      .option('--replicas', 'also reassign its replicas, to decommission the broker')
      .option(
        '--throttle <rate>',
        'with --replicas: throttle replication to this many bytes per second on each broker, such as 10MB',
      ),
    async () =>
      asksFirst((await import('../actions/broker_drain.ts')).brokerDrain, {
        question: 'Make these changes?',
      }),
  );
  runs(
    session,
    withConsent(withConnection(broker.command('move-logs <id>')))
      .description('move replicas of a broker to another of its log directories (JBOD)')
      .requiredOption('--to <path>', 'the new log directory')
      .option('--from <path>', 'only replicas in this log directory')
      .option('-t, --topic <topic[:partitions]>', 'only these partitions; may be repeated', collect, []),
    async () =>
      asksFirst((await import('../actions/broker_move_logs.ts')).brokerMoveLogs, {
        question: 'Move these replicas?',
      }),
  );
  runs(
    session,
    withConsent(withConnection(broker.command('unregister <id>'))).description(
      'remove a stopped broker without replicas from the cluster for good',
    ),
    async () =>
      asksFirst((await import('../actions/broker_unregister.ts')).brokerUnregister, {
        question: 'Remove the broker?',
        actsUnasked: true,
      }),
  );
}
