import { CreatePartitions } from '../../messages/37_create_partitions.ts';
import { MirrorRequest, MirrorResponse } from '../../messages/mirror/mirror_calls.ts';
import type { Call, CallFamily, ReceivedCall, Route } from './call_family.ts';

/** A broker talks to the source and to all other brokers before it answers. */
const CHANGE = { timeoutMs: 120_000, rights: [{ right: 'ALTER Cluster' }] } as const;
const ONE_STEP = { timeoutMs: 10_000 };

/** The calls about mirrors. */
export const MIRROR_CALLS = {
  subject: 'Mirror',
  capability: 'imports',
  carrier: {
    api: CreatePartitions,
    callField: 'mirrorCall',
    answerField: 'mirrorAnswer',
    emptyRequest: { topics: [], timeoutMs: 0, validateOnly: false },
    emptyResponse: { throttleTimeMs: 0, results: [] },
  },
  request: MirrorRequest,
  response: MirrorResponse,
  fromClients: {
    status: { timeoutMs: 15_000, rights: [{ right: 'DESCRIBE Cluster' }] },
    create: CHANGE,
    reverse: CHANGE,
    alter: CHANGE,
    pause: CHANGE,
    resume: CHANGE,
    recopy: CHANGE,
    promote: CHANGE,
    // It is urgent, and another broker can finish it if the first one has died without a word.
    failover: { ...CHANGE, timeoutMs: 20_000, totalMs: CHANGE.timeoutMs },
    delete: CHANGE,
  },
  toBrokers: { report: { timeoutMs: 3_000 }, groups: ONE_STEP, readers: ONE_STEP, commit: ONE_STEP },
  toController: {
    store: ONE_STEP,
    remove: ONE_STEP,
    acls: ONE_STEP,
    progress: ONE_STEP,
    // The changes of one topic: see `controller/mirror/mirrored_topics.ts`.
    follow: ONE_STEP,
    adopt: ONE_STEP,
    keep: ONE_STEP,
    discard: ONE_STEP,
    note: ONE_STEP,
    stop: ONE_STEP,
    empty: ONE_STEP,
    seal: ONE_STEP,
  },
} as const satisfies CallFamily;

export type MirrorCall<Way extends Route = 'fromClients'> = Call<typeof MIRROR_CALLS, Way>;
export type ReceivedMirrorCall<Way extends Route> = ReceivedCall<typeof MIRROR_CALLS, Way>;
