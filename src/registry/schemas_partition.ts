/* Reads of `_schemas` and appends to it, at a broker with its replica. */

import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asLeaderEpoch, asOffset, maxOffset, offsetAfter } from '../model/ids.ts';
import type { Clock } from '../model/ports.ts';
import { withTimeout } from '../model/tasks/deadline.ts';
import { buildBatch } from '../records/build_batch.ts';
import { intactBatches } from '../records/intact_batches.ts';
import type { Partition } from '../replica/partition.ts';

/** The records of one answer are applied in one turn of the event loop. */
const READ_BYTES = 512 * 1024;
const COMMIT_TIMEOUT_MS = 5_000;

/** How far a node has read. */
export interface Position {
  readonly offset: bigint;
  readonly leaderEpoch: number;
  readonly lastEpoch: number;
}

export interface Page {
  readonly batches: Buffer | null;
  /** Whether the log lacks records that the reader has. */
  readonly differs: boolean;
  readonly highWatermark: bigint;
  readonly leaderEpoch: number;
}

/** The next committed batches. The high watermark is that of the whole cluster. */
export async function readAsLeader(partition: Partition, position: Position): Promise<Page | Failure> {
  const log = partition.leaderLog();
  if (failed(log)) return log;
  return (
    partition.isolationFailure(true) ??
    partition.offsetsUnavailable() ??
    (await readCommitted(partition, position))
  );
}

/** The next batches that this replica knows to be committed. */
export async function readCommitted(
  partition: Partition,
  { lastEpoch, leaderEpoch: readEpoch, offset }: Position,
): Promise<Page | Failure> {
  const log = partition.readableLog();
  if (failed(log)) return log;
  const { highWatermark, logStartOffset } = log;
  const { leaderEpoch } = partition;
  // A leader never truncates its log.
  const end =
    leaderEpoch === readEpoch || lastEpoch < 0 ? undefined : log.endOffsetForEpoch(asLeaderEpoch(lastEpoch));
  const differs =
    offset > highWatermark ||
    (end !== undefined && (end.leaderEpoch !== lastEpoch || end.endOffset < offset));
  const page = { batches: null, differs, highWatermark, leaderEpoch };
  const start = maxOffset(asOffset(offset), logStartOffset);
  if (differs || start >= highWatermark) return page;
  const read = await log.read(start, {
    maxBytes: READ_BYTES,
    upTo: highWatermark,
    minOneBatch: true,
    isUrgent: true,
  });
  const batches = failed(read) ? read : intactBatches(read.chunks);
  if (failed(batches)) return batches;
  const changed = partition.readableLog(leaderEpoch);
  return failed(changed) ? changed : { ...page, batches: Buffer.concat(batches.map(({ buffer }) => buffer)) };
}

/** Appends one batch, if the log is still the one that the sender has read to its end. */
export async function appendAt(
  partition: Partition,
  {
    leaderEpoch,
    offset,
    records,
  }: Omit<Position, 'lastEpoch'> & {
    readonly records: readonly { readonly key: Uint8Array; readonly value: Uint8Array | null }[];
  },
  clock: Clock,
): Promise<{ readonly differs: boolean } | Failure> {
  const log = partition.leaderLog();
  if (failed(log)) return log;
  if (records.length === 0) return new Failure(Errors.INVALID_REQUEST, 'The append has no records');
  if (partition.leaderEpoch !== leaderEpoch || log.endOffset !== offset) return { differs: true };
  const timestamp = BigInt(clock.nowMs());
  const batch = buildBatch(records.map(({ key, value }) => ({ key, value, timestamp })));
  const appended = partition.append(batch, { requiredAcks: -1, origin: 'client' });
  if (failed(appended)) return appended;
  const commit = new Promise<{ readonly differs: false } | Failure>(resolve =>
    partition.whenCommitted(offsetAfter(appended.lastOffset, 1), failure => {
      const missing = partition.underMinIsr();
      resolve(
        failure ??
          (missing === undefined
            ? { differs: false }
            : new Failure(Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND, missing)),
      );
    }),
  );
  const text = `The replicas of ${partition.name} did not store the records within ${COMMIT_TIMEOUT_MS} ms`;
  return (await withTimeout(clock, COMMIT_TIMEOUT_MS, commit)) ?? new Failure(Errors.REQUEST_TIMED_OUT, text);
}
