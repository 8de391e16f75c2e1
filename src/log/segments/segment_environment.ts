import type { Disk, DiskError, Logger } from '../../model/ports.ts';
import type { OpenFiles } from '../files/open_files.ts';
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
}
