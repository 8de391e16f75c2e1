import { isFiller } from '../../log/files/holes.ts';
import type { ChainState } from '../../messages/backup/backup_manifest.ts';
import { asOffset, type Uuid } from '../../model/ids.ts';
import { crc32c } from '../../records/crc32c.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { PartitionCut } from './local_cut.ts';

/**
 * The relation of a chain to the log of its leader.
 * - `continues`: the log goes on where the chain ends.
 * - `outdated`: the chain starts over, because it can't be shown to continue. It may have missed tombstones or markers.
 * - `diverged`: it starts over, because it has records that the log has given up, as after an unclean election.
 */
export type Continuity = 'continues' | 'outdated' | 'diverged';

/** The fields of a chain that name the log from which it is copied. */
export function identityOf(
  incarnationId: Uuid,
  { leaderEpoch, log }: Pick<PartitionCut, 'leaderEpoch' | 'log'>,
): Pick<ChainState, 'leaderProcess' | 'source'> {
  const leader = `${incarnationId} ${leaderEpoch} ${log.directory}`;
  return {
    leaderProcess: crc32c(Buffer.from(leader)),
    source: crc32c(Buffer.from(`${leader} ${log.expiry.count}`)),
  };
}

/** Judges a chain from another source by offsets and epochs. Those can only speak against it. */
export function continuityByOffsets(state: ChainState, cut: PartitionCut): Continuity {
  const { log } = cut;
  if (state.endOffset <= cut.startOffset) return 'outdated';
  if (state.endOffset > cut.endOffset) return 'diverged';
  if (state.seenOffset > cut.endOffset) return 'outdated';
  const epoch = log.leaderEpochAt(asOffset(state.seenOffset - 1n));
  // DeleteRecords may pass the end of a cut before it is copied, and takes the epoch along.
  if (epoch === undefined || state.seenEpoch < 0) return 'outdated';
  if (epoch !== state.seenEpoch) return state.seenOffset === state.endOffset ? 'diverged' : 'outdated';
  if (state.endOffset < log.expiry.endOffset) return 'outdated';
  return 'continues';
}

/**
 * Judges a chain from another leader by its last batch. A cluster that was started from old copies of its disks uses its
 * leader epochs a second time, so they prove nothing.
 * @param found the log's batch at the chain's last offset, or the next one
 */
export function continuityByBatch(
  { cleanedOffset, endOffset, lastCrc, leaderProcess }: ChainState,
  found: RecordBatch | undefined,
  { isCompacted }: { readonly isCompacted: boolean },
): Continuity {
  if (found?.crc === lastCrc && found.nextOffset === endOffset) return 'continues';
  // A new copy would have a hole where this one has the records.
  if (found !== undefined && found.baseOffset < endOffset && isFiller(found)) return 'continues';
  if (!isCompacted) return lastCrc === 0 ? 'continues' : 'diverged';
  // Earlier releases store no cleaned offset.
  const isCopyWhole = leaderProcess !== 0 && lastCrc !== 0 && cleanedOffset < endOffset;
  if (isCopyWhole && found !== undefined && found.baseOffset < endOffset && isWhole(found)) return 'diverged';
  return 'outdated';
}

/** Whether compaction has left the batch as it was written. */
function isWhole({ baseOffset, hasDeleteHorizon, nextOffset, recordCount }: RecordBatch): boolean {
  return !hasDeleteHorizon && BigInt(recordCount) === nextOffset - baseOffset;
}
