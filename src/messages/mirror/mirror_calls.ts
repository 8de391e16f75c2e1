import {
  array,
  bool,
  int8,
  int16,
  int32,
  int64,
  type MessageInput,
  type MessageOf,
  message,
  string,
  uuid,
} from '../../protocol/schema.ts';
import { MIRROR_FIELDS, PROGRESS_FIELDS, PROPERTY, SKIP_FIELDS } from './mirror_entries.ts';

/* The messages of the calls in `peers/calls/mirror_calls.ts`. */

const OPTIONAL = { nullable: '0+', default: null } as const;

const ACL = {
  resourceType: int8('0+'),
  resourceName: string('0+'),
  patternType: int8('0+'),
  principal: string('0+'),
  host: string('0+'),
  operation: int8('0+'),
  permissionType: int8('0+'),
} as const;

export const MirrorRequest = message(
  { name: 'MirrorRequest', versions: '0', flexible: '0+' },
  {
    operation: string('0+'),
    /** Empty in a `status` or `report` of all mirrors. */
    mirror: string('0+'),
    isDryRun: bool('0+', { tag: 0 }),

    // A client's choices. Null and -1 keep the present value or the default.
    servers: string('0+', { ...OPTIONAL, tag: 1 }),
    security: array('0+', PROPERTY, { ...OPTIONAL, tag: 2 }),
    topicPattern: string('0+', { ...OPTIONAL, tag: 3 }),
    groupPattern: string('0+', { ...OPTIONAL, tag: 4 }),
    copiesAcls: int8('0+', { default: -1, tag: 5 }),
    throttle: int64('0+', { default: -1n, tag: 6 }),
    deletesTopics: bool('0+', { tag: 7 }),
    excludePattern: string('0+', { ...OPTIONAL, tag: 28 }),
    /** Empty for all. */
    indexes: array('0+', 'int32', { tag: 34 }),

    // The version of the mirror that a broker's call is based on.
    mirrorId: uuid('0+', { tag: 8 }),
    revision: int32('0+', { tag: 9 }),
    /** The one mirror to store. */
    definitions: array('0+', MIRROR_FIELDS, { tag: 10 }),

    topic: string('0+', { tag: 11 }),
    topicId: uuid('0+', { tag: 12 }),
    sourceTopicId: uuid('0+', { tag: 13 }),
    sourceEpoch: int32('0+', { tag: 14 }),
    sourceProducerId: int64('0+', { default: -1n, tag: 15 }),
    partitionCount: int32('0+', { tag: 16 }),
    /** The settings that change. */
    configs: array('0+', PROPERTY, { tag: 17 }),
    switchOffsets: array('0+', 'int64', { tag: 18 }),
    stops: array(
      '0+',
      {
        index: int32('0+'),
        reason: string('0+'),
        /** The leader epoch in which the partition was found to have stopped; -1 from a broker of 0.2.0. */
        leaderEpoch: int32('0+', { default: -1, tag: 0 }),
      },
      { tag: 19 },
    ),
    isPlanned: bool('0+', { tag: 20 }),
    hasCaughtUp: bool('0+', { tag: 29 }),
    /** The leader epochs that began those recopies which have caught up. */
    endedRecopies: array('0+', { index: int32('0+'), leaderEpoch: int32('0+') }, { tag: 35 }),
    /** One range for each partition. */
    skips: array('0+', SKIP_FIELDS, { tag: 30 }),
    unreadBy: array('0+', 'string', { tag: 31 }),
    /** The one row to store. */
    progress: array('0+', PROGRESS_FIELDS, { tag: 32 }),

    addedAcls: array('0+', ACL, { tag: 21 }),
    removedAcls: array('0+', 'uuid', { tag: 22 }),
    /** This cluster's own ACLs that count as copies from now on. */
    adoptedAcls: array('0+', 'uuid', { tag: 27 }),

    groups: array(
      '0+',
      {
        groupId: string('0+'),
        offsets: array('0+', {
          topic: string('0+'),
          partition: int32('0+'),
          offset: int64('0+'),
          metadata: string('0+'),
          /** Whether the group was seen to go back at the source. */
          isRewound: bool('0+'),
          /** The offset at the source, if a recopy has lowered it. */
          sourceOffset: int64('0+', { tag: 0 }),
        }),
        /** Whether the offsets are the start offsets of a share group. */
        isShare: bool('0+', { tag: 0 }),
      },
      { tag: 23 },
    ),
    /** As `topic-partition`. */
    partitions: array('0+', 'string', { tag: 36 }),
    /** Commits unchanged offsets too, so that they don't expire. */
    renewsOffsets: bool('0+', { tag: 24 }),
    /** Asks a broker of 0.2.0 for `highestProducerId` in a report. */
    withProducers: bool('0+', { tag: 25 }),
    /** In the sync's call for a report, the sum of the source's leader epochs; else -1. */
    sourceEpochs: int64('0+', { default: -1n, tag: 33 }),
    /** The time of the switch that a reversal goes on from. */
    switchedMs: int64('0+', { tag: 26 }),
  },
);
export type MirrorRequest = MessageOf<typeof MirrorRequest>;

