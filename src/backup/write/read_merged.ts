import { isFiller } from '../../log/files/holes.ts';
import type { ChainOrder } from '../../messages/backup/backup_calls.ts';
import type { Extent, OffsetRange } from '../../messages/backup/backup_manifest.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset } from '../../model/ids.ts';
import { Deadline, withTimeout } from '../../model/tasks/deadline.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { BackupStore } from '../format/backup_store.ts';
import { readAhead } from '../format/read_ahead.ts';
import { readExtent } from '../read/verify_point.ts';
import type { PartitionCut } from './local_cut.ts';
import { PACK_BYTES } from './pack_writer.ts';

/** The longest time for which the packs of one merge may delay a round. */
const DOWNLOAD_TIMEOUT_MS = 10_000;

/** Batches that were read from a log. */
export interface Read {
  readonly chunks: readonly Buffer[];
  /** Empty if the log has no more batches in the range. */
  readonly batches: readonly RecordBatch[];
}

/**
 * The batches of the extents that an order wants merged. Without `chunks` the extents stay: a floor then keeps later
 * rounds from trying the same again.
 */
export interface Merged {
  readonly chunks?: readonly Buffer[];
  readonly endOffset?: bigint;
  readonly mergeFloor?: bigint;
  readonly packFloor?: bigint;
}

/** Reads the records of a merge from the log, which must have all of them. */
export async function readFromLog(
  { mergeBytes, mergeOffset, state }: ChainOrder,
  { log }: PartitionCut,
  read: (range: OffsetRange) => Promise<Read | Failure>,
): Promise<Merged> {
  const isAvailable = () => mergeOffset >= log.localLogStartOffset && mergeOffset >= log.expiry.endOffset;
  const refused = { mergeFloor: state.endOffset };
  const chunks: Buffer[] = [];
  let [endOffset, sizeBytes, hasHole] = [mergeOffset, 0, false];
  while (isAvailable() && endOffset < state.endOffset) {
    if (sizeBytes > 2 * PACK_BYTES) return refused;
    const found = await read({ startOffset: endOffset, endOffset: state.endOffset });
    if (failed(found)) return log.damage.lossRefusal(asOffset(mergeOffset)) === undefined ? {} : refused;
    const last = found.batches.at(-1);
    if (last === undefined) break;
    hasHole ||= found.batches.some(isFiller);
    for (const chunk of found.chunks) sizeBytes += chunk.length;
    chunks.push(...found.chunks);
    endOffset = last.nextOffset;
  }
  if (!isAvailable()) return {};
  const isWhole =
    !hasHole &&
    log.damage.lossRefusal(asOffset(mergeOffset)) === undefined &&
    // Coordinators of earlier releases name no size.
    (log.config.cleanupPolicy.compact || mergeBytes === 0 || sizeBytes === mergeBytes);
  return isWhole ? { chunks, endOffset } : refused;
}

/** Reads the records of a merge from their packs. An extent that fails, or takes too long, is never merged. */
export async function readFromPacks(store: BackupStore, extents: readonly Extent[]): Promise<Merged> {
  const deadline = new Deadline(store.clock, DOWNLOAD_TIMEOUT_MS);
  const downloads = readAhead(
    extents.entries(),
    async ([at, extent]) => {
      const read = readExtent(store, { extent, previousEnd: extents[at - 1]?.endOffset ?? 0n });
      return { extent, batches: await withTimeout(store.clock, deadline.leftMs, read) };
    },
    ([, { sizeBytes }]) => sizeBytes,
  );
  const chunks: Buffer[] = [];
  for await (const { batches, extent } of downloads) {
    if (batches === undefined || failed(batches)) return { packFloor: extent.endOffset };
    chunks.push(Buffer.concat(batches.map(({ buffer }) => buffer)));
  }
  return { chunks, endOffset: extents.at(-1)!.endOffset };
}
