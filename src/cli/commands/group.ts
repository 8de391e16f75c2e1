import type { Command } from 'commander';
import { asksFirst, withConsent } from '../input/consent.ts';
import { collect, runs, type Session, withConnection } from '../run_action.ts';
import { noun } from './noun.ts';

export function declareGroup(program: Command, session: Session): void {
  const group = noun(
    program,
    'group',
    'show and delete consumer, share and streams groups, and reset their offsets',
  );
  runs(
    session,
    withConnection(group.command('list'))
      .description('list the groups')
      .option('--state <state>', 'only groups in this state, such as Stable or Empty')
      .option('--type <type>', 'only groups of this kind: classic, consumer, share or streams'),
    async () => (await import('../actions/group_list.ts')).groupList,
  );
  runs(
    session,
    withConnection(group.command('describe [name...]')).description(
      'show the members of groups, or of all, what each reads and waits for, and the lag',
    ),
    async () => (await import('../actions/group_describe.ts')).groupDescribe,
  );
  runs(
    session,
    withConsent(withConnection(group.command('seek <name>')))
      .description('reset the offsets of a group that has no members')
      .option('--to <position>', 'start, end, an offset, +10, -10 or @time')
      .option('--by <count>', 'this number of records forward (10) or back (-10)')
      .option('--to-group <name>', 'the committed offsets of this group')
      .option(
        '-t, --topic <topic[:partitions]>',
        'only these partitions, such as events or events:0,2-4; may be repeated',
        collect,
        [],
      ),
    async () =>
      asksFirst((await import('../actions/group_seek.ts')).groupSeek, { question: 'Move the group?' }),
  );
  runs(
    session,
    withConsent(withConnection(group.command('skip <name>')))
      .description('copy a record that blocks a group to a dead-letter topic, and move the group past it')
      .requiredOption('-t, --topic <topic:partition>', 'the partition, such as events:0')
      .option(
        '--offset <offset[-last]>',
        "the record, such as 42, or several, such as 40-42; without it, the group's next record is only shown",
      )
      .option(
        '--dead-letter-topic <name>',
        'the topic for the copies; created if missing (default: dlq.TOPIC)',
      )
      .option('--wait <time>', 'wait this long for all members to leave the group, such as 30s or 5m'),
    async () =>
      asksFirst((await import('../actions/group_skip.ts')).groupSkip, { question: 'Copy and skip this?' }),
  );
  runs(
    session,
    withConsent(withConnection(group.command('delete <name...>')))
      .description('delete groups without members, or some offsets of a group')
      .option(
        '-t, --topic <topic[:partitions]>',
        'only the offsets of these partitions; may be repeated',
        collect,
        [],
      ),
    async () =>
      asksFirst((await import('../actions/group_delete.ts')).groupDelete, { question: 'Delete this?' }),
  );
}
