import { readSyncedMark } from '../../log/damage/synced_mark.ts';
import { OffsetFile } from '../../log/directories/offset_checkpoint.ts';
import { readText } from '../../log/files/durable_file.ts';
import { storedTopicId } from '../../log/files/partition_metadata.ts';
import { InventoryFile } from '../../log/inventory/inventory_file.ts';
import { CACHING_MARK } from '../../log/recovery/caching_mark.ts';
import { orThrow } from '../../model/failure.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { readRecords } from '../../records/read_records.ts';
import { splitBatches } from '../../records/split_batches.ts';
import { SimulatedClock } from '../simulated_clock.ts';
import type { SimulatedDisk } from '../simulated_disk.ts';
import { segmentFilesOf } from '../simulated_log_files.ts';
import { folderOf, LOG_DIRECTORY } from './find_targets.ts';
import { PARTITION } from './sample_cluster.ts';

/** A log as a copy has it, before a node has changed it. */
export interface CopiedLog {
  /** The timestamps of the records and markers in its segments, by offset. Empty if the folder is not of this topic. */
  readonly held: ReadonlyMap<bigint, bigint>;
  /** The highest end offset of the log that a file of the copy shows. */
  readonly knownEnd: bigint;
}

interface CopiedTopic {
  readonly name: string;
  readonly id: string;
  /** Whether another topic has had the name, so that only files with a topic id are evidence. */
  readonly sharesName: boolean;
}

export const highest = (offsets: Iterable<bigint>): bigint =>
  [...offsets].reduce((a, b) => (a > b ? a : b), 0n);

export async function readCopiedLog(
  disk: SimulatedDisk,
  { id, name, sharesName }: CopiedTopic,
): Promise<CopiedLog> {
  const mount = disk.mount(new SimulatedClock(disk.time));
  const folder = folderOf(name);
  const segments = storedTopicId(mount, folder) === id ? segmentFilesOf(disk, folder) : [];
  const records = segments
    .flatMap(({ file }) => splitBatches(file.read(0, file.sizeBytes)).batches)
    .flatMap(batch => (batch.isCrcValid() ? [...orThrow(readRecords(batch, MAX_RECORD_BYTES))] : []));
  const ends: bigint[] = [];
  const inventory = await new InventoryFile(mount, LOG_DIRECTORY).read();
  if (typeof inventory === 'object') {
    const listed = inventory.logs.get(`${name}-${PARTITION}`);
    const synced = inventory.syncedEnds.find(each => each.name === listed?.name);
    if (listed?.topicId === id) ends.push(listed.recoveryPoint, synced?.endOffset ?? 0n);
  }
  if (!sharesName) {
    ends.push(readSyncedMark(mount, folder).offset, segments.at(-1)?.baseOffset ?? 0n);
    const line = new RegExp(`^${name} ${PARTITION} (\\d+)$`, 'm');
    // A high watermark has no checksum, and alone proves nothing.
    const hasSecondSign = mount.exists(`${folder}/${CACHING_MARK}`);
    for (const file of [OffsetFile.recoveryPoints, ...(hasSecondSign ? [OffsetFile.highWatermarks] : [])])
      ends.push(BigInt(readText(mount, `${LOG_DIRECTORY}/${file}`)?.match(line)?.[1] ?? 0));
  }
  mount.kill();
  return { held: new Map(records.map(each => [each.offset, each.timestamp])), knownEnd: highest(ends) };
}