/** A leader's knowledge of a mirrored partition. Unknown numbers are -1. */
const PARTITION_REPORT = {
  index: int32('0+'),
  leaderEpoch: int32('0+'),
  endOffset: int64('0+'),
  highWatermark: int64('0+'),
  /** The source's high watermark when it last answered. */
  sourceOffset: int64('0+'),
  /** The time since the partition last had everything that the source had. */
  lagMs: int64('0+'),
  /** Whether the source has just answered, and its log continues this one. */
  isConnected: bool('0+'),
  /** The first offset of the oldest open transaction; -1 if none is open. */
  transactionOffset: int64('0+'),
  highestProducerId: int64('0+'),
  /** Empty unless the partition is stopped. */
  stopReason: string('0+'),
  problem: string('0+'),
  /** Whether this leader has once fetched up to the source's end. */
  hasCaughtUp: bool('0+', { tag: 0 }),
  /** The first copied records that are damaged or lost here, such as `offsets 7 to 9`; empty if there are none. */
  lostOffsets: string('0+', { tag: 1 }),
} as const;

export const MirrorResponse = message(
  { name: 'MirrorResponse', versions: '0', flexible: '0+' },
  {
    errorCode: int16('0+', { tag: 0 }),
    errorMessage: string('0+', { tag: 1 }),
    mirrors: array(
      '0+',
      {
        name: string('0+'),
        revision: int32('0+'),
        state: string('0+'),
        servers: string('0+'),
        sourceClusterId: string('0+'),
        topicPattern: string('0+'),
        groupPattern: string('0+'),
        copiesAcls: bool('0+'),
        throttle: int64('0+'),
        /** The time since the offsets of all groups were copied; -1 if unknown. */
        offsetsAgeMs: int64('0+'),
        problems: array('0+', 'string'),
        topics: array('0+', {
          name: string('0+'),
          topicId: uuid('0+'),
          sourceTopicId: uuid('0+'),
          state: string('0+'),
          sinceMs: int64('0+'),
          partitionCount: int32('0+'),
          switchOffsets: array('0+', 'int64'),
          /** Those whose leaders have answered. */
          partitions: array('0+', PARTITION_REPORT),
          skippedCount: int64('0+', { tag: 0 }),
          unreadBy: array('0+', 'string', { tag: 1 }),
        }),
        excludePattern: string('0+', { tag: 0 }),
        /** Whether the last round of the sync got no answer from the source. */
        isSourceDown: bool('0+', { tag: 1 }),
        /** Whether the source's quota has delayed a fetch in the last seconds. */
        isAtQuota: bool('0+', { tag: 2 }),
      },
      { tag: 2 },
    ),
    /** The topics that the call concerns. */
    topics: array('0+', 'string', { tag: 3 }),
    groups: array('0+', 'string', { tag: 4 }),
    warnings: array('0+', 'string', { tag: 5 }),
    /** The reasons why a promotion has to be asked for again. */
    waitsFor: array('0+', 'string', { tag: 6 }),
    isSourceWritten: bool('0+', { tag: 7 }),
    /** The size of one replica of the topics at the source; -1 if unknown. */
    sourceBytes: int64('0+', { default: -1n, tag: 8 }),
    /** The replicas that their copies get. */
    replicationFactor: int32('0+', { tag: 9 }),
    /** The partitions that are copied again, as `topic-partition`. */
    partitions: array('0+', 'string', { tag: 10 }),
  },
);
export type MirrorResponse = MessageOf<typeof MirrorResponse>;
export type MirrorAnswer = MessageInput<typeof MirrorResponse>;
export type MirrorReport = MirrorResponse['mirrors'][number];
export type TopicReport = MirrorReport['topics'][number];
export type PartitionReport = TopicReport['partitions'][number];
