import type { Extent, OffsetRange } from '../../messages/backup/backup_manifest.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { Pacer } from '../../model/pacer.ts';
import { GROUP_OFFSETS_TOPIC, isInternalTopic, SHARE_STATE_TOPIC } from '../../model/topic_name.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { splitBatches } from '../../records/split_batches.ts';
import { type BackupStore, isDamage, PACKS } from '../format/backup_store.ts';
import { damaged } from '../format/frames.ts';
import { readAhead } from '../format/read_ahead.ts';
import type { Mismatch } from './compare_log.ts';
import { readGroupOffsets } from './group_offsets.ts';
import type { PointPartition, RestorePoint } from './restore_point.ts';
import { readShareOffsets } from './share_offsets.ts';

const MAX_FINDINGS = 100;

/** An extent of a restore point. */
export interface PointExtent {
  readonly topic: string;
  readonly partition: PointPartition;
  readonly extent: Extent;
  /** The end of the extent before it; 0 for the first. */
  readonly previousEnd: bigint;
}

interface Place extends OffsetRange {
  readonly topic: string;
  readonly partition: number;
}

interface Verification {
  readonly checkedBytes: number;
  /** Null if the groups' offsets are damaged. */
  readonly groupCount: number | null;
  /** The check ends when these two lists have {@link MAX_FINDINGS}. */
  readonly damages: readonly (Place & { readonly problem: string })[];
  readonly mismatches: readonly (Place & Mismatch)[];
}

interface VerifyOptions {
  readonly progressed?: (checkedBytes: number) => void;
  /** Compares the batches of an intact extent with a cluster. */
  readonly compare?:
    | ((place: PointExtent, batches: readonly RecordBatch[]) => Promise<Mismatch | undefined | Failure>)
    | undefined;
}

/** The extents of a restore point, always in the same order. */
export function* extentsOf({ offsetLogs, shareLogs, topics }: RestorePoint): Iterable<PointExtent> {
  const internal = [
    { name: GROUP_OFFSETS_TOPIC, partitions: offsetLogs },
    { name: SHARE_STATE_TOPIC, partitions: shareLogs },
  ];
  for (const { name: topic, partitions } of [...internal, ...topics])
    for (const partition of partitions)
      for (const [at, extent] of partition.extents.entries()) {
        const end = partition.extents[at - 1]?.endOffset ?? 0n;
        // The first extent after a splice may begin with earlier batches, which are left out.
        yield { topic, partition, extent, previousEnd: end > extent.startOffset ? 0n : end };
      }
}

/**
 * Downloads and checks everything that a restore would read.
 * @returns a failure if the store or the cluster does not answer, which says nothing about the backup
 */
export async function verifyPoint(
  store: BackupStore,
  point: RestorePoint,
  { compare, progressed }: VerifyOptions = {},
): Promise<Verification | Failure> {
  const checks = readAhead(
    extentsOf(point),
    async place => ({ place, batches: await readExtent(store, place) }),
    ({ extent }) => extent.sizeBytes,
  );
  const damages: Verification['damages'][number][] = [];
  const mismatches: Verification['mismatches'][number][] = [];
  let checkedBytes = 0;
  for await (const { batches, place } of checks) {
    const { endOffset, sizeBytes, startOffset } = place.extent;
    const names = { topic: place.topic, partition: place.partition.index };
    if (failed(batches) && !isDamage(batches)) return batches;
    if (failed(batches)) damages.push({ ...names, startOffset, endOffset, problem: batches.message });
    const mismatch = failed(batches) ? undefined : await compare?.(place, batches);
    if (failed(mismatch)) return mismatch;
    if (mismatch !== undefined) mismatches.push({ ...names, ...mismatch });
    if (damages.length + mismatches.length === MAX_FINDINGS) break;
    checkedBytes += sizeBytes;
    progressed?.(checkedBytes);
  }
  const groupCount = damages.some(({ topic }) => isInternalTopic(topic))
    ? null
    : await countGroups(store, point);
  return failed(groupCount) ? groupCount : { checkedBytes, groupCount, damages, mismatches };
}

/** Reads the offsets of all groups, as a restore does. */
export async function countGroups(store: BackupStore, point: RestorePoint): Promise<number | Failure> {
  const offsets = await readGroupOffsets(store, point);
  if (failed(offsets)) return offsets;
  const shares = await readShareOffsets(store, point);
  return failed(shares) ? shares : new Set([...offsets, ...shares].map(({ group }) => group)).size;
}

/** Downloads an extent, and checks each of its batches. */
export async function readExtent(
  store: BackupStore,
  { extent, previousEnd }: Pick<PointExtent, 'extent' | 'previousEnd'>,
): Promise<readonly RecordBatch[] | Failure> {
  const bytes = await store.extent(extent);
  if (failed(bytes)) return bytes;
  const pacer = new Pacer(store.clock, { workMs: 2, restMs: 1 });
  const { batches, endPosition } = splitBatches(bytes);
  let offset = extent.startOffset;
  let lowest = previousEnd;
  for (const batch of batches) {
    if (!batch.isCrcValid() || batch.nextOffset <= offset || batch.baseOffset < lowest) break;
    offset = batch.nextOffset;
    lowest = offset;
    if (pacer.step()) await pacer.rest();
  }
  return endPosition === bytes.length && offset === extent.endOffset
    ? batches
    : damaged(PACKS + extent.pack, `has no valid batch at offset ${offset}`);
}
