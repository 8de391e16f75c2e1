import {
  array,
  bool,
  int16,
  int32,
  int64,
  type MessageInput,
  type MessageOf,
  message,
  string,
  uuid,
} from '../../protocol/schema.ts';
import { TRASH_PARTITIONS } from './trash_entry.ts';

/* The messages of the calls in `peers/calls/trash_calls.ts`. */

/** The checked copies of an entry's partitions, by broker. */
const REPORTS = {
  brokerId: int32('0+'),
  incarnationId: uuid('0+'),
  /** Whether a log directory is offline, and may have more copies. */
  hasOfflineDirectory: bool('0+'),
  copies: array('0+', {
    index: int32('0+'),
    directoryId: uuid('0+'),
    startOffset: int64('0+'),
    endOffset: int64('0+'),
    highWatermark: int64('0+'),
    /** The leader epoch of the last record; -1 if there is none. */
    leaderEpoch: int32('0+'),
    openTransactions: int32('0+'),
    isWhole: bool('0+'),
  }),
} as const;

export const TrashRequest = message(
  { name: 'TrashRequest', versions: '0', flexible: '0+' },
  {
    operation: string('0+'),
    entryId: uuid('0+', { tag: 0 }),
    target: string('0+', { tag: 1 }),
    targetId: uuid('0+', { tag: 2 }),
    allowsIncomplete: bool('0+', { tag: 3 }),
    reports: array('0+', REPORTS, { tag: 4 }),
    ranges: array(
      '0+',
      { topicId: uuid('0+'), index: int32('0+'), rangeStart: int64('0+'), rangeEnd: int64('0+') },
      { tag: 5 },
    ),
    brokerId: int32('0+', { tag: 6 }),
    /** The partition of `target` whose losses are accepted. */
    index: int32('0+', { tag: 7 }),
  },
);
export type TrashRequest = MessageOf<typeof TrashRequest>;
export type BrokerReport = TrashRequest['reports'][number];
export type CopyReport = BrokerReport['copies'][number];
/** Offsets that DeleteRecords or a lowered retention has removed from a partition. */
export type DeletedRange = TrashRequest['ranges'][number];

export const TrashResponse = message(
  { name: 'TrashResponse', versions: '0', flexible: '0+' },
  {
    errorCode: int16('0+', { tag: 0 }),
    errorMessage: string('0+', { tag: 1 }),
    /** Whether the work goes on, so that the caller has to repeat the call. */
    isPending: bool('0+', { tag: 2 }),
    targetId: uuid('0+', { tag: 3 }),
    reports: array('0+', REPORTS, { tag: 4 }),
    /** One element if the entry is undeleted. */
    undeleted: array('0+', { partitions: TRASH_PARTITIONS }, { tag: 5 }),
    /** The copies that a broker has. */
    sizes: array(
      '0+',
      { entryId: uuid('0+'), index: int32('0+'), sizeBytes: int64('0+'), offsets: int64('0+') },
      { tag: 6 },
    ),
    entries: array(
      '0+',
      {
        id: uuid('0+'),
        kind: string('0+'),
        topic: string('0+'),
        deletedMs: int64('0+'),
        expiresMs: int64('0+'),
        partitionCount: int32('0+'),
        missingPartitions: int32('0+'),
        sizeBytes: int64('0+'),
        offsets: int64('0+'),
      },
      { tag: 7 },
    ),
    /** The time for which the trash keeps what is deleted now; 0 if it keeps nothing. */
    retentionMs: int64('0+', { tag: 8 }),
    /** The records that the replicas of a broker lack. */
    losses: array(
      '0+',
      { topic: string('0+'), index: int32('0+'), state: string('0+'), offsets: string('0+') },
      { tag: 9 },
    ),
  },
);
export type TrashResponse = MessageOf<typeof TrashResponse>;
export type TrashAnswer = MessageInput<typeof TrashResponse>;
