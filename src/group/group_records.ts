import type { CoordinatorRecord } from '../coordinator/coordinator_shard.ts';
import { LegacyOffsetCommitKey } from '../messages/group/00_legacy_offset_commit.ts';
import { OffsetCommitKey, OffsetCommitValue } from '../messages/group/01_offset_commit.ts';
import { GroupMetadataKey, GroupMetadataValue } from '../messages/group/02_group_metadata.ts';
import { type Failure, failed } from '../model/failure.ts';
import { asOffset, asUuid, type Offset } from '../model/ids.ts';
import {
  decodeRecordKey,
  decodeVersioned,
  encodeRecordKey,
  encodeVersioned,
  recordTypeOf,
} from '../protocol/stored.ts';
import type { CommittedOffset, StoredOffset } from './offsets/stored_offset.ts';

/* The records of __consumer_offsets, in Kafka's formats and in the versions that Kafka 4.3 writes. */

/** The only version with an expiry that the client sets. */
const OFFSET_VERSION_WITH_EXPIRY = 1;
const OFFSET_VERSION = 4;
const NO_TIMESTAMP = -1n;

export interface OffsetKey {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
}

export function offsetRecord(key: OffsetKey, committed: CommittedOffset): CoordinatorRecord {
  const { topicId, offset, leaderEpoch, metadata, commitTimestampMs, expireTimestampMs } = committed;
  const version = expireTimestampMs === undefined ? OFFSET_VERSION : OFFSET_VERSION_WITH_EXPIRY;
  return {
    key: encodeRecordKey(OffsetCommitKey, key),
    value: encodeVersioned(OffsetCommitValue, version, {
      offset,
      leaderEpoch,
      metadata,
      commitTimestamp: BigInt(commitTimestampMs),
      expireTimestamp: expireTimestampMs === undefined ? NO_TIMESTAMP : BigInt(expireTimestampMs),
      topicId,
    }),
  };
}

export function offsetTombstone(key: OffsetKey): CoordinatorRecord {
  return { key: encodeRecordKey(OffsetCommitKey, key), value: null };
}

export function groupTombstone(group: string): CoordinatorRecord {
  return { key: encodeRecordKey(GroupMetadataKey, { group }), value: null };
}

type GroupRecord =
  | { readonly kind: 'offset'; readonly key: OffsetKey; readonly value: StoredOffset | undefined }
  | { readonly kind: 'group'; readonly group: string; readonly value: GroupMetadataValue | undefined }
  /** A record type that this release does not know, such as those of consumer groups. */
  | { readonly kind: 'unknown' };

/**
 * Reads a record. Buffers in the result are views of the record's bytes.
 * @returns a failure if the bytes do not match the record type
 */
export function readGroupRecord(
  { key, value }: CoordinatorRecord,
  recordOffset: Offset,
): GroupRecord | Failure {
  switch (recordTypeOf(key)) {
    case LegacyOffsetCommitKey.key:
    case OffsetCommitKey.key: {
      const offsetKey = decodeRecordKey(OffsetCommitKey, key);
      if (failed(offsetKey)) return offsetKey;
      const stored = value === null ? undefined : readStoredOffset(value, recordOffset);
      return failed(stored) ? stored : { kind: 'offset', key: offsetKey, value: stored };
    }
    case GroupMetadataKey.key: {
      const groupKey = decodeRecordKey(GroupMetadataKey, key);
      if (failed(groupKey)) return groupKey;
      const decoded = value === null ? undefined : decodeVersioned(GroupMetadataValue, value);
      if (failed(decoded)) return decoded;
      return { kind: 'group', group: groupKey.group, value: decoded?.value };
    }
    default:
      return { kind: 'unknown' };
  }
}

function readStoredOffset(bytes: Buffer, recordOffset: Offset): StoredOffset | Failure {
  const decoded = decodeVersioned(OffsetCommitValue, bytes);
  if (failed(decoded)) return decoded;
  const { topicId, offset, leaderEpoch, metadata, commitTimestamp, expireTimestamp } = decoded.value;
  return {
    topicId: asUuid(topicId),
    offset: asOffset(offset),
    leaderEpoch,
    metadata,
    commitTimestampMs: Number(commitTimestamp),
    expireTimestampMs: expireTimestamp === NO_TIMESTAMP ? undefined : Number(expireTimestamp),
    recordOffset,
  };
}
