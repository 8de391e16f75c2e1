import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import type { AbortedTransaction } from '../indexes/transaction_index.ts';
import type { LogCore } from '../log_core.ts';
import type { LogRead } from '../log_types.ts';
import type { ReadBounds } from '../segments/tail_cache.ts';
import type { FoundTimestamp } from '../timestamp_lookup.ts';
import type { Remote } from './remote_part.ts';

/* Questions that the tier or the local segments answer. The border between them may rise while one is under way. */

/** The parts of a log that tell where its records are. */
export type SplitLog = Pick<LogCore, 'hasRemoteRecords' | 'localLogStartOffset' | 'name' | 'remote'>;

type Aborted = readonly AbortedTransaction[] | Failure;
export type Found = FoundTimestamp | undefined | Failure;

export function readRemote(core: SplitLog, startOffset: Offset, bounds: ReadBounds): Remote<LogRead> {
  return core.remote?.read(startOffset, bounds) ?? noTier(core);
}

export async function abortedTransactions(
  core: SplitLog,
  startOffset: Offset,
  endOffset: Offset,
  findLocal: () => Promise<Aborted>,
): Promise<Aborted> {
  const isLocal = () => startOffset >= core.localLogStartOffset || !core.hasRemoteRecords;
  const local = isLocal() ? await findLocal() : undefined;
  if (local !== undefined && isLocal()) return local;
  return core.remote?.abortedTransactions(startOffset, endOffset) ?? noTier(core);
}

export async function offsetForTimestamp(
  core: SplitLog,
  timestamp: bigint,
  findLocal: () => Promise<Found>,
  tierTimeoutMs: number | undefined,
): Promise<Found> {
  const local = await findLocal();
  if (!core.hasRemoteRecords) return local;
  if (core.remote === undefined) return noTier(core);
  return (await core.remote.offsetForTimestamp(timestamp, core.localLogStartOffset, tierTimeoutMs)) ?? local;
}

function noTier({ localLogStartOffset, name }: SplitLog): Failure {
  return new Failure(
    Errors.REPLICA_NOT_AVAILABLE,
    `The records of ${name} below offset ${localLogStartOffset} are in tiered storage, which is off at this broker: set remote.log.storage.system.enable=true`,
  );
}
