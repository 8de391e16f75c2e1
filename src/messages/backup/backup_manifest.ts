import {
  array,
  bool,
  bytes,
  float64,
  int8,
  int32,
  int64,
  type MessageOf,
  message,
  string,
  uint32,
  uuid,
} from '../../protocol/schema.ts';

/* The frames of a backup's manifests: see docs/reference/backup-format.md. Numbers in a float64 are whole. */

const VERSIONS = { versions: '0', flexible: '0+' } as const;

/** Records that the cluster deleted before the backup had them. */
export const GAP_FIELDS = {
  timeMs: float64('0+'),
  topic: string('0+'),
  partition: int32('0+'),
  startOffset: int64('0+'),
  endOffset: int64('0+'),
} as const;

/** A range in which a partition's log did not have what its intact copy has. */
export const DIFFERENCE_FIELDS = {
  ...GAP_FIELDS,
  /** Whether the log has other records there, or has gone back. Otherwise it has lost them. */
  isRewritten: bool('0+'),
  /** A restore point that has the records. */
  pointSequence: float64('0+'),
} as const;

/** The progress of the brokers' reading of their backup. */
const REHEARSAL_FIELDS = {
  /** The time of the last restore point that was read whole; 0 if there is none, or damage was found since. */
  provenMs: float64('0+'),
  /** The time of that restore point, or the start of the first rehearsal; 0 before it. */
  sinceMs: float64('0+'),
  /** The restore point that is being read; 0 between two rehearsals. */
  sequence: float64('0+'),
  checkedExtents: float64('0+'),
} as const;

export const RANGE_FIELDS = { startOffset: int64('0+'), endOffset: int64('0+') } as const;

/** A range of a pack with all batches from `startOffset` to below `endOffset`. */
export const EXTENT_FIELDS = {
  pack: string('0+'),
  position: int32('0+'),
  sizeBytes: int32('0+'),
  crc: uint32('0+'),
  ...RANGE_FIELDS,
} as const;

export const ManifestHeader = message(
  { name: 'ManifestHeader', ...VERSIONS },
  {
    /** Counts the manifests of a backup from 1, without holes. */
    sequence: float64('0+'),
    id: uuid('0+'),
    previousId: uuid('0+'),
    /** The newest full manifest up to this one. The others have only changes. */
    baseSequence: float64('0+'),
    /** The newest restore point up to this manifest; 0 if there is none. Other manifests only store progress. */
    pointSequence: float64('0+'),
    /** The oldest manifest that is kept. It is a full one. */
    oldestSequence: float64('0+'),
    timeMs: float64('0+'),
    /** Never falls. Below `timeMs` only if the clock was in doubt: it then counts on from the previous manifest. */
    earliestMs: float64('0+'),
    clusterId: string('0+'),
    /** Log directories of the cluster. They tell clusters with the same id apart. */
    directoryIds: array('0+', 'uuid'),
    /** The brokers' processes at `metadataOffset`. They tell a cluster from copies of its disks. Empty if too many. */
    incarnationIds: array('0+', 'uuid'),
    metadataOffset: int64('0+'),
    topicCount: int32('0+'),
    /** The size of the batches that a restore reads. */
    sizeBytes: float64('0+'),
    gaps: array('0+', GAP_FIELDS),
    hasMetadata: bool('0+'),
    chainFrameCount: int32('0+'),
    /** The time when objects of earlier restore points were found missing; 0 if not within the retention. */
    lostMs: float64('0+', { tag: 0 }),
    /** The number of partitions that are behind if this is a partial restore point; else -1. */
    behindCount: int32('0+', { tag: 1, default: -1 }),
    /** The names of the first of them. */
    behind: array('0+', 'string', { tag: 2 }),
    differences: array('0+', DIFFERENCE_FIELDS, { tag: 3 }),
    /** At most one element. */
    rehearsal: array('0+', REHEARSAL_FIELDS, { tag: 4 }),
  },
);
export type ManifestHeader = MessageOf<typeof ManifestHeader>;
export type Gap = ManifestHeader['gaps'][number];
export type Difference = ManifestHeader['differences'][number];
export type RehearsalState = ManifestHeader['rehearsal'][number];

const SETTINGS = array('0+', { name: string('0+'), value: string('0+') });

