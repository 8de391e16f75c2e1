import type { Offset } from '../../model/ids.ts';
import type { Disk, DiskError, Logger } from '../../model/ports.ts';
import type { OpenFiles } from '../files/open_files.ts';
import type { DamagedIndex } from '../indexes/damaged_index.ts';
import type { IndexCache } from '../indexes/index_cache.ts';

/** The objects that all segments of a log share. */
export interface SegmentEnvironment {
  readonly disk: Disk;
  readonly files: OpenFiles;
  readonly indexCache: IndexCache;
  readonly logger: Logger;
  /** The log's directory. */
  readonly directory: string;
  /** Bytes of the log between two index entries. */
  indexIntervalBytes(): number;
  /** Called when one of the files should be synced soon. */
  askForSync(): void;
  /** Called when the disk fails while a {@link Segment.range} is sent. */
  diskFailed(error: DiskError): void;
  /** Called for a file that is not as this broker has left it. */
  fileDamaged(path: string, problem: string): void;
  /** Called when an index of an open log has to be rebuilt from the batches. */
  indexDamaged(baseOffset: Offset, error: DamagedIndex): void;
  /** Called when the file of a segment is gone. @returns whether it was made again @throws {DiskError} */
  segmentMissing(baseOffset: Offset): boolean;
}
