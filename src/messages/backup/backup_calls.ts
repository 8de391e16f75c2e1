import {
  array,
  bool,
  float64,
  int16,
  int32,
  int64,
  type MessageInput,
  type MessageOf,
  message,
  string,
  struct,
  uint32,
  uuid,
} from '../../protocol/schema.ts';
import {
  CHAIN_CHANGE_FIELDS,
  CHAIN_FIELDS,
  DIFFERENCE_FIELDS,
  EXTENT_FIELDS,
  GAP_FIELDS,
  RANGE_FIELDS,
} from './backup_manifest.ts';

/* The messages of the calls in `peers/calls/backup_calls.ts`. */

const POINT_FIELDS = {
  sequence: float64('0+'),
  timeMs: float64('0+'),
  topicCount: int32('0+'),
  sizeBytes: float64('0+'),
} as const;

const STATUS_FIELDS = {
  url: string('0+'),
  coordinatorId: int32('0+'),
  /** The time since the newest restore point last matched the cluster; -1 if none is known. */
  ageMs: float64('0+'),
  /** The reason why the last round made no restore point; empty if there is none. */
  problem: string('0+'),
  /** The reason why expired objects could not be deleted; empty if there is none. */
  cleanupProblem: string('0+'),
  /** The newest restore points, newest first. */
  points: array('0+', POINT_FIELDS),
  /** -1 if no restore point is known. */
  oldestPointMs: float64('0+'),
  gaps: array('0+', GAP_FIELDS),
  /** As in the newest manifest. */
  lostMs: float64('0+'),
  differences: array('0+', DIFFERENCE_FIELDS, { tag: 0 }),
  /** The time of the newest partial restore point, if no complete one has followed; else 0. */
  partialMs: float64('0+', { tag: 1 }),
  /** The time of the last restore point that the brokers have read whole; 0 if there is none. */
  provenMs: float64('0+', { tag: 2 }),
  /** The time from that restore point, or from the start of the first rehearsal, to the newest manifest. */
  unprovenMs: float64('0+', { tag: 3 }),
  /** The reason why the rehearsal does not go on; empty if there is none. */
  rehearsalProblem: string('0+', { tag: 4 }),
  /** The used share of the limit of extents. */
  usedShare: float64('0+', { tag: 5 }),
  /** The sentence that names entries of `backup.topics` without a topic; empty if there are none. */
  topicsProblem: string('0+', { tag: 6 }),
} as const;

export const BackupRequest = message(
  { name: 'BackupRequest', versions: '0', flexible: '0+' },
  {
    operation: string('0+'),
    /** In a report, the round that made a restore point, if any. */
    roundId: uuid('0+', { tag: 0 }),
    layoutDigest: uint32('0+', { tag: 1 }),
    /** The newest manifest. */
    headSequence: float64('0+', { tag: 2 }),
    headId: uuid('0+', { tag: 3 }),
    chains: array(
      '0+',
      {
        state: struct('0+', CHAIN_FIELDS),
        sizeBytes: float64('0+'),
        /** The start of small extents that should be copied again as one; -1 if there are none. */
        mergeOffset: int64('0+'),
        /** Their size; 0 from earlier releases. */
        mergeBytes: float64('0+', { tag: 0 }),
        /** These extents, if they have to come from their packs instead of the log. */
        mergeExtents: array('0+', EXTENT_FIELDS, { tag: 1 }),
      },
      { tag: 4 },
    ),
    /** One element in a report. */
    status: array('0+', STATUS_FIELDS, { tag: 5 }),
    /** Whether the round goes on without the partitions and commits that are unavailable. */
    isPartial: bool('0+', { tag: 6 }),
    /** One element in a comparison. */
    compared: array(
      '0+',
      {
        topicId: uuid('0+'),
        index: int32('0+'),
        cleanedOffset: int64('0+'),
        extent: struct('0+', EXTENT_FIELDS),
      },
      { tag: 7 },
    ),
    /** The logs that a stopping broker leaves without a leader: see `backup/write/final_logs.ts`. */
    finalLogs: array(
      '0+',
      {
        topicId: uuid('0+'),
        index: int32('0+'),
        leaderEpoch: int32('0+'),
        source: uint32('0+'),
        ...RANGE_FIELDS,
      },
      { tag: 8 },
    ),
  },
);
export type BackupRequest = MessageOf<typeof BackupRequest>;
export type ChainOrder = BackupRequest['chains'][number];
export type FinalLog = BackupRequest['finalLogs'][number];
export type ComparedExtent = BackupRequest['compared'][number];
export type BackupStatus = BackupRequest['status'][number];

export const BackupResponse = message(
  { name: 'BackupResponse', versions: '0', flexible: '0+' },
  {
    errorCode: int16('0+', { tag: 0 }),
    errorMessage: string('0+', { tag: 1 }),
    /** The results for the chains, except for those that were at the cut already. */
    copies: array(
      '0+',
      {
        change: struct('0+', CHAIN_CHANGE_FIELDS),
        /** The reason why the chain does not match the cut; empty if it does. */
        problem: string('0+'),
        /** Whether compaction has made the log much smaller than its chain. */
        isBloated: bool('0+'),
        /** Whether the change goes on with the chain's history. A merge from offset 0 keeps no extent either. */
        isContinued: bool('0+', { tag: 0 }),
        /** Whether the chain starts over because the log has lost or rewritten its last records. */
        hasDiverged: bool('0+', { tag: 1 }),
        /** New extents for the starts of damaged ranges. */
        patches: array('0+', { ...RANGE_FIELDS, extents: array('0+', EXTENT_FIELDS) }, { tag: 2 }),
      },
      { tag: 2 },
    ),
    /** One element if the broker has a `backup.url`. */
    status: array('0+', STATUS_FIELDS, { tag: 3 }),
    /** One element if the compared extent and the log differ: see `backup/read/compare_log.ts`. */
    mismatch: array('0+', { kind: string('0+'), ...RANGE_FIELDS }, { tag: 4 }),
  },
);
export type BackupResponse = MessageOf<typeof BackupResponse>;
export type BackupAnswer = MessageInput<typeof BackupResponse>;
export type ChainCopy = BackupResponse['copies'][number];
