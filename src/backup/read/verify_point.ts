import type { Extent } from '../../messages/backup/backup_manifest.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { GROUP_OFFSETS_TOPIC } from '../../model/topic_name.ts';
import { splitBatches } from '../../records/split_batches.ts';
import { type BackupStore, isDamage, PACKS } from '../format/backup_store.ts';
import { damaged } from '../format/frames.ts';
import { readAhead } from '../format/read_ahead.ts';
import { readGroupOffsets } from './group_offsets.ts';
import type { RestorePoint } from './restore_point.ts';

const MAX_DAMAGES = 100;

interface Damage {
  readonly topic: string;
  readonly partition: number;
  readonly startOffset: bigint;
  readonly endOffset: bigint;
  readonly problem: string;
}

interface Verification {
  readonly checkedBytes: number;
  /** Null if the groups' offsets are damaged. */
  readonly groupCount: number | null;
  /** The check ends at {@link MAX_DAMAGES}. */
  readonly damages: readonly Damage[];
}

/**
 * Downloads and checks everything that a restore would read.
 * @returns a failure if the store does not answer, which says nothing about the backup
 */
export async function verifyPoint(
  store: BackupStore,
  point: RestorePoint,
  progressed: (checkedBytes: number) => void = () => {},
): Promise<Verification | Failure> {
  const places = [{ name: GROUP_OFFSETS_TOPIC, partitions: point.offsetLogs }, ...point.topics].flatMap(
    ({ name, partitions }) =>
      partitions.flatMap(({ extents, index }) =>
        extents.map(extent => ({ topic: name, partition: index, extent })),
      ),
  );
  const checks = readAhead(
    places,
    async place => ({ failure: await checkExtent(store, place.extent), ...place }),
    ({ extent }) => extent.sizeBytes,
  );
  const damages: Damage[] = [];
  let checkedBytes = 0;
  for await (const { extent, failure, partition, topic } of checks) {
    if (failure !== undefined && !isDamage(failure)) return failure;
    const { endOffset, sizeBytes, startOffset } = extent;
    if (failure !== undefined)
      damages.push({ topic, partition, startOffset, endOffset, problem: failure.message });
    if (damages.length === MAX_DAMAGES) break;
    checkedBytes += sizeBytes;
    progressed(checkedBytes);
  }
  if (damages[0]?.topic === GROUP_OFFSETS_TOPIC) return { checkedBytes, groupCount: null, damages };
  const offsets = await readGroupOffsets(store, point);
  return failed(offsets)
    ? offsets
    : { checkedBytes, groupCount: new Set(offsets.map(({ group }) => group)).size, damages };
}

async function checkExtent(store: BackupStore, extent: Extent): Promise<Failure | undefined> {
  const bytes = await store.extent(extent);
  if (failed(bytes)) return bytes;
  const { batches, endPosition } = splitBatches(bytes);
  let offset = extent.startOffset;
  for (const batch of batches) {
    if (!batch.isCrcValid() || batch.nextOffset <= offset) break;
    offset = batch.nextOffset;
  }
  return endPosition === bytes.length && offset === extent.endOffset
    ? undefined
    : damaged(PACKS + extent.pack, `has no valid batch at offset ${offset}`);
}