export const BackupMetadata = message(
  { name: 'BackupMetadata', ...VERSIONS },
  {
    topics: array('0+', {
      id: uuid('0+'),
      name: string('0+'),
      partitionCount: int32('0+'),
      replicationFactor: int32('0+'),
      /** The topic's own settings, without those that hold the cluster's state. */
      settings: SETTINGS,
      /** Whether a restore or a mirror was copying into the topic. */
      isImporting: bool('0+', { tag: 0 }),
    }),
    /** The settings that topics inherited from the brokers, where they differ from the built-in defaults. */
    topicDefaults: SETTINGS,
    /** The dynamic settings of all brokers, without passwords and those that hold the cluster's state. */
    clusterSettings: SETTINGS,
    groupSettings: array('0+', { group: string('0+'), settings: SETTINGS }),
    users: array('0+', {
      name: string('0+'),
      mechanism: int8('0+'),
      salt: bytes('0+'),
      storedKey: bytes('0+'),
      serverKey: bytes('0+'),
      iterations: int32('0+'),
    }),
    acls: array('0+', {
      resourceType: int8('0+'),
      resourceName: string('0+'),
      patternType: int8('0+'),
      principal: string('0+'),
      host: string('0+'),
      operation: int8('0+'),
      permissionType: int8('0+'),
    }),
    quotas: array('0+', {
      entity: array('0+', { entityType: string('0+'), entityName: string('0+', { nullable: '0+' }) }),
      values: array('0+', { key: string('0+'), value: float64('0+') }),
    }),
    /** Above the ids that the cluster gave to producers. */
    nextProducerId: int64('0+'),
    /** __share_group_state, if it has chains. Among `topics`, earlier releases would restore it like any other. */
    shareState: array('0+', { id: uuid('0+'), partitionCount: int32('0+') }, { tag: 0 }),
  },
);
export type BackupMetadata = MessageOf<typeof BackupMetadata>;

/** The state of a chain, which is the copy of one partition's log. */
export const CHAIN_FIELDS = {
  topicId: uuid('0+'),
  index: int32('0+'),
  /** Whether this is a second, unfinished copy of a compacted log, which will replace the first. */
  isReplacement: bool('0+'),
  startOffset: int64('0+'),
  endOffset: int64('0+'),
  /** The partition's leader epoch at the last change. */
  leaderEpoch: int32('0+'),
  /** The high watermark at the last change, and the leader epoch of the record below it. */
  seenOffset: int64('0+'),
  seenEpoch: int32('0+'),
  /** The checksum of the last batch. */
  lastCrc: uint32('0+'),
  /** Identifies the leader's log. It changes with the leader, and when tombstones or markers expire. */
  source: uint32('0+'),
  /** Like `source`, but it changes only with the leader. */
  leaderProcess: uint32('0+', { tag: 0 }),
  /** The log was compacted up to this offset. The extents may still have the values that this removed. */
  cleanedOffset: int64('0+', { tag: 1 }),
  /** The leader can't copy the extents below this offset from its log again. */
  mergeFloor: int64('0+', { tag: 2 }),
  /** The manifest in which the chain last started over. The coordinator sets it, and `damaged`. */
  restartSequence: float64('0+', { tag: 3 }),
  /** The ranges whose extents have to be copied again, in order. A restore point has none. */
  damaged: array('0+', RANGE_FIELDS, { tag: 4 }),
  /** The end of the last extent that a merge could not read from its pack. */
  packFloor: int64('0+', { tag: 5 }),
} as const;

export const CHAIN_CHANGE_FIELDS = {
  ...CHAIN_FIELDS,
  /** Earlier extents stay if they end above `startOffset`, and not above this offset. */
  keptEndOffset: int64('0+'),
  /** The new extents. */
  extents: array('0+', EXTENT_FIELDS),
} as const;

export const ChainFrame = message(
  { name: 'ChainFrame', ...VERSIONS },
  { removed: array('0+', 'string'), changes: array('0+', CHAIN_CHANGE_FIELDS) },
);
export type ChainFrame = MessageOf<typeof ChainFrame>;
export type ChainChange = ChainFrame['changes'][number];
export type Extent = ChainChange['extents'][number];
export type ChainState = Omit<ChainChange, 'keptEndOffset' | 'extents'>;
export type OffsetRange = ChainState['damaged'][number];
