import { emptied } from '../../log/compaction/batch_cleaning.ts';
import { type Hole, isFiller } from '../../log/files/holes.ts';
import type { PartitionLog } from '../../log/partition_log.ts';
import { maxOffset, minOffset, type Offset } from '../../model/ids.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import type { BatchFetcher, FetchedBatches, NoBatches } from './peer_batches.ts';

/*
 * Replicas compact at different times. If one of two has expired a tombstone while the other still has the deleted
 * value, a log that is put together from both keeps that key for ever. The same goes for a marker and its transaction.
 * So the damaged replica takes the other's batches from its log start on, up to an offset from which it has no holes and
 * has expired nothing itself.
 */

/**
 * Repairs a compacted log with more than the batches of a hole, if those alone could bring back a deleted key.
 * @returns `unneeded` if they can't; `behind` also if this replica can't take the batches now
 */
export async function adoptCompaction(
  log: PartitionLog,
  fetcher: BatchFetcher,
  hole: Hole,
): Promise<'repaired' | 'unneeded' | 'no room' | NoBatches> {
  // A follower that copies the log from its start has the leader's mark before it has the records.
  if (log.expiry.endOffset > log.endOffset) return 'behind';
  if (log.expiry.endOffset <= hole.endOffset) {
    const atHole = await fetcher(maxOffset(hole.offset, log.logStartOffset), false);
    if (typeof atHole === 'string') return atHole;
    if (atHole.expired === undefined) return 'unneeded';
  }
  const { logStartOffset } = log;
  const first = await fetcher(logStartOffset, true);
  if (typeof first === 'string') return first;
  const endOffset = log.damage.places
    .map(each => each.hole.endOffset)
    .reduce(maxOffset, log.expiry.endOffset);
  const start = new PeerStart(log, fetcher, first);
  const result = await log.repair.adopt({
    endOffset,
    batches: start.batches(logStartOffset, endOffset),
    // The markers below the log start go too.
    expiredEnd: minOffset(first.expired?.endOffset ?? logStartOffset, endOffset),
  });
  return result === 'interrupted' ? start.problem : result;
}

/** The start of another replica's log, as it was at the first fetch. */
class PeerStart {
  readonly #log: PartitionLog;
  readonly #fetcher: BatchFetcher;
  readonly #first: FetchedBatches;
  /** Why the batches were interrupted. */
  problem: NoBatches = 'behind';

  constructor(log: PartitionLog, fetcher: BatchFetcher, first: FetchedBatches) {
    this.#log = log;
    this.#fetcher = fetcher;
    this.#first = first;
  }

  async *batches(startOffset: Offset, endOffset: Offset): AsyncIterable<RecordBatch | 'interrupted'> {
    let previousEnd: Offset | undefined;
    for (let fetched = this.#first; ; ) {
      for (const { batch, isAborted } of fetched.batches) {
        if (batch.baseOffset >= endOffset) return;
        const isInRange =
          batch.baseOffset >= (previousEnd ?? 0n) &&
          batch.nextOffset > startOffset &&
          batch.nextOffset <= endOffset;
        if (!isInRange || !this.#isOurs(batch, startOffset)) return yield this.#interrupt('lacks');
        // This replica may have compacted the transaction away, with its index entry.
        yield isAborted && batch.recordCount > 0 ? emptied(batch) : batch;
        previousEnd = batch.nextOffset;
      }
      if (previousEnd === endOffset) return;
      const next = await this.#fetcher(previousEnd!, true);
      if (typeof next === 'string') return yield this.#interrupt(next);
      if (this.#hasExpiredMore(next)) return yield this.#interrupt('behind');
      fetched = next;
    }
  }

  /** The same offset and leader epoch mean the same records. */
  #isOurs(batch: RecordBatch, startOffset: Offset): boolean {
    const leaderEpoch = this.#log.leaderEpochAt(maxOffset(batch.baseOffset, startOffset));
    return batch.isCrcValid() && !isFiller(batch) && batch.partitionLeaderEpoch === leaderEpoch;
  }

  /** Whether the replica may have expired a tombstone since it gave the deleted value. */
  #hasExpiredMore({ expired }: FetchedBatches): boolean {
    const before = this.#first.expired;
    return (
      expired !== undefined && (expired.count !== before?.count || expired.endOffset !== before.endOffset)
    );
  }

  #interrupt(problem: NoBatches): 'interrupted' {
    this.problem = problem;
    return 'interrupted';
  }
}
