import type { DeleteTopics } from '../../messages/20_delete_topics.ts';
import { type BackupAnswer, BackupRequest, BackupResponse } from '../../messages/backup/backup_calls.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { NO_BACKUP_SUPPORT } from '../../peers/backup_call.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { decodeVersioned, encodeVersioned } from '../../protocol/stored.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

export type BackupUses = Services<'audit' | 'authorizer' | 'backup'>;

/** Answers a call about the backup (`messages/backup/backup_calls.ts`). */
export async function handleBackupCall(
  call: Buffer,
  context: RequestContext,
  services: BackupUses,
): Promise<MessageInput<typeof DeleteTopics.response>> {
  const request = decodeVersioned(BackupRequest, call);
  const answer = failed(request) ? request : await answerTo(request.value, context, services);
  const value = failed(answer) ? { errorCode: answer.code, errorMessage: answer.message } : answer;
  return { responses: [], backupAnswer: encodeVersioned(BackupResponse, 0, value) };
}

async function answerTo(
  request: BackupRequest,
  context: RequestContext,
  services: BackupUses,
): Promise<BackupAnswer | Failure> {
  // Only a broker that does not know the call forwards it.
  if (context.client.listenerKind === 'controller') return NO_BACKUP_SUPPORT;
  const { backup } = services;
  const access = accessOf(context, services);
  if (request.operation === 'status')
    return access.check('DESCRIBE Cluster') ?? { status: backup === undefined ? [] : [backup.status] };
  return (
    access.check('CLUSTER_ACTION Cluster') ??
    (await backup?.handle(request)) ??
    new Failure(Errors.INVALID_CONFIG, 'backup.url is not set: give all brokers the same one')
  );
}
