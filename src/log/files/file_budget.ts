/* A file stays open from a write until its fsync. So appends to many logs must not run far ahead of the syncs. */

import type { LogCore } from '../log_core.ts';

/** With fewer queued syncs nothing waits: the disk has to stay busy, and it may be readers that have the files open. */
const MIN_QUEUED_SYNCS = 8;

/** @returns a promise if an append has to wait until syncs have closed other files */
export function awaitFileBudget({
  durability,
  services: { disk, files },
  syncSlots,
}: Pick<LogCore, 'durability' | 'services' | 'syncSlots'>): Promise<void> | undefined {
  if (syncSlots.waitingCount < MIN_QUEUED_SYNCS || durability.isSyncing) return undefined;
  const { maxKeptFiles = Infinity } = disk;
  const isExceeded = () => files.openCount > maxKeptFiles && syncSlots.waitingCount >= MIN_QUEUED_SYNCS;
  return isExceeded() ? syncSlots.waitWhile(isExceeded) : undefined;
}
