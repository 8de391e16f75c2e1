import { CreateTopics } from '../../messages/19_create_topics.ts';
import { ImportRequest, ImportResponse } from '../../messages/imports/import_calls.ts';
import type { Call, CallFamily, ReceivedCall, Route } from './call_family.ts';

/** An append may have to wait until a slow follower has left the in-sync replicas. */
const OF_A_RESTORE = { totalMs: 60_000, rights: [{ right: 'ALTER Cluster' }] } as const;
const ONE_STEP = { timeoutMs: 10_000 };

/** The calls about topics that get the batches of a backup or of another cluster. */
export const IMPORT_CALLS = {
  subject: 'Import',
  capability: 'imports',
  carrier: {
    api: CreateTopics,
    callField: 'importCall',
    answerField: 'importAnswer',
    emptyRequest: { topics: [] },
    emptyResponse: { topics: [] },
  },
  request: ImportRequest,
  response: ImportResponse,
  fromClients: {
    list: OF_A_RESTORE,
    create: OF_A_RESTORE,
    append: OF_A_RESTORE,
    seal: OF_A_RESTORE,
    addUsers: OF_A_RESTORE,
  },
  toBrokers: { sealLogs: ONE_STEP },
  toController: { create: ONE_STEP, adopt: ONE_STEP, seal: ONE_STEP, open: ONE_STEP, addUsers: ONE_STEP },
} as const satisfies CallFamily;

export type ImportCall<Way extends Route = 'fromClients'> = Call<typeof IMPORT_CALLS, Way>;
export type ReceivedImportCall<Way extends Route> = ReceivedCall<typeof IMPORT_CALLS, Way>;
