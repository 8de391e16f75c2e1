import type { ListedLog } from '../../messages/storage/inventory.ts';
import { assert } from '../../model/assert.ts';
import type { Failure } from '../../model/failure.ts';
import type { Offset, Uuid } from '../../model/ids.ts';
import { asOffset, maxOffset } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { randomUuid } from '../../model/uuid.ts';
import { writeFileDurably } from '../files/durable_file.ts';
import { PARTITION_METADATA_FILE } from '../files/file_names.ts';
import { formatPartitionMetadata, otherTopic, storedTopicId } from '../files/partition_metadata.ts';
import { FOLDER_TABLE, type FolderFacts } from '../inventory/assess_folder.ts';
import { compareSegments } from '../inventory/foreign_segments.ts';
import { segmentSizes } from '../inventory/recreate_segments.ts';
import type { LogServices } from '../log_types.ts';
import { verdictOf } from '../recovery/decision_table.ts';
import type { FoundEntry } from '../recovery/log_evidence.ts';
import type { StoredOffsets } from './directory_offsets.ts';
import type { LogDirectory } from './log_directory.ts';
import { OffsetFile } from './offset_checkpoint.ts';

/** Random topic ids differ in nearly all of their characters, and a damaged one in few. */
const MAX_DAMAGED_CHARACTERS = 4;

interface WantedLog {
  readonly name: string;
  readonly topicId: Uuid;
  readonly index: number;
  readonly isCompacted: boolean;
  readonly isOnlyReplica: boolean;
}

/**
 * Finds a log's entry in the inventory, and makes sure that its folder, if there is one, is that of the entry.
 * @returns undefined if the log is not listed; INCONSISTENT_TOPIC_ID if the folder is listed for another topic
 * @throws {DiskError}
 */
export async function findListed(
  { disk, random }: LogServices,
  directory: LogDirectory,
  wanted: WantedLog,
): Promise<FoundEntry | Failure | undefined> {
  const { name, topicId } = wanted;
  const { damagedFiles, inventory } = directory;
  const listed = inventory.listed(name);
  if (listed === undefined) return undefined;
  const folder = directory.pathOf(name);
  const idPath = `${folder}/${PARTITION_METADATA_FILE}`;
  const facts = await readFacts(disk, directory, { ...wanted, listed });
  const verdict = verdictOf(FOLDER_TABLE, facts);
  if (verdict === 'refuse') return otherTopic(folder, listed.topicId, topicId);
  if (verdict === 'forget entry') {
    await inventory.forget(name);
    return undefined;
  }
  assert(listed.topicId === topicId, `${folder} is compared with the entry of another topic`);
  if (verdict === 'set aside') {
    const [path, problem] =
      facts.topicId === 'other'
        ? [idPath, `it names the topic id ${storedTopicId(disk, folder)} instead of ${topicId}`]
        : [folder, 'it has other segments than those of the log'];
    const renamed = await directory.renameFolder(name, 'stray', randomUuid(random));
    damagedFiles.add(path, `${problem}, so the folder was renamed to ${renamed}`);
    return directory.reserveName(name) ?? listed;
  }
  if (facts.topicId === 'damaged') {
    if (listed.segments.length > 0) damagedFiles.add(idPath, `it does not have the topic id ${topicId}`);
    await writeFileDurably(disk, idPath, formatPartitionMetadata(topicId));
  }
  return verdict === 'take copy' ? await takeCopy(disk, directory, listed) : listed;
}

/** @throws {DiskError} */
async function readFacts(
  disk: Disk,
  directory: LogDirectory,
  { listed, ...wanted }: WantedLog & { readonly listed: ListedLog },
): Promise<FolderFacts> {
  const { isOnlyReplica, name, topicId: wantedId } = wanted;
  const place = { disk, directory: directory.pathOf(name) };
  const topicId = directory.unopenedLogs.has(name)
    ? compareIds(storedTopicId(disk, place.directory), wantedId)
    : 'no folder';
  const facts = { entry: 'current', topicId, segments: 'listed', isOnlyReplica } as const;
  if (listed.topicId !== wantedId) return { ...facts, entry: 'other topic' };
  if (topicId === 'no folder' || topicId === 'other') return facts;
  if (
    topicId === 'same' &&
    (directory.inventory.isOlderThanFolder(name) || isOutgrown(disk, directory, listed))
  )
    return { ...facts, entry: 'outdated' };
  const sizes = () => segmentSizes(place, disk.list(place.directory));
  return {
    ...facts,
    segments: await compareSegments({ ...place, isClean: directory.wasCleanShutdown, sizes }, listed, wanted),
  };
}

function compareIds(stored: Uuid | undefined, wanted: Uuid): FolderFacts['topicId'] {
  if (stored === wanted) return 'same';
  const differences = [...(stored ?? wanted)].filter((character, at) => character !== wanted[at]).length;
  return differences > MAX_DAMAGED_CHARACTERS ? 'other' : 'damaged';
}

/** @returns the entry of a copy: all of it is checked and compacted again, and later offsets are lost @throws {DiskError} */
async function takeCopy(disk: Disk, directory: LogDirectory, listed: ListedLog): Promise<FoundEntry> {
  const { damagedFiles, inventory, offsets } = directory;
  const { localStartOffset, lostEnd, name, recoveryPoint, segments } = listed;
  const folder = directory.pathOf(name);
  const first = segments[0]!;
  const [copyStart = 0n] = segmentSizes({ disk, directory: folder }, disk.list(folder)).keys();
  // The missing start of a copy becomes a hole. Otherwise the other replicas would take it for deleted.
  const lacksStart = copyStart > localStartOffset && first.sizeBytes > 0n;
  damagedFiles.add(folder, 'it is a copy of the log from another time');
  offsets.setCleanedUpTo(name, asOffset(0n));
  await offsets.store(OffsetFile.cleanerOffsets);
  const ends = [
    lostEnd,
    recoveryPoint,
    segments.at(-1)!.baseOffset + 1n,
    inventory.syncedEndOf(name),
    offsets.of(name).highWatermark,
  ];
  return {
    ...listed,
    segments: lacksStart ? [{ ...first, endOffset: copyStart }] : [],
    isCopy: true,
    isTruncated: true,
    recoveryPoint: localStartOffset,
    lostEnd: ends.map(asOffset).reduce(maxOffset),
  };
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
