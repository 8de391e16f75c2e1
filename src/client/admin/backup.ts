import type { BackupStatus } from '../../messages/backup/backup_calls.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { BACKUP_CALLS } from '../../peers/calls/backup_calls.ts';
import type { ClusterClient } from '../cluster_client.ts';
import { callCluster } from './private_call.ts';

/** The state of the cluster's backup; undefined if it has none. */
export async function describeBackup(client: ClusterClient): Promise<BackupStatus | undefined | Failure> {
  const answer = await callCluster(client, { operation: 'status' }, { family: BACKUP_CALLS, target: 'any' });
  return failed(answer) ? answer : answer.status[0];
}
