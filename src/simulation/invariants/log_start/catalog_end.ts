import { RemoteLogSegmentMetadataRecord } from '../../../messages/storage/00_remote_log_segment_metadata_record.ts';
import { RemoteLogSegmentMetadataUpdateRecord } from '../../../messages/storage/01_remote_log_segment_metadata_update_record.ts';
import { failed } from '../../../model/failure.ts';
import { MAX_RECORD_BYTES } from '../../../model/limits.ts';
import type { Message } from '../../../protocol/schema.ts';
import { decodeFramedRecord } from '../../../protocol/stored.ts';
import { readRecords } from '../../../records/read_records.ts';
import { splitBatches } from '../../../records/split_batches.ts';
import type { SegmentFile } from '../../simulated_log_files.ts';

/* The records of `__remote_log_metadata` that a new reader needs, by a model that shares no code with the tier. */

const RECORDS = new Map<number, Message>([
  [0, RemoteLogSegmentMetadataRecord],
  [1, RemoteLogSegmentMetadataUpdateRecord],
]);
const [COPYING, COPIED, DELETING, DELETED] = [0, 1, 2, 3];

/** A segment, as a reader sees it who begins at one of the records that add it. */
interface View {
  readonly fromOffset: bigint;
  readonly lastOffset: bigint;
  state: number;
  manifestCrc: bigint;
}

/** The last record of a partition's highest copied segment that was deleted, and the latest offset that still tells so. */
interface Deleted {
  readonly topicId: string;
  readonly lastOffset: bigint;
  readonly fromOffset: bigint;
}

class CatalogModel {
  /** By partition and segment id, the oldest first. That one is the truth. */
  readonly views = new Map<string, View[]>();
  /** By partition. */
  readonly deleted = new Map<string, Deleted>();

  apply(bytes: Buffer, offset: bigint): void {
    const decoded = decodeFramedRecord(RECORDS, bytes);
    if (failed(decoded)) return;
    const value: unknown = decoded.value;
    const record = value as RemoteLogSegmentMetadataRecord | RemoteLogSegmentMetadataUpdateRecord;
    const { id, topicIdPartition: owner } = record.remoteLogSegmentId;
    const partition = `${owner.id} ${owner.partition}`;
    const key = `${partition} ${id}`;
    const views = this.views.get(key) ?? [];
    if ('endOffset' in record) {
      const view = { fromOffset: offset, lastOffset: record.endOffset, state: COPYING, manifestCrc: -1n };
      this.views.set(key, [...views, view]);
      return;
    }
    const state = record.remoteLogSegmentState;
    for (const view of views) {
      if (state !== view.state + 1 && state !== DELETING) continue;
      const { fromOffset, lastOffset } = view;
      if (view.state === COPIED && lastOffset >= (this.deleted.get(partition)?.lastOffset ?? 0n))
        this.#noteDeleted(partition, { topicId: owner.id, lastOffset, fromOffset });
      if (state === COPIED) view.manifestCrc = record.manifestCrc;
      view.state = state;
    }
    if (views[0]?.state === DELETED) this.views.delete(key);
  }

  #noteDeleted(partition: string, found: Deleted): void {
    const known = this.deleted.get(partition);
    if (known?.lastOffset !== found.lastOffset || known.fromOffset < found.fromOffset)
      this.deleted.set(partition, found);
  }
}

/** The highest offset from which the committed records give each live segment, and each deleted end of a topic in use. */
export function endOfCatalog(
  files: readonly SegmentFile[],
  committedEnd: bigint,
  topicIds: { has(id: string): boolean },
): bigint {
  const model = new CatalogModel();
  let end = 0n;
  for (const batch of files.flatMap(({ file }) => splitBatches(file.readAsWritten(file.sizeBytes)).batches)) {
    const records = readRecords(batch, MAX_RECORD_BYTES);
    if (failed(records) || batch.nextOffset > committedEnd) break;
    for (const { offset, value } of batch.isControl ? [] : records) model.apply(value!, offset);
    end = batch.nextOffset;
  }
  const lastTrue = (views: readonly View[]) =>
    views.findLast(
      ({ manifestCrc, state }) => state === views[0]!.state && manifestCrc === views[0]!.manifestCrc,
    )!;
  return [
    ...Array.from(model.views.values(), lastTrue),
    ...[...model.deleted.values()].filter(({ topicId }) => topicIds.has(topicId)),
  ].reduce((lowest, { fromOffset }) => (fromOffset < lowest ? fromOffset : lowest), end);
}
