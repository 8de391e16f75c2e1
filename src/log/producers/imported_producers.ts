import type { LogConfig } from '../log_config.ts';

/*
 * The producer ids in batches of another cluster mean nothing in this one. A log therefore knows such a producer only while
 * its transaction is open. The topic's settings tell which batches those are, by their leader epochs.
 */

export type ImportBoundary = Pick<LogConfig, 'importStatus' | 'lastImportedEpoch'>;

/** The highest leader epoch whose batches may be another cluster's; -1 if the topic was never imported. */
export function lastForeignEpoch({ importStatus, lastImportedEpoch = -1 }: ImportBoundary): number {
  return importStatus === undefined ? lastImportedEpoch : Infinity;
}

/** @param leaderEpoch undefined if the log no longer knows it */
export function isForeign(leaderEpoch: number | undefined, boundary: ImportBoundary): boolean {
  const last = lastForeignEpoch(boundary);
  return last >= 0 && (leaderEpoch ?? Number.MAX_SAFE_INTEGER) <= last;
}
