import type { DeleteTopics } from '../messages/20_delete_topics.ts';
import { type BackupCall, BackupRequest, BackupResponse } from '../messages/backup/backup_calls.ts';
import { type ErrorCode, Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { MessageInput, MessageOf } from '../protocol/schema.ts';
import { decodeVersioned, encodeVersioned } from '../protocol/stored.ts';

/** The request that carries a call about the backup. */
export function backupRequest(call: BackupCall): MessageInput<typeof DeleteTopics.request> {
  return { topics: [], topicNames: [], timeoutMs: 0, backupCall: encodeVersioned(BackupRequest, 0, call) };
}

export const NO_BACKUP_SUPPORT = new Failure(
  Errors.UNSUPPORTED_VERSION,
  'The broker runs Apache Kafka or a release of Odradek without backups',
);

export function backupAnswerIn(
  response: MessageOf<typeof DeleteTopics.response> | Failure,
): BackupResponse | Failure {
  if (failed(response)) return response;
  if (response.backupAnswer === null) return NO_BACKUP_SUPPORT;
  const decoded = decodeVersioned(BackupResponse, response.backupAnswer);
  if (failed(decoded)) return decoded;
  const { errorCode, errorMessage } = decoded.value;
  return errorCode === Errors.NONE ? decoded.value : new Failure(errorCode as ErrorCode, errorMessage);
}
