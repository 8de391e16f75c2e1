import { readText, writeFileDurably } from '../log/files/durable_file.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { type Disk, DiskError } from '../model/ports.ts';
import { metadataLogDirectory } from '../raft/replication/partition_metadata_log.ts';

/* The files of a disaster recovery. `directory` is always the log directory that has the metadata. */

/** Has the input of a disaster recovery from its first change to its last. */
export const inputPath = (directory: string): string => `${directory}/.recovery`;

/** Marks a node whose cluster was recovered without it, and has the message that says so. */
export const supersededPath = (directory: string): string => `${metadataLogDirectory(directory)}/.superseded`;

export const BACKUP_PREFIX = 'before-recovery-';

/** The folder with the old metadata. It is inside the metadata log's, since Kafka stops at unknown ones beside it. */
export function backupPath(directory: string, newClusterId: string): string {
  return `${metadataLogDirectory(directory)}/${BACKUP_PREFIX}${newClusterId}`;
}

/** The reason why a node must not start with this directory; undefined if it may. */
export function disasterRecoveryObstacle(disk: Disk, directory: string): Failure | undefined {
  try {
    const text = disk.exists(inputPath(directory))
      ? `The recovery of ${directory} has not finished. Repeat "odradek cluster recover" with the same options`
      : readText(disk, supersededPath(directory));
    return text === undefined ? undefined : new Failure(Errors.INCONSISTENT_CLUSTER_ID, text);
  } catch (error) {
    // The start reports a failed disk when it opens the directory.
    if (error instanceof DiskError) return undefined;
    throw error;
  }
}

/** Keeps the node from starting again, if the disk allows it. Otherwise the node is told again after each start. */
export async function markSuperseded(disk: Disk, directory: string, message: string): Promise<void> {
  try {
    await writeFileDurably(disk, supersededPath(directory), message);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
}
