import { DeleteTopics } from '../../messages/20_delete_topics.ts';
import { BackupRequest, BackupResponse } from '../../messages/backup/backup_calls.ts';
import type { Call, CallFamily, ReceivedCall } from './call_family.ts';

const ONE_STEP = { timeoutMs: 10_000 };
const DELAYS_SHUTDOWN = { timeoutMs: 1_000 };
/** The coordinator adds `backup.interval.ms`, over which a broker spreads its uploads. */
const UPLOADS = { timeoutMs: 300_000 };

/** The calls about the backup. Those between brokers are the steps of a round (`backup/write/take_cut.ts`). */
export const BACKUP_CALLS = {
  subject: 'Backup',
  capability: 'backup',
  carrier: {
    api: DeleteTopics,
    callField: 'backupCall',
    answerField: 'backupAnswer',
    emptyRequest: { topics: [], topicNames: [], timeoutMs: 0 },
    emptyResponse: { responses: [] },
  },
  request: BackupRequest,
  response: BackupResponse,
  fromClients: { status: { rights: [{ right: 'DESCRIBE Cluster' }] } },
  toBrokers: {
    prepare: ONE_STEP,
    hold: ONE_STEP,
    'cut offsets': ONE_STEP,
    'cut records': ONE_STEP,
    release: ONE_STEP,
    copy: UPLOADS,
    // Replaces `copy` while the backup has too many extents.
    trim: UPLOADS,
    report: ONE_STEP,
    // These belong to no round.
    compare: UPLOADS,
    leave: DELAYS_SHUTDOWN,
  },
  toController: {},
} as const satisfies CallFamily;

export type BackupCall = Call<typeof BACKUP_CALLS, 'toBrokers'>;
export type ReceivedBackupCall = ReceivedCall<typeof BACKUP_CALLS, 'toBrokers'>;
