import { array, bool, int32, int64, type MessageOf, message, string, uuid } from '../../protocol/schema.ts';

/* The lines of the file `.inventory`. See `log/inventory/inventory.ts`. */

/** The files that a log has on the disk for certain. The topic id is zero if the log has left the directory. */
export const ListedLog = message(
  { name: 'ListedLog', versions: '0', flexible: '0+' },
  {
    /** `topic-index` */
    name: string('0+'),
    topicId: uuid('0+'),
    startOffset: int64('0+'),
    /** Earlier records of the log are only in tiered storage. */
    localStartOffset: int64('0+'),
    recoveryPoint: int64('0+'),
    /** Whether the log is being truncated, or has got no records since. It may end in a gap that compaction has left. */
    isTruncated: bool('0+'),
    /** The leader epochs below the recovery point and the local start. */
    epochs: array('0+', { leaderEpoch: int32('0+'), startOffset: int64('0+') }),
    /** Segments that are about to be replaced or deleted are left out. */
    segments: array('0+', {
      baseOffset: int64('0+'),
      /** -1 if the segment may have grown. */
      endOffset: int64('0+'),
      sizeBytes: int64('0+'),
      /** The largest timestamp of the batches; -1 if none has one, -2 if only the time index tells it. */
      latestTimestamp: int64('0+'),
      /** The number of entries in the transaction index, and the checksum of each page of them. */
      abortCount: int32('0+'),
      abortChecksums: array('0+', 'int32'),
      /** The checksum of the first batch; -1 if it is unknown. */
      firstChecksum: int64('0+', { default: -1n, tag: 0 }),
    }),
    /** The end of a loss that reaches past the log's end; 0 for none. Its file would go with a folder that is replaced. */
    lostEnd: int64('0+', { tag: 0 }),
    /** Compaction has removed records in favour of others below this offset. */
    displacingEnd: int64('0+', { tag: 1 }),
  },
);
export type ListedLog = MessageOf<typeof ListedLog>;
export type ListedSegment = ListedLog['segments'][number];

/** Ends each write. */
export const InventoryCommit = message(
  { name: 'InventoryCommit', versions: '0', flexible: '0+' },
  {
    /** Rises with each write. */
    generation: int64('0+'),
    /** The process that wrote it, and the one that was registered for the broker before. */
    incarnationIds: array('0+', 'uuid'),
    /** Whether the mark of a clean shutdown follows, and its broker epoch. */
    isClosed: bool('0+'),
    brokerEpoch: int64('0+'),
  },
);
export type InventoryCommit = MessageOf<typeof InventoryCommit>;

/** The write of the inventory that preceded the last deletion or replacement of a log's files. */
export const FolderStamp = message(
  { name: 'FolderStamp', versions: '0', flexible: '0+' },
  { incarnationId: uuid('0+'), generation: int64('0+') },
);
export type FolderStamp = MessageOf<typeof FolderStamp>;

/** The file `.inventory-generation`. */
export const InventoryGeneration = message(
  { name: 'InventoryGeneration', versions: '0', flexible: '0+' },
  {
    generation: int64('0+'),
    /** The offsets up to which logs were synced. They count only beside an inventory of this very generation. */
    syncedEnds: array('0+', { name: string('0+'), endOffset: int64('0+') }),
  },
);
export type SyncedEnd = MessageOf<typeof InventoryGeneration>['syncedEnds'][number];
