import { type SyncedPoint, syncedEpochAt } from '../../log/damage/synced_mark.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { compareOffsetAndEpoch, type OffsetAndEpoch } from '../offset_and_epoch.ts';
import type { BatchFile } from '../snapshots/snapshot_format.ts';
import { BOOTSTRAP_SNAPSHOT, snapshotName } from '../snapshots/snapshot_store.ts';

/** With this replica id, Kafka's for debugging, Fetch and FetchSnapshot read the log of any controller, leader or not. */
export const REPAIR_REPLICA_ID = -2;

export interface SnapshotBytes {
  readonly id: OffsetAndEpoch;
  readonly bytes: Buffer;
}

/** The metadata of a node, in memory: a snapshot and the batches after it, or all batches from offset 0 on. */
export interface MetadataCopy {
  readonly snapshot: SnapshotBytes | undefined;
  readonly batches: readonly RecordBatch[];
}

/** The intact parts of damaged metadata. */
export interface MetadataRemains {
  /** The latest intact snapshot. */
  readonly snapshot: SnapshotBytes | undefined;
  /** By base offset. */
  readonly batches: ReadonlyMap<Offset, RecordBatch>;
  readonly synced: SyncedPoint;
  /** Where the log ended. The node may have acknowledged everything before. */
  readonly end: OffsetAndEpoch;
}

export function fileOf({ id, bytes }: SnapshotBytes): BatchFile {
  const read = async (position: number, length: number) => bytes.subarray(position, position + length);
  return { name: snapshotName(id), sizeBytes: bytes.length, read };
}

export function endOf({ snapshot, batches }: MetadataCopy): OffsetAndEpoch {
  const last = batches.at(-1);
  if (last === undefined) return snapshot?.id ?? BOOTSTRAP_SNAPSHOT;
  return { offset: last.nextOffset, epoch: last.partitionLeaderEpoch };
}

/** The whole metadata, if a snapshot stands in for the damaged part of the log, or the log for a damaged snapshot. */
export function repairedAlone(remains: MetadataRemains): MetadataCopy | undefined {
  const copy = intactStart(remains);
  return isWhole(copy, remains) ? copy : undefined;
}

/** The metadata before the first damage. */
export function intactStart(remains: MetadataRemains): MetadataCopy {
  return continued({ snapshot: remains.snapshot, batches: [] }, remains);
}

/** The metadata up to the first damaged record that a peer's copy lacks too. */
export function mergedWith(peer: MetadataCopy, remains: MetadataRemains): MetadataCopy {
  if (isWhole(peer, remains)) return peer;
  // Two logs with the same offset and epoch are the same up to there.
  const shared = peer.batches.findLastIndex(
    ({ baseOffset, partitionLeaderEpoch }) =>
      (remains.batches.get(baseOffset)?.partitionLeaderEpoch ?? syncedEpochAt(remains.synced, baseOffset)) ===
      partitionLeaderEpoch,
  );
  const start = { snapshot: peer.snapshot, batches: peer.batches.slice(0, shared + 1) };
  const { offset, epoch } = endOf(start);
  const isShared = shared >= 0 || syncedEpochAt(remains.synced, asOffset(offset - 1n)) === epoch;
  return isShared ? continued(start, remains) : intactStart(remains);
}

function continued(start: MetadataCopy, remains: MetadataRemains): MetadataCopy {
  const copy = { snapshot: start.snapshot, batches: [...start.batches] };
  for (;;) {
    const { offset, epoch } = endOf(copy);
    const next = remains.batches.get(offset);
    if (next === undefined || next.partitionLeaderEpoch < epoch) break;
    copy.batches.push(next);
  }
  return copy;
}

/**
 * Whether a copy is at least as up to date as the damaged log was, in the order that elections use. Then it has every
 * committed record that this node has acknowledged, and the node gives no vote that it would have refused.
 */
export function isWhole(copy: MetadataCopy, remains: MetadataRemains): boolean {
  const end = endOf(copy);
  return end.offset > 0n && compareOffsetAndEpoch(end, remains.end) >= 0;
}
