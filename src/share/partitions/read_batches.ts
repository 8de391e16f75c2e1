import { batchSizeAt } from '../../log/segments/batch_headers.ts';
import { MAX_RECORD_BYTES } from '../../model/limits.ts';
import { eachRecord } from '../../records/read_records.ts';
import { RecordBatch } from '../../records/record_batch.ts';
import type { FetchedPartition } from '../../replica/fetched_partition.ts';
import type { Range } from './record_runs.ts';
import type { AcquiredRange, ReadBatch } from './share_table.ts';

/** A batch with its place in the bytes that were read. */
export interface PlacedBatch extends ReadBatch {
  readonly recordCount: number;
  readonly chunk: Buffer;
  readonly from: number;
  readonly to: number;
}

/** The batches of a read. Those of aborted transactions are hidden if the read lists these transactions. */
export function readBatches({
  chunks,
  abortedTransactions = [],
}: Pick<FetchedPartition, 'chunks' | 'abortedTransactions'>): PlacedBatch[] {
  const batches: PlacedBatch[] = [];
  for (const chunk of chunks) {
    for (let from = 0; from < chunk.length; ) {
      const to = from + batchSizeAt(chunk, from);
      const batch = new RecordBatch(chunk.subarray(from, to));
      const { baseOffset: first, lastOffset: last, recordCount } = batch;
      const isAborted =
        batch.isTransactional &&
        abortedTransactions.some(
          ({ producerId, firstOffset, lastOffset }) =>
            producerId === batch.producerId && firstOffset <= first && last <= lastOffset,
        );
      const isHidden = batch.isControl || isAborted;
      const remaining = recordCount > batch.lastOffsetDelta ? undefined : () => offsetsIn(batch);
      batches.push({ first, last, isHidden, remaining, recordCount, chunk, from, to });
      from = to;
    }
  }
  return batches;
}

/** The offsets that have records. A batch that can't be read counts as full, so that its consumer reports the damage. */
function offsetsIn(batch: RecordBatch): Range[] {
  const ranges: { readonly first: bigint; last: bigint }[] = [];
  const failure = eachRecord(batch, MAX_RECORD_BYTES, ({ offset }) => {
    const before = ranges.at(-1);
    if (before?.last === offset - 1n) before.last = offset;
    else ranges.push({ first: offset, last: offset });
  });
  return failure === undefined && batch.isCrcValid()
    ? ranges
    : [{ first: batch.baseOffset, last: batch.lastOffset }];
}

/** The bytes of the batches that have acquired records. Both lists are in the order of offsets. */
export function batchesWith(
  acquired: readonly AcquiredRange[],
  batches: readonly PlacedBatch[],
): readonly Buffer[] {
  const kept: { readonly chunk: Buffer; readonly from: number; to: number }[] = [];
  let at = 0;
  for (const { chunk, first, from, last, to } of batches) {
    while (at < acquired.length && acquired[at]!.last < first) at++;
    if (at === acquired.length) break;
    if (acquired[at]!.first > last) continue;
    const before = kept.at(-1);
    if (before?.chunk === chunk && before.to === from) before.to = to;
    else kept.push({ chunk, from, to });
  }
  return kept.map(({ chunk, from, to }) => chunk.subarray(from, to));
}

/** Joins ranges with the same delivery count as long as they have fewer than `size` records. */
export function joinRanges(acquired: readonly AcquiredRange[], size: number): AcquiredRange[] {
  const joined: AcquiredRange[] = [];
  for (const range of acquired) {
    const before = joined.at(-1);
    const isNext = before?.last === range.first - 1n && before.deliveryCount === range.deliveryCount;
    if (isNext && before.last - before.first + 1n < size) {
      joined[joined.length - 1] = { ...before, last: range.last };
    } else {
      joined.push(range);
    }
  }
  return joined;
}
