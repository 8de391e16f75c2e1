import type { BackupStore } from '../../backup/format/backup_store.ts';
import { findCompacted, readPartition } from '../../backup/read/read_partition.ts';
import type { PointPartition, RestorePoint } from '../../backup/read/restore_point.ts';
import { orThrow } from '../../model/failure.ts';
import { readControlRecord } from '../../records/control_records.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import { readRecords } from '../../records/read_records.ts';
import type { Record } from '../../records/record.ts';

const MAX_BATCH_BYTES = 16 * 1024 ** 2;

/** The records that a reader of committed records gets from a topic after a restore, partition by partition. */
export async function committedRecords(
  store: BackupStore,
  point: RestorePoint,
  topic: string,
): Promise<Record[]> {
  const partitions = point.topics.find(({ name }) => name === topic)?.partitions ?? [];
  return (await Promise.all(partitions.map(partition => committedIn(store, partition)))).flat();
}

async function committedIn(store: BackupStore, partition: PointPartition): Promise<Record[]> {
  const committed: Record[] = [];
  const open = new Map<bigint, Record[]>();
  let next = 0n;
  const compacted = orThrow(await findCompacted(store, partition, new Uint8Array(16)));
  for await (const bytes of readPartition(store, partition, { compacted })) {
    for (const batch of orThrow(intactBatches([orThrow(bytes)]))) {
      if (batch.baseOffset < next || batch.nextOffset > partition.endOffset)
        throw new Error(`The batch at offset ${batch.baseOffset} is out of order`);
      next = batch.nextOffset;
      const records = orThrow(readRecords(batch, MAX_BATCH_BYTES));
      const earlier = open.get(batch.producerId) ?? [];
      if (!batch.isTransactional) committed.push(...records);
      else if (!batch.isControl) open.set(batch.producerId, [...earlier, ...records]);
      else if (records[0] !== undefined) {
        if (orThrow(readControlRecord(records[0])).type === 'COMMIT') committed.push(...earlier);
        open.delete(batch.producerId);
      }
    }
  }
  return committed
    .filter(({ offset }) => offset >= partition.startOffset)
    .sort((one, other) => Number(one.offset - other.offset));
}
