import { array, bool, int32, int64, type MessageOf, message, string, uuid } from '../../protocol/schema.ts';

/* Mirrors and their topics, as the metadata stores them (`metadata/image/mirror_image.ts`). */

export const PROPERTY = { name: string('0+'), value: string('0+') } as const;

export const MIRROR_FIELDS = {
  name: string('0+'),
  id: uuid('0+'),
  /** Rises with each change. Work that began under an earlier revision is refused. */
  revision: int32('0+'),
  state: string('0+'),
  /** `host:port,host:port` */
  servers: string('0+'),
  sourceClusterId: string('0+'),
  /** The client settings for TLS and SASL, with their secrets. No client ever gets them back. A long value has several entries. */
  security: array('0+', PROPERTY),
  topicPattern: string('0+'),
  groupPattern: string('0+'),
  copiesAcls: bool('0+'),
  /** Bytes a second for each broker; 0 for no limit. */
  throttle: int64('0+'),
  /** The topics to leave out; empty for none. */
  excludePattern: string('0+', { tag: 0 }),
} as const;

export const MirrorValue = message({ name: 'MirrorValue', versions: '0', flexible: '0+' }, MIRROR_FIELDS);
export type MirrorValue = MessageOf<typeof MirrorValue>;

/** The offsets of a partition that the source deleted before a first copy had them: their number, and the end of the last. */
export const SKIP_FIELDS = { index: int32('0+'), count: int64('0+'), endOffset: int64('0+') } as const;

export const MirroredTopicValue = message(
  { name: 'MirroredTopicValue', versions: '0', flexible: '0+' },
  {
    mirror: string('0+'),
    name: string('0+'),
    topicId: uuid('0+'),
    /** Zero if the source has no topic ids. */
    sourceTopicId: uuid('0+'),
    /** The highest leader epoch that was seen at the source. */
    sourceEpoch: int32('0+'),
    state: string('0+'),
    /** The time of the last switch in either cluster, or else of the copy's creation. */
    sinceMs: int64('0+'),
    /** By partition: both clusters had the same records below this offset at the last switch. Empty if unknown. */
    switchOffsets: array('0+', 'int64'),
    /** The partitions that are stopped for good, because the evidence against them can expire at the source. */
    stops: array('0+', { index: int32('0+'), reason: string('0+') }),
    /** `first copy` or `reversal` until all partitions have been level with the source; then empty. */
    catchUp: string('0+', { tag: 0 }),
    skips: array('0+', SKIP_FIELDS, { tag: 1 }),
    /** Some groups that had not read the skipped records. */
    unreadBy: array('0+', 'string', { tag: 2 }),
    /** The partitions that are being copied again, each since a leader epoch, until it has been level with the source. */
    recopies: array('0+', { index: int32('0+'), leaderEpoch: int32('0+'), sinceMs: int64('0+') }, { tag: 3 }),
  },
);
export type MirroredTopicValue = MessageOf<typeof MirroredTopicValue>;

/** The times at which the copies last had all that the source had. */
export const PROGRESS_FIELDS = {
  name: string('0+'),
  id: uuid('0+'),
  /** The time of the topics that are neither listed nor catching up. */
  levelMs: int64('0+'),
  topics: array('0+', { topicId: uuid('0+'), levelMs: int64('0+') }),
} as const;

export const MirrorProgress = message(
  { name: 'MirrorProgress', versions: '0', flexible: '0+' },
  PROGRESS_FIELDS,
);
export type MirrorProgress = MessageOf<typeof MirrorProgress>;
