import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { type Disk, DiskError } from '../../model/ports.ts';
import { storageFailure } from '../election/election_store.ts';
import { readSnapshotValues } from '../snapshots/snapshot_format.ts';

const NAME = 'bootstrap.checkpoint';

/**
 * Reads `bootstrap.checkpoint`, which Kafka's formatting tool writes into a metadata directory: the initial feature
 * levels and SCRAM users. These records are not in the metadata log yet: the first active controller appends them
 * when the log is empty.
 * @param directory the metadata log directory, which contains `__cluster_metadata-0`
 * @returns the records' values; undefined when the file does not exist
 */
export async function readBootstrapCheckpoint(
  disk: Disk,
  directory: string,
): Promise<readonly Buffer[] | undefined | Failure> {
  const path = `${directory}/${NAME}`;
  try {
    if (!disk.exists(path)) return undefined;
    const file = disk.open(path, 'read');
    try {
      const read = async (position: number, length: number) => {
        try {
          return await file.read(position, length);
        } catch (error) {
          return storageFailure(error, `read ${path}`);
        }
      };
      return await readSnapshotValues({ name: path, sizeBytes: file.sizeBytes, read });
    } finally {
      file.close();
    }
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return new Failure(Errors.KAFKA_STORAGE_ERROR, `Cannot open ${path}: ${error.message} (${error.code})`);
  }
}
