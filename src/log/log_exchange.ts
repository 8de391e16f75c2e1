import type { LogCore } from './log_core.ts';

/**
 * Copies everything but the records from a log to its copy, so that the copy can take the log's place.
 * @returns false if they have different records, or if one of them has failed or is being truncated. Nothing has
 *   changed then.
 */
export function copyState(log: LogCore, copy: LogCore): boolean {
  const isReady = [log, copy].every(each => each.failure === undefined && !each.isTruncating);
  const isSame = log.endOffset === copy.endOffset && log.logStartOffset === copy.logStartOffset;
  if (!isReady || !isSame) return false;
  copy.config = log.config;
  copy.remote = log.remote;
  // The copy does not know the newest epoch if that has no records.
  copy.epochs.clear();
  for (const { leaderEpoch, startOffset } of log.epochs.entries) copy.epochs.assign(leaderEpoch, startOffset);
  copy.setHighWatermark(log.highWatermark);
  // The log remembers producers for longer than their records, and has guards for transactions that are about to start.
  [log.producers, copy.producers] = [copy.producers, log.producers];
  // Readers have to notice that the files are different ones. An odd count would mean a truncation that is under way.
  copy.truncationCount = Math.max(log.truncationCount, copy.truncationCount) + 2;
  copy.expiry.count = log.expiry.count + 1;
  [copy.durableListener, copy.startListener] = [log.durableListener, log.startListener];
  [log.durableListener, log.startListener] = [undefined, undefined];
  return true;
}
