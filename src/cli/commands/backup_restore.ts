import type { Command } from 'commander';
import { asksFirst, withConsent } from '../input/consent.ts';
import { collect, runs, type Session, withConnection } from '../run_action.ts';

export function declareBackupRestore(backup: Command, session: Session): void {
  runs(
    session,
    withConsent(withConnection(backup.command('restore <url>')))
      .description(
        "restore topics, groups' offsets, settings, users, ACLs and quotas into a running cluster; overwrites nothing, and continues an interrupted restore",
      )
      .option('--at <time>', 'the last restore point up to this time, instead of the newest')
      .option('--point <number>', 'the restore point with this number')
      .option('--partial', 'allow a partial restore point, in which some partitions are behind')
      .option('--topic <name>', "only this topic and its groups' offsets; may be repeated", collect, [])
      .option('--as <name>', 'the new name of the one --topic')
      .option('-c, --config <key=value>', 'a setting of the restored topics; may be repeated', collect, [])
      .option(
        '--replication-factor <count>',
        'replicas of each partition (default: as in the backup, at most one on each broker)',
      )
      .option(
        '--cluster-wide',
        'also restore the settings, quotas and ACLs that affect the topics which the cluster has',
      )
      .option(
        '--skip-damaged',
        'leave out records and offsets whose objects are damaged, instead of stopping',
      )
      .option(
        '--skip-schemas',
        "if the cluster has schemas, neither compare the backup's ids nor add its schemas",
      )
      .option(
        '--skip-existing',
        'leave out topics that exist and groups that are in use, instead of stopping. Schemas of another cluster are still added',
      ),
    async () =>
      asksFirst((await import('../actions/backup_restore.ts')).backupRestore, { question: 'Restore?' }),
  );
}
