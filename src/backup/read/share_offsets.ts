import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, minOffset } from '../../model/ids.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { Pacer } from '../../model/pacer.ts';
import { readRecords } from '../../records/read_records.ts';
import { splitBatches } from '../../records/split_batches.ts';
import { sharePartitionKey } from '../../share/state/share_partition_key.ts';
import { readShareRecord, type SharePartition } from '../../share/state/share_state_records.ts';
import { NO_START_OFFSET } from '../../share/state/state_batches.ts';
import type { BackupStore } from '../format/backup_store.ts';
import type { PointOffset } from './group_offsets.ts';
import { readPartition } from './read_partition.ts';
import type { PointPartition, RestorePoint } from './restore_point.ts';

type Starts = Map<string, SharePartition & { readonly startOffset: bigint }>;

/**
 * The start offsets of the share groups in a restore point. All records below were finished. Those above are delivered
 * again, also if they were finished out of order. A group gets the whole of a partition that it began after the last complete
 * restore point.
 * @param warnOfDamage if set, damaged extents are left out
 */
export async function readShareOffsets(
  store: BackupStore,
  point: RestorePoint,
  warnOfDamage?: (text: string) => void,
): Promise<PointOffset[] | Failure> {
  const starts = await readStarts(store, point.shareLogs, warnOfDamage);
  if (failed(starts)) return starts;
  const later = await readStarts(store, point.laterShareLogs ?? [], warnOfDamage);
  if (failed(later)) return later;
  const topics = new Map(point.topics.map(topic => [topic.id, topic]));
  return [...new Map([...later, ...starts])].flatMap(
    ([key, { groupId: group, partition, startOffset, topicId }]) => {
      const topic = topics.get(topicId);
      const log = topic?.partitions[partition];
      if (topic === undefined || log === undefined) return [];
      const committedOffset = starts.has(key) ? asOffset(startOffset) : log.startOffset;
      const offset = minOffset(committedOffset, log.endOffset);
      return { group, topic: topic.name, partition, offset, committedOffset, metadata: '' };
    },
  );
}

/** @returns the share partitions that have a start offset */
async function readStarts(
  store: BackupStore,
  logs: readonly PointPartition[],
  warnOfDamage: ((text: string) => void) | undefined,
): Promise<Starts | Failure> {
  const pacer = new Pacer(store.clock, { workMs: 20, restMs: 1 });
  const starts: Starts = new Map();
  for (const log of logs) {
    const skipped = (_: unknown, { message }: Failure) =>
      warnOfDamage?.(
        `The share groups in __share_group_state-${log.index} may get older offsets, or none. ${message}.`,
      );
    for await (const bytes of readPartition(store, log, { skipped: warnOfDamage && skipped })) {
      if (failed(bytes)) return bytes;
      for (const batch of splitBatches(bytes).batches) {
        const records = batch.isControl ? [] : readRecords(batch, MAX_RECORD_BYTES);
        if (failed(records)) return records;
        for (const { key, value } of records)
          if (key !== null) replay(readShareRecord({ key, value }), starts);
        if (pacer.step()) await pacer.rest();
      }
    }
  }
  return new Map([...starts].filter(([, { startOffset }]) => startOffset !== NO_START_OFFSET));
}

function replay(record: ReturnType<typeof readShareRecord>, starts: Starts): void {
  // The coordinator skips invalid records too.
  if (record === undefined || failed(record)) return;
  const { partition } = record;
  const key = sharePartitionKey(partition.groupId, partition.topicId, partition.partition);
  if (record.type === 'tombstone') starts.delete(key);
  else if (record.type === 'snapshot')
    starts.set(key, { startOffset: record.state.startOffset, ...partition });
  else if (starts.has(key) && record.update.startOffset !== NO_START_OFFSET)
    starts.set(key, { startOffset: record.update.startOffset, ...partition });
}
