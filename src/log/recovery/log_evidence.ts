/* Reads all that says how far a log can be trusted, and changes no file. `assess_log.ts` judges it. */
import type { ListedLog } from '../../messages/storage/inventory.ts';
import type { Offset } from '../../model/ids.ts';
import type { Disk } from '../../model/ports.ts';
import { DAMAGED_MARK, type Loss, lossesIn, readDamagedSegments } from '../damage/damage_files.ts';
import { NOTHING_SYNCED, readSyncedMark, type SyncedPoint } from '../damage/synced_mark.ts';
import { CACHING_MARK } from './caching_mark.ts';
import { FAILED_SYNC_MARK } from './failed_sync_mark.ts';
import { INCOMPLETE_MARK } from './incomplete_mark.ts';

/** An entry of the inventory. With `isCopy` it was adapted to a folder from another time. */
export type FoundEntry = ListedLog & { readonly isCopy?: true };

/** The facts about a log that are kept outside its folder. */
export interface StoredFacts {
  /** Whether the last broker that had the log open closed it. */
  readonly isClean: boolean;
  /** Everything below this offset is on the disk and was checked before. */
  readonly recoveryPoint: Offset;
  /** Records below this offset are deleted, even if their segment still exists. */
  readonly logStartOffset: Offset;
  readonly highWatermark: Offset;
  /** The log's entry in the inventory, and the offset up to which the inventory knows it to be durable. */
  readonly listed: FoundEntry | undefined;
  readonly syncedEnd: Offset;
  readonly config: { readonly writeCaching: boolean; readonly cleanupPolicy: { readonly compact: boolean } };
}

export interface LogEvidence {
  readonly stored: StoredFacts;
  /** Whether the last segment that the inventory lists is missing or short. */
  readonly lacksListedEnd: boolean;
  /** The content of `.synced`, unless that is outdated, and its offset in any case. */
  readonly mark: SyncedPoint;
  readonly markOffset: Offset;
  /** Whether records were acknowledged before their segment was synced, and no replay of the journal has made up for that. */
  readonly wasCaching: boolean;
  /** After a failed sync, the records that are read may not be on the disk, even if the next sync succeeds. */
  readonly hadFailedSync: boolean;
  /** Whether an earlier process found that the log may lack records, and ended before the cluster knew. */
  readonly isMarkedIncomplete: boolean;
  /** The losses that earlier processes have found, and the segments in which they knew of holes. */
  readonly losses: readonly Loss[];
  readonly markedSegments: readonly Offset[];
}

/** @param names the files in the log's folder @throws {DiskError} */
export function readEvidence(
  { disk, directory }: { readonly disk: Disk; readonly directory: string },
  stored: StoredFacts,
  { names, lacksEnd }: { readonly names: ReadonlySet<string>; readonly lacksEnd: boolean },
): LogEvidence {
  const mark = readSyncedMark(disk, directory);
  // Kafka and earlier releases truncate a log without lowering the mark.
  const isMarkOutdated = stored.isClean && stored.recoveryPoint > 0n && mark.offset > stored.recoveryPoint;
  return {
    stored,
    lacksListedEnd: lacksEnd,
    mark: isMarkOutdated ? NOTHING_SYNCED : mark,
    markOffset: mark.offset,
    wasCaching: names.has(CACHING_MARK),
    hadFailedSync: names.has(FAILED_SYNC_MARK),
    isMarkedIncomplete: names.has(INCOMPLETE_MARK),
    losses: lossesIn(names),
    markedSegments: names.has(DAMAGED_MARK) ? readDamagedSegments(disk, directory) : [],
  };
}
