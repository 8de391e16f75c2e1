import type { BackupAnswer, ComparedExtent } from '../../messages/backup/backup_calls.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, asPartitionIndex, asUuid, maxOffset } from '../../model/ids.ts';
import { Pacer } from '../../model/pacer.ts';
import { crc32c } from '../../records/crc32c.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import { compareWithLog } from '../read/compare_log.ts';
import { readExtent } from '../read/verify_point.ts';
import { type BackupParts, obstacle } from './backup_parts.ts';

const READ_BYTES = 256 * 1024;

/** Compares an intact extent with the local part of a log, as its leader. Only a difference needs a download. */
export async function compareExtent(
  parts: BackupParts,
  { cleanedOffset, extent, index, topicId }: ComparedExtent,
): Promise<BackupAnswer | Failure> {
  const topic = parts.image().topics.byId(asUuid(topicId));
  if (topic === undefined) return {};
  const partition = parts.replicas.partition(topic.name, asPartitionIndex(index));
  if (failed(partition)) return partition;
  const log = partition.leaderLog();
  if (failed(log)) return log;
  const upTo = asOffset(extent.endOffset);
  if (partition.topicId !== topicId || log.highWatermark < upTo)
    return obstacle(`${partition.name} has a new leader`);
  const startOffset = maxOffset(
    asOffset(extent.startOffset),
    maxOffset(log.logStartOffset, log.localLogStartOffset),
  );
  if (startOffset >= upTo) return {};
  const pacer = new Pacer(parts.clock, { workMs: 2, restMs: 1 });
  const read = async (offset: bigint) => {
    await pacer.turn();
    const found = await log.read(asOffset(offset), { maxBytes: READ_BYTES, upTo, minOneBatch: true });
    if (failed(found)) return found;
    if (found.sizeBytes === 0 && found.hasMore)
      return obstacle(`offset ${offset} of ${partition.name} can't be read yet`);
    return intactBatches(found.chunks);
  };
  let crc = 0;
  for (let offset = startOffset; offset < upTo; ) {
    const batches = await read(offset);
    if (failed(batches)) return batches;
    for (const { buffer } of batches) crc = crc32c(buffer, crc);
    offset = batches.at(-1)?.nextOffset ?? upTo;
  }
  if (crc === extent.crc) return {};
  const copy = await readExtent(parts.store, { extent, previousEnd: 0n });
  if (failed(copy)) return copy;
  const isCompacted =
    log.config.cleanupPolicy.compact ||
    startOffset < maxOffset(asOffset(cleanedOffset), parts.cleanedOffsetOf(log));
  const mismatch = await compareWithLog(copy, { startOffset, endOffset: upTo }, { isCompacted, read });
  return failed(mismatch) ? mismatch : { mismatch: mismatch === undefined ? [] : [mismatch] };
}
