import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { Uuid } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { isUuid, ZERO_UUID } from '../../model/uuid.ts';
import { readText } from './durable_file.ts';
import { PARTITION_METADATA_FILE } from './file_names.ts';

/*
 * `partition.metadata`: the id of the topic that the partition belongs to. It tells a deleted topic from a new one with
 * the same name.
 */

const VERSION = 0;

export function formatPartitionMetadata(topicId: Uuid): string {
  return `version: ${VERSION}\ntopic_id: ${topicId}`;
}

/** The topic id in the text of the file; undefined if there is none. */
function parsePartitionMetadata(text: string): Uuid | undefined {
  const match = /^version:\s+(\d+)\r?\ntopic_id:\s+(\S+)\s*$/.exec(text);
  const id = match?.[2];
  return id !== undefined && isUuid(id) && id !== ZERO_UUID ? id : undefined;
}

/** The stored topic id of a log; undefined if there is none. @throws {DiskError} */
export function storedTopicId(disk: Disk, directory: string): Uuid | undefined {
  const text = readText(disk, `${directory}/${PARTITION_METADATA_FILE}`);
  return text === undefined ? undefined : parsePartitionMetadata(text);
}

/** The topic id of a log, and whether it still has to be written. */
type TopicIdOfLog =
  | { readonly id: Uuid | undefined; readonly isToBeWritten: false }
  | { readonly id: Uuid; readonly isToBeWritten: true };

/**
 * Finds the topic id of a log: the stored one, or else the given one. If a crash has left the file incomplete, it is
 * written again. This can only happen before the log's first records are durable.
 * @returns INCONSISTENT_TOPIC_ID if another id is stored
 * @throws {DiskError}
 */
export function findTopicId(disk: Disk, directory: string, given: Uuid | undefined): TopicIdOfLog | Failure {
  const stored = storedTopicId(disk, directory);
  if (stored === undefined && given !== undefined) return { id: given, isToBeWritten: true };
  if (stored === given || given === undefined) return { id: stored, isToBeWritten: false };
  return otherTopic(directory, stored, given);
}

export function otherTopic(directory: string, storedId: string | undefined, wantedId: Uuid): Failure {
  return new Failure(
    Errors.INCONSISTENT_TOPIC_ID,
    `The log in ${directory} belongs to the topic with id ${storedId}, not to the one with id ${wantedId}`,
  );
}

/** Writes the file without a sync, so that logs are created quickly. @returns its path @throws {DiskError} */
export function writePartitionMetadata(disk: Disk, directory: string, topicId: Uuid): string {
  const path = `${directory}/${PARTITION_METADATA_FILE}`;
  const file = disk.open(path, 'create');
  try {
    // An empty file is not truncated: ext4 would then write the new content to the disk when the file is closed, which
    // takes time.
    if (file.sizeBytes > 0) file.truncate(0);
    file.write(0, [Buffer.from(formatPartitionMetadata(topicId))]);
  } finally {
    file.close();
  }
  return path;
}
