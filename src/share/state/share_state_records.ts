import type { CoordinatorRecord } from '../../coordinator/coordinator_shard.ts';
import { ShareSnapshotKey, ShareSnapshotValue } from '../../messages/share/00_share_snapshot.ts';
import { ShareUpdateKey, ShareUpdateValue } from '../../messages/share/01_share_update.ts';
import { type Failure, failed } from '../../model/failure.ts';
import {
  decodeRecordKey,
  decodeVersioned,
  encodeRecordKey,
  encodeVersioned,
  recordTypeOf,
} from '../../protocol/stored.ts';

/* The records of __share_group_state, in Kafka's formats. */

/** A partition that a share group reads. */
export type SharePartition = ShareSnapshotKey;

/** The whole state of a share partition. The batches have neither overlaps nor records before the start offset. */
export type ShareState = ShareSnapshotValue;

/** A change of the state since the last snapshot: only the batches that changed. */
export type ShareUpdate = ShareUpdateValue;

const VERSION = 0;

export function snapshotRecord(partition: SharePartition, state: ShareState): CoordinatorRecord {
  return {
    key: encodeRecordKey(ShareSnapshotKey, partition),
    value: encodeVersioned(ShareSnapshotValue, VERSION, state),
  };
}

export function updateRecord(partition: SharePartition, update: ShareUpdate): CoordinatorRecord {
  return {
    key: encodeRecordKey(ShareUpdateKey, partition),
    value: encodeVersioned(ShareUpdateValue, VERSION, update),
  };
}

export function stateTombstone(partition: SharePartition): CoordinatorRecord {
  return { key: encodeRecordKey(ShareSnapshotKey, partition), value: null };
}

type ShareRecord =
  | { readonly type: 'snapshot'; readonly partition: SharePartition; readonly state: ShareState }
  | { readonly type: 'update'; readonly partition: SharePartition; readonly update: ShareUpdate }
  | { readonly type: 'tombstone'; readonly partition: SharePartition };

/** @returns undefined for a record type that this release does not know; a failure for invalid bytes */
export function readShareRecord({ key, value }: CoordinatorRecord): ShareRecord | undefined | Failure {
  const type = recordTypeOf(key);
  if (type !== ShareSnapshotKey.key && type !== ShareUpdateKey.key) return undefined;
  const partition = decodeRecordKey(ShareSnapshotKey, key);
  if (failed(partition)) return partition;
  if (value === null) return { type: 'tombstone', partition };
  if (type === ShareSnapshotKey.key) {
    const decoded = decodeVersioned(ShareSnapshotValue, value);
    return failed(decoded) ? decoded : { type: 'snapshot', partition, state: decoded.value };
  }
  const decoded = decodeVersioned(ShareUpdateValue, value);
  return failed(decoded) ? decoded : { type: 'update', partition, update: decoded.value };
}
