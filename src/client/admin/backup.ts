import { DeleteTopics } from '../../messages/20_delete_topics.ts';
import type { BackupStatus } from '../../messages/backup/backup_calls.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { backupAnswerIn, backupRequest } from '../../peers/backup_call.ts';
import type { ClusterClient } from '../cluster_client.ts';

/** The state of the cluster's backup; undefined if it has none. */
export async function describeBackup(client: ClusterClient): Promise<BackupStatus | undefined | Failure> {
  const answer = backupAnswerIn(
    await client.request('any', DeleteTopics, backupRequest({ operation: 'status' })),
  );
  return failed(answer) ? answer : answer.status[0];
}
