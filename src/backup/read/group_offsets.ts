import { type OffsetKey, readGroupRecord } from '../../group/group_records.ts';
import { OffsetStore } from '../../group/offsets/offset_store.ts';
import { isOfOtherTopic } from '../../group/offsets/stored_offset.ts';
import { ShareGroupMetadataKey } from '../../messages/group/11_share_group_metadata.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { minOffset, type Offset, type ProducerId } from '../../model/ids.ts';
import { Pacer } from '../../model/pacer.ts';
import { decodeRecordKey, recordTypeOf } from '../../protocol/stored.ts';
import { readControlRecord } from '../../records/control_records.ts';
import { readRecords } from '../../records/read_records.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { splitBatches } from '../../records/split_batches.ts';
import type { BackupStore } from '../format/backup_store.ts';
import { readPartition } from './read_partition.ts';
import type { RestorePoint } from './restore_point.ts';

const MAX_BATCH_BYTES = 128 * 1024 ** 2;

export interface PointOffset extends OffsetKey {
  /** At most the end of the partition in the restore point. */
  readonly offset: Offset;
  /** Above `offset` only if the group was ahead of its log in the cluster too, as after an unclean election. */
  readonly committedOffset: Offset;
  readonly metadata: string;
}

interface ReadOptions {
  /** If set, damaged extents are left out. */
  readonly warnOfDamage?: ((text: string) => void) | undefined;
  /** Gets the ids of the share groups, whose offsets are in another topic. */
  readonly shareGroups?: Set<string>;
}

/**
 * The committed offsets for the topics of a restore point, group by group. Those of open transactions are left out.
 */
export async function readGroupOffsets(
  store: BackupStore,
  point: RestorePoint,
  { shareGroups = new Set(), warnOfDamage }: ReadOptions = {},
): Promise<PointOffset[] | Failure> {
  const topics = new Map(point.topics.map(topic => [topic.name, topic]));
  const pacer = new Pacer(store.clock, { workMs: 20, restMs: 1 });
  const found: PointOffset[] = [];
  for (const log of point.offsetLogs) {
    const offsets = new OffsetStore();
    const groups = new Set<string>();
    const open = new Set<ProducerId>();
    const skipped = (_: unknown, { message }: Failure) => {
      // Their abort markers may be lost, and the next commit must not count for them.
      for (const id of open) offsets.endTransaction(id, false);
      warnOfDamage?.(
        `The groups in __consumer_offsets-${log.index} may get older offsets, or none. ${message}.`,
      );
    };
    for await (const records of readPartition(store, log, { skipped: warnOfDamage && skipped })) {
      if (failed(records)) return records;
      for (const batch of splitBatches(records).batches) {
        if (batch.isControl) open.delete(batch.producerId);
        else if (batch.isTransactional) open.add(batch.producerId);
        const failure = replay(batch, offsets, { groups, shareGroups });
        if (failure !== undefined) return failure;
        if (pacer.step()) await pacer.rest();
      }
    }
    for (const group of groups) {
      for (const [name, partitions] of offsets.ofGroup(group)) {
        const topic = topics.get(name);
        for (const [partition, stored] of partitions) {
          const endOffset = topic?.partitions[partition]?.endOffset;
          if (topic === undefined || endOffset === undefined || isOfOtherTopic(stored, topic.id)) continue;
          const { offset, metadata } = stored;
          found.push({
            group,
            topic: name,
            partition,
            offset: minOffset(offset, endOffset),
            committedOffset: offset,
            metadata,
          });
        }
      }
    }
  }
  return found;
}

function replay(
  batch: RecordBatch,
  offsets: OffsetStore,
  { groups, shareGroups }: Record<'groups' | 'shareGroups', Set<string>>,
): Failure | undefined {
  const records = readRecords(batch, MAX_BATCH_BYTES);
  if (failed(records)) return records;
  for (const { key, value, offset } of records) {
    if (batch.isControl) {
      const marker = readControlRecord({ key, value });
      if (failed(marker)) return marker;
      if ('coordinatorEpoch' in marker) offsets.endTransaction(batch.producerId, marker.type === 'COMMIT');
      continue;
    }
    if (key !== null && recordTypeOf(key) === ShareGroupMetadataKey.key) {
      const share = decodeRecordKey(ShareGroupMetadataKey, key);
      if (!failed(share)) shareGroups[value === null ? 'delete' : 'add'](share.groupId);
    }
    const read = key === null ? undefined : readGroupRecord({ key, value }, offset);
    // The group coordinator skips invalid records too.
    if (read === undefined || failed(read) || read.kind !== 'offset') continue;
    groups.add(read.key.group);
    if (read.value === undefined) offsets.delete(read.key);
    else if (batch.isTransactional) offsets.setPending(batch.producerId, read.key, read.value);
    else offsets.set(read.key, read.value);
  }
  return undefined;
}
