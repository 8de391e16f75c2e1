import { DeleteTopics } from '../../messages/20_delete_topics.ts';
import { TrashRequest, TrashResponse } from '../../messages/trash/trash_calls.ts';
import type { Call, CallFamily, ReceivedCall, Route } from './call_family.ts';

/** A broker may wait for the controller and for other brokers in turn. */
const THROUGH_NODES = { timeoutMs: 30_000 };
/** A broker counts as away if it does not answer in this time. */
const ONE_STEP = { timeoutMs: 5_000 };

/** The calls about the trash, and about records that replicas have lost. */
export const TRASH_CALLS = {
  subject: 'Trash',
  capability: 'trash',
  carrier: {
    api: DeleteTopics,
    callField: 'trashCall',
    answerField: 'trashAnswer',
    emptyRequest: { topics: [], topicNames: [], timeoutMs: 0 },
    emptyResponse: { responses: [] },
  },
  request: TrashRequest,
  response: TrashResponse,
  fromClients: {
    list: {
      ...THROUGH_NODES,
      rights: [{ right: 'DESCRIBE Topic', or: 'DELETE Cluster', each: true, denied: 'left out' }],
    },
    // An undelete. The key is sent, and keeps the word of the command.
    restore: {
      ...THROUGH_NODES,
      rights: [
        { right: 'READ Topic', for: 'the old name' },
        { right: 'DELETE Topic', or: 'DELETE Cluster', for: 'the old name' },
        { right: 'CREATE Topic', or: 'CREATE Cluster', for: 'the new name' },
      ],
    },
    purge: {
      ...THROUGH_NODES,
      rights: [{ right: 'DELETE Topic', or: 'DELETE Cluster', for: 'the old name' }],
    },
    losses: {
      ...THROUGH_NODES,
      rights: [{ right: 'DESCRIBE Topic', or: 'ALTER Cluster', each: true, denied: 'left out' }],
    },
    // The right of an unclean election.
    accept: { ...THROUGH_NODES, rights: [{ right: 'ALTER Cluster' }] },
  },
  toBrokers: { measure: ONE_STEP, prepare: ONE_STEP },
  toController: {
    begin: ONE_STEP,
    commit: ONE_STEP,
    cancel: ONE_STEP,
    remove: ONE_STEP,
    // Lists deleted ranges. The key is sent, so it keeps its word.
    cut: ONE_STEP,
    branch: ONE_STEP,
  },
} as const satisfies CallFamily;

export type TrashCall<Way extends Route = 'fromClients'> = Call<typeof TRASH_CALLS, Way>;
export type ReceivedTrashCall<Way extends Route> = ReceivedCall<typeof TRASH_CALLS, Way>;
