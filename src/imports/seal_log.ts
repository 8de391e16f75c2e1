import type { PartitionLog } from '../log/partition_log.ts';
import { assert } from '../model/assert.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { Clock } from '../model/ports.ts';
import { buildImportSeal, isImportSeal } from '../records/import_seal.ts';
import type { Partition } from '../replica/partition.ts';
import { abortOpen, appendAtEnd } from './abort_open.ts';
import { committed } from './import_batches.ts';
import { lastBatchOf } from './last_batch.ts';

/**
 * Aborts the open transactions of an imported partition, as the leader. Resolves when the whole log is committed. After a
 * failure it can be repeated, on any leader.
 * @param needsRecord whether to append the control record, without which earlier releases keep the source's producers
 */
export async function sealLog(
  partition: Partition,
  { clock, needsRecord }: { readonly clock: Clock; readonly needsRecord: boolean },
): Promise<Failure | undefined> {
  const log = sealingLog(partition);
  if (failed(log)) return log;
  if (log.endOffset === 0n) return undefined;
  // The markers are committed first: a truncation does not reload a producer state that the seal has emptied.
  const failure =
    abortOpen(partition, log, { nowMs: clock.nowMs() }) ?? (await committed(partition, log.endOffset));
  if (failure !== undefined || !needsRecord) return failure;
  const { endOffset } = log;
  const last = await lastBatchOf(log);
  if (failed(last)) return last;
  if (last !== undefined && isImportSeal(last)) return await committed(partition, endOffset);
  if (sealingLog(partition) !== log || log.endOffset !== endOffset)
    return new Failure(Errors.OPERATION_NOT_ATTEMPTED, `${partition.name} changed while it was sealed`);
  // With the time of the last batch, the seal changes neither retention nor searches by time.
  const seal = buildImportSeal(last?.maxTimestamp ?? -1n);
  assert(
    partition.config.importStatus?.state === 'sealing',
    'a seal would go into a log that still takes batches',
  );
  return appendAtEnd(partition, log, seal) ?? (await committed(partition, log.endOffset));
}

function sealingLog(partition: Partition): PartitionLog | Failure {
  if (partition.config.importStatus?.state === 'sealing') return partition.leaderLog();
  return new Failure(
    Errors.OPERATION_NOT_ATTEMPTED,
    `The leader of ${partition.name} does not know that it is being sealed`,
  );
}
