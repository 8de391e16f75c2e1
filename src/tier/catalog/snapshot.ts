/*
 * A snapshot repeats the state of a partition of the catalog at its end, in the records that first gave that state. A
 * reader that has the state ignores them, and one that begins at the snapshot gets the state. So Kafka and older releases
 * read a snapshot without knowing it. Other writers may append between its batches.
 */

import { asOffset, type Offset, UNKNOWN_LEADER_EPOCH } from '../../model/ids.ts';
import {
  type Author,
  type PartitionSegments,
  type RemoteSegment,
  type RemoteSegments,
  SegmentState,
  stateRecord,
} from './remote_segments.ts';

const { copying, copied, deleting, deleted } = SegmentState;
const RECORDS_PER_SEGMENT = 2;
const ALL_STATES = [copying, copied, deleting, deleted];
/** A log may be twice as long as its snapshot, and have so many more records. */
const MIN_SPARE_RECORDS = 1_000;
/** The file of the log start may have so many times the allowed records before it. */
const DEAD_GROWTH = 4;

interface CatalogLog {
  /** The base offset of the file that has the log start. */
  readonly fileOffset: Offset;
  readonly logStartOffset: Offset;
  readonly endOffset: Offset;
}

/**
 * Whether history outweighs the state: in the records that a reader loads, or in the file that begins before them.
 * @param spareRecords for tests: the records that are allowed beyond the snapshot
 */
export function isSnapshotDue(state: RemoteSegments, log: CatalogLog, spareRecords?: number): boolean {
  let needed = 0;
  for (const { byId, deletedEnd, isGone } of state.partitions)
    needed += RECORDS_PER_SEGMENT * byId.size + (deletedEnd > 0n && isGone !== true ? ALL_STATES.length : 0);
  const allowed = needed + (spareRecords ?? needed + MIN_SPARE_RECORDS);
  const { endOffset, fileOffset, logStartOffset } = log;
  return endOffset - logStartOffset > allowed || logStartOffset - fileOffset > DEAD_GROWTH * allowed;
}

/**
 * The records of a snapshot, in groups that must not be split over batches. A group is true only at the place in the log
 * that `state` has reached when the group is taken.
 */
export function* snapshotOf(state: RemoteSegments, author: Author): Generator<Buffer[], void> {
  const listed = Array.from(state.partitions, partition => ({
    partition,
    segments: [...partition.byId.values()],
  }));
  for (const { partition, segments } of listed) {
    // Kafka reads the last of the segments that begin at the same offset, so that must be the longest.
    for (const { id } of segments.sort((one, other) => Number(one.endOffset - other.endOffset))) {
      const segment = partition.byId.get(id);
      if (segment !== undefined) yield statesOf(segment).map(each => stateRecord(segment, each, author));
    }
    // The end comes last: a new reader misses the deletion of a segment that was not repeated yet.
    if (partition.deletedEnd > 0n)
      yield ALL_STATES.map(each => stateRecord(standInOf(partition), each, author));
  }
}

function statesOf({ manifestCrc, state }: RemoteSegment): number[] {
  if (state === deleting && manifestCrc < 0) return [copying, deleting];
  return ALL_STATES.filter(each => each <= state);
}

/** A segment without objects whose deletion gives `deletedEnd`. No log has its leader epoch, so none can use it. */
function standInOf({ deletedEnd, metadataOffset, owner }: PartitionSegments): RemoteSegment {
  const startOffset = asOffset(deletedEnd - 1n);
  return {
    id: owner.id,
    owner,
    startOffset,
    endOffset: deletedEnd,
    latestMs: 0,
    epochs: [{ leaderEpoch: UNKNOWN_LEADER_EPOCH, startOffset }],
    sizeBytes: 0,
    hasAborts: false,
    metadataOffset,
    logStartOffset: asOffset(0n),
    state: deleted,
    manifestCrc: -1,
  };
}

const NOBODY: Author = { brokerId: -1, eventTimestampMs: 0n };

/** Compares two states in small steps. Each step tells whether its part is equal. */
export function* compare(one: RemoteSegments, other: RemoteSegments): Generator<boolean, void> {
  const summaryOf = (partition: PartitionSegments | undefined) =>
    `${partition?.byId.size ?? 0}:${partition?.deletedEnd ?? 0n}`;
  for (const partition of other.partitions) yield summaryOf(partition) === summaryOf(one.of(partition.owner));
  for (const partition of one.partitions) {
    const twins = other.of(partition.owner);
    yield summaryOf(partition) === summaryOf(twins);
    for (const segment of partition.byId.values()) {
      const twin = twins?.byId.get(segment.id);
      yield twin?.state === segment.state &&
        twin.manifestCrc === segment.manifestCrc &&
        stateRecord(twin, copying, NOBODY).equals(stateRecord(segment, copying, NOBODY));
    }
  }
}
