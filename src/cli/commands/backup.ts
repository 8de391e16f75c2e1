import type { Command } from 'commander';
import { runs, type Session, withConnection } from '../run_action.ts';
import { declareBackupRestore } from './backup_restore.ts';
import { noun } from './noun.ts';

export function declareBackup(program: Command, session: Session): void {
  const backup = noun(program, 'backup', 'inspect and restore the continuous backup');
  runs(
    session,
    withConnection(backup.command('status [url]')).description(
      'show the restore points of the cluster, or with a URL those in a store; fails if there are none, or the backup is stalled',
    ),
    async () => (await import('../actions/backup_status.ts')).backupStatus,
  );
  runs(
    session,
    withConnection(backup.command('verify <url>'))
      .description('download and check everything that a restore needs; needs no cluster')
      .option('--at <time>', 'check the last restore point up to this time, instead of the newest')
      .option('--partial', 'allow a partial restore point')
      .option('--compare', 'also compare the records with those that the cluster has'),
    async () => (await import('../actions/backup_verify.ts')).backupVerify,
  );
  declareBackupRestore(backup, session);
}
