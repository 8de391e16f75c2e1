import type { ListedLog } from '../../messages/storage/inventory.ts';
import type { Failure } from '../../model/failure.ts';
import type { Offset, Uuid } from '../../model/ids.ts';
import { asOffset } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { randomUuid } from '../../model/uuid.ts';
import { writeFileDurably } from '../files/durable_file.ts';
import { PARTITION_METADATA_FILE } from '../files/file_names.ts';
import { formatPartitionMetadata, otherTopic, storedTopicId } from '../files/partition_metadata.ts';
import { isForeignFolder } from '../inventory/foreign_segments.ts';
import { segmentSizes } from '../inventory/recreate_segments.ts';
import type { LogServices } from '../log_types.ts';
import type { StoredOffsets } from './directory_offsets.ts';
import type { LogDirectory } from './log_directory.ts';
import { OffsetFile } from './offset_checkpoint.ts';

/** Random topic ids differ in nearly all of their characters, and a damaged one in few. */
const MAX_DAMAGED_CHARACTERS = 4;

/**
 * Finds a log's entry in the inventory, and makes sure that its folder, if there is one, is that of the entry.
 * @returns undefined if the log is not listed; INCONSISTENT_TOPIC_ID if the folder is listed for another topic
 * @throws {DiskError}
 */
export async function findListed(
  { disk, random }: LogServices,
  directory: LogDirectory,
  { name, topicId }: { readonly name: string; readonly topicId: Uuid },
): Promise<ListedLog | Failure | undefined> {
  const { damagedFiles, inventory, unopenedLogs } = directory;
  const listed = inventory.listed(name);
  if (listed === undefined) return undefined;
  const folder = directory.pathOf(name);
  const isThere = unopenedLogs.has(name);
  const storedId = isThere ? storedTopicId(disk, folder) : undefined;
  if (listed.topicId !== topicId) {
    if (isThere && storedId !== topicId) return otherTopic(folder, listed.topicId, topicId);
    await inventory.forget(name);
    return undefined;
  }
  if (storedId === topicId && (inventory.isOlderThanFolder(name) || isOutgrown(disk, directory, listed))) {
    await inventory.forget(name);
    return undefined;
  }
  if (!isThere) return listed;
  const setAside = async (path: string, problem: string) => {
    const renamed = await directory.renameFolder(name, 'stray', randomUuid(random));
    damagedFiles.add(path, `${problem}, so the folder was renamed to ${renamed}`);
    return directory.reserveName(name) ?? listed;
  };
  const path = `${folder}/${PARTITION_METADATA_FILE}`;
  const differences = [...(storedId ?? topicId)].filter((character, at) => character !== topicId[at]).length;
  if (differences > MAX_DAMAGED_CHARACTERS)
    return await setAside(path, `it names the topic id ${storedId} instead of ${topicId}`);
  const place = { disk, directory: folder };
  const sizes = () => segmentSizes(place, disk.list(folder));
  if (await isForeignFolder({ ...place, isClean: directory.wasCleanShutdown, sizes }, listed))
    return await setAside(folder, 'it has other segments than those of the log');
  if (storedId === topicId) return listed;
  if (listed.segments.length > 0) damagedFiles.add(path, `it does not have the topic id ${topicId}`);
  await writeFileDurably(disk, path, formatPartitionMetadata(topicId));
  return listed;
}

/** Whether both the checkpoint and the segments show that another program has added records since the shutdown. @throws {DiskError} */
function isOutgrown(
  disk: Disk,
  directory: LogDirectory,
  { name, recoveryPoint, segments }: ListedLog,
): boolean {
  if (!directory.wasCleanShutdown || directory.offsets.of(name).recoveryPoint <= recoveryPoint) return false;
  const folder = directory.pathOf(name);
  const last = segments.at(-1);
  return [...segmentSizes({ disk, directory: folder }, disk.list(folder))].some(([baseOffset, sizeBytes]) =>
    baseOffset === last?.baseOffset
      ? sizeBytes > last.sizeBytes
      : baseOffset >= recoveryPoint && sizeBytes > 0,
  );
}

/** The stored offsets of a log. Kafka's checkpoint files have no checksums, so the inventory's copies count. */
export function storedOffsetsOf(
  directory: LogDirectory,
  name: string,
  listed: ListedLog | undefined,
): StoredOffsets {
  const stored = directory.offsets.of(name);
  if (listed === undefined) return stored;
  const offsets = {
    highWatermark: stored.highWatermark,
    logStartOffset: asOffset(listed.startOffset),
    recoveryPoint: asOffset(listed.recoveryPoint),
  };
  // After a crash either copy may be the newer one.
  if (!directory.wasCleanShutdown || listed.isTruncated || directory.inventory.adopted.has(name))
    return offsets;
  const report = (file: OffsetFile, found: Offset, expected: Offset) => {
    if (found !== expected)
      directory.damagedFiles.add(
        directory.pathOf(file),
        `it has offset ${found} for ${name} instead of ${expected}`,
      );
  };
  report(OffsetFile.logStarts, stored.logStartOffset, offsets.logStartOffset);
  report(OffsetFile.recoveryPoints, stored.recoveryPoint, offsets.recoveryPoint);
  return offsets;
}
