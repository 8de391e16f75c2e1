import type { Command } from 'commander';
import { asksFirst, withConsent } from '../input/consent.ts';
import { collect, runs, type Session, withConnection } from '../run_action.ts';
import { noun } from './noun.ts';

export function declareTopic(program: Command, session: Session): void {
  const topic = noun(program, 'topic', 'show, create, change, delete and restore topics');
  runs(
    session,
    withConnection(topic.command('list'))
      .description('list the topics')
      .option('--internal', 'also list internal topics'),
    async () => (await import('../actions/topic_list.ts')).topicList,
  );
  runs(
    session,
    withConnection(topic.command('describe [name...]')).description(
      'show the settings and partitions of topics, or of all, with leaders and in-sync replicas',
    ),
    async () => (await import('../actions/topic_describe.ts')).topicDescribe,
  );
  runs(
    session,
    withConnection(topic.command('create <name...>'))
      .description('create topics')
      .option('-p, --partitions <count>', "number of partitions (default: the cluster's)")
      .option('-r, --replicas <count>', "replicas of each partition (default: the cluster's)")
      .option(
        '--assignment <ids,…>',
        'the brokers of each partition, such as 1:2,2:3; the first broker of each is the preferred leader',
      )
      .option('-c, --config <key=value>', 'a setting of the topic; may be repeated', collect, [])
      .option('--if-not-exists', 'succeed if the topic exists already')
      .option('--dry-run', 'only check whether the brokers would accept the change'),
    async () => (await import('../actions/topic_create.ts')).topicCreate,
  );
  runs(
    session,
    withConsent(withConnection(topic.command('delete <name...>')))
      .description('delete topics with all of their records; they stay in the trash for a day by default')
      .option('--purge', 'erase them at once, so that they cannot be restored')
      .option('--if-exists', 'succeed if the topic does not exist'),
    async () =>
      asksFirst((await import('../actions/topic_delete.ts')).topicDelete, {
        question: 'Delete with all records?',
        actsUnasked: true,
      }),
  );
  runs(
    session,
    withConnection(topic.command('restore <name>'))
      .description(
        "bring a deleted topic back with its settings and its groups' offsets, or records that were trimmed from a topic",
      )
      .option('--as <name>', 'the name of the restored topic; needed if the old name is in use')
      .option('--id <id>', 'the item of the trash (default: the newest of this topic that has records)')
      .option('--allow-incomplete', 'restore what is left if the trash no longer has all records'),
    async () => (await import('../actions/topic_restore.ts')).topicRestore,
  );
  runs(
    session,
    withConsent(withConnection(topic.command('trash [name...]')))
      .description('list the deleted topics and records that can be restored, or erase them')
      .option('--id <id>', 'only this item')
      .option('--purge', 'erase the items for good')
      .option('--all', 'with --purge: empty the whole trash'),
    async () =>
      asksFirst((await import('../actions/topic_trash.ts')).topicTrash, {
        question: 'Erase for good?',
        actsUnasked: true,
        onlyWith: 'purge',
      }),
  );
  runs(
    session,
    withConnection(topic.command('alter <name...>'))
      .description('change settings of topics')
      .option('-c, --config <key=value>', 'set a setting; may be repeated', collect, [])
      .option('-d, --unset <key>', 'reset a setting to its default; may be repeated', collect, [])
      .option(
        '--dry-run',
        'only check whether the brokers would accept the change, and say what it would delete',
      ),
    async () => (await import('../actions/topic_alter.ts')).topicAlter,
  );
  runs(
    session,
    withConnection(topic.command('add-partitions <name>'))
      .description(
        'add partitions; new records may then go to a different partition than earlier ones with the same key',
      )
      .option('-n, --add <count>', 'number of new partitions')
      .option('--total <count>', 'number of partitions afterwards')
      .option('--dry-run', 'only check whether the brokers would accept the change'),
    async () => (await import('../actions/topic_add_partitions.ts')).topicAddPartitions,
  );
  runs(
    session,
    withConsent(withConnection(topic.command('trim <name>')))
      .description('delete the records before an offset or a time')
      .requiredOption(
        '--before <position>',
        'the first record to keep: an offset, @time, or end to delete all',
      )
      .option('-p, --partition <numbers>', 'only these partitions, such as 0,2-4'),
    async () =>
      asksFirst((await import('../actions/topic_trim.ts')).topicTrim, { question: 'Delete these records?' }),
  );
  runs(
    session,
    withConnection(topic.command('offsets <name>'))
      .description('show the first offset and the end offset of each partition')
      .option('--at <time>', 'also show the offset at a time, such as @2024-01-31T12:00:00Z or @-1h'),
    async () => (await import('../actions/topic_offsets.ts')).topicOffsets,
  );
}
