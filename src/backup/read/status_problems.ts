import type { BackupStatus } from '../../messages/backup/backup_calls.ts';

export function describeLoss({ lostMs, url }: BackupStatus): string {
  return `Restore points before ${new Date(lostMs).toISOString()} are lost or damaged, because objects disappeared from ${url}. Check its mount or lifecycle rules`;
}

export function problemsOf(status: BackupStatus): string[] {
  const { cleanupProblem, lostMs, problem } = status;
  return [problem, cleanupProblem, lostMs > 0 ? describeLoss(status) : ''].filter(text => text !== '');
}
