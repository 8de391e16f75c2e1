import { array, int32, int64, type MessageOf, message, string, uuid } from '../../protocol/schema.ts';

/* An entry of the trash, as the metadata stores it. See `metadata/image/trash_image.ts`. */

/** The partitions of an entry. Entries of records list only the partitions with a deleted range. */
export const TRASH_PARTITIONS = array('0+', {
  index: int32('0+'),
  replicas: array('0+', 'int32'),
  /** The replicas that had all committed records at the deletion; after an undelete, those with the best copy. */
  inSync: array('0+', 'int32'),
  /** The deleted range. */
  rangeStart: int64('0+', { tag: 0 }),
  rangeEnd: int64('0+', { tag: 1 }),
  /** The offsets that were undeleted. */
  startOffset: int64('0+', { tag: 2 }),
  endOffset: int64('0+', { tag: 3 }),
  /** The number of transactions without a known outcome, which the undelete aborted. */
  abortedTransactions: int32('0+', { tag: 4 }),
  /** The reason why the undeleted partition may lack records; empty if it is complete. */
  problem: string('0+', { tag: 5 }),
});

export const TrashEntryValue = message(
  { name: 'TrashEntryValue', versions: '0', flexible: '0+' },
  {
    id: uuid('0+'),
    kind: string('0+'),
    state: string('0+'),
    topic: string('0+'),
    topicId: uuid('0+'),
    /** The metadata offset at the creation, which orders entries whatever the clocks say. */
    sequence: int64('0+'),
    createdMs: int64('0+'),
    /** The time of the last deletion, or of the undelete. The entry expires relative to it. */
    changedMs: int64('0+'),
    partitionCount: int32('0+'),
    /** The highest leader epoch of the partitions; after an undelete, the first one of the new topic. */
    leaderEpoch: int32('0+'),
    configs: array('0+', { name: string('0+'), value: string('0+') }),
    partitions: TRASH_PARTITIONS,
    /** The registrations of the in-sync brokers at the deletion. */
    brokers: array('0+', {
      id: int32('0+'),
      incarnationId: uuid('0+'),
      directories: array('0+', { id: uuid('0+'), lastChange: int64('0+') }),
    }),
    /** The topic that an undelete creates. Each attempt has another id. */
    target: string('0+'),
    targetId: uuid('0+'),
    /** The topic whose permissions apply, if the entry is a branch of one of its partitions. */
    branchOf: string('0+', { tag: 0 }),
    /** The id of the entry to which this row adds, if it is a supplement (`metadata/image/trash_supplements.ts`). */
    supplementOf: uuid('0+', { tag: 1 }),
  },
);
export type TrashEntryValue = MessageOf<typeof TrashEntryValue>;
export type TrashPartition = TrashEntryValue['partitions'][number];
