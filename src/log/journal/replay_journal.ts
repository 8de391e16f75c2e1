import type { Ticket } from '../../messages/storage/journal.ts';
import { Pacer } from '../../model/pacer.ts';
import type { Clock, Disk, Logger } from '../../model/ports.ts';
import { DiskError } from '../../model/ports.ts';
import { TaskSlots } from '../../model/tasks/task_slots.ts';
import type { DamagedFiles } from '../inventory/damaged_files.ts';
import { CACHING_MARK } from '../recovery/caching_mark.ts';
import { isOutOfSpace } from '../space/reserve_file.ts';
import { removeJournalFiles } from './journal_files.ts';
import { JOURNAL_FILES, JOURNAL_HEAD_FILE, TICKET_FILE } from './journal_format.ts';
import { type JournalDirectory, type JournaledLog, JournaledLogs } from './journaled_logs.ts';
import { hasJournal, type Run } from './read_journal.ts';

const LOGS_AT_ONCE = 16;

interface ReplayedDirectory extends JournalDirectory {
  readonly wasCleanShutdown: boolean;
  readonly inventory: { hasClosed(name: string, ticket: Ticket): boolean };
  readonly unopenedLogs: ReadonlyMap<string, unknown>;
  readonly damagedFiles: Pick<DamagedFiles, 'add'>;
}

/**
 * Writes the frames that the last process has left into their segments, and removes its journal. It may be interrupted
 * at any point and run again. A log that may still lack records keeps `.write-caching`, and so counts as incomplete.
 * @throws {DiskError}
 */
export async function replayJournal(
  { clock, disk, logger }: { readonly clock: Clock; readonly disk: Disk; readonly logger: Logger },
  directory: ReplayedDirectory,
): Promise<void> {
  const isThere = hasJournal(disk, directory.path);
  // After a crash, tickets show that a journal is missing.
  if (!isThere && directory.wasCleanShutdown) return;
  const startedMs = clock.monotonicMs();
  const journal = await JournaledLogs.read(disk, directory);
  const slots = new TaskSlots(() => LOGS_AT_ONCE);
  const pacer = new Pacer(clock);
  const replayed = { logs: 0, incompleteLogs: 0, bytes: 0 };
  const replay = async (name: string) => {
    const folder = `${directory.path}/${name}`;
    await pacer.turn();
    const log = await journal.of(folder);
    if (log === 'damaged')
      directory.damagedFiles.add(
        `${folder}/${TICKET_FILE}`,
        "it can't be read, so the journal is not replayed",
      );
    if (typeof log !== 'object') return;
    // The ticket and the journal are left from an earlier copy of the directory.
    if (directory.inventory.hasClosed(name, log.ticket))
      return await replayLog(disk, folder, { ...log, runs: [], isWhole: true });
    await replayLog(disk, folder, log);
    replayed.logs++;
    if (!log.isWhole && disk.exists(`${folder}/${CACHING_MARK}`)) replayed.incompleteLogs++;
    for (const { bytes } of log.runs) replayed.bytes += bytes.length;
  };
  const results = await Promise.allSettled(
    Array.from(directory.unopenedLogs.keys(), name => slots.run(() => replay(name))),
  );
  // Without a journal there is nothing to keep: a log meets its error again when it opens, and still has its mark.
  for (const result of results)
    if (result.status === 'rejected' && (isThere || !(result.reason instanceof DiskError)))
      throw explained(result.reason, journal);
  if (isThere) await removeJournalFiles(disk, directory.path);
  if (replayed.logs === 0) return;
  // A missing commit does not tell which of the two files had it.
  const name = journal.hasHead ? JOURNAL_FILES.join(' or ') : JOURNAL_HEAD_FILE;
  // A power cut brings back a ticket whose removal was not synced. Its log has no mark, and needs no journal any more.
  if (journal.problem !== undefined && (journal.hasHead || replayed.incompleteLogs > 0))
    directory.damagedFiles.add(`${directory.path}/${name}`, `the journal is not whole: ${journal.problem}`, {
      mayHideLoss: replayed.incompleteLogs > 0,
    });
  const fields = {
    directory: directory.path,
    ...replayed,
    durationMs: Math.round(clock.monotonicMs() - startedMs),
  };
  logger.info('replayed the journal', fields);
}

function explained(error: unknown, { sizeBytes }: JournaledLogs): unknown {
  if (!(error instanceof DiskError) || !isOutOfSpace(error)) return error;
  const advice = `The records in the journal need up to ${Math.ceil(sizeBytes / 1e6)} MB: make room outside of the log directory`;
  return new DiskError(error.code, error.path, `${error.message}. ${advice}`);
}

async function replayLog(disk: Disk, folder: string, { isWhole, path, runs }: JournaledLog): Promise<void> {
  if (runs.length > 0) await rewrite(disk, path, runs);
  // With the mark and without a ticket, the log would count as incomplete.
  if (isWhole) disk.remove(`${folder}/${CACHING_MARK}`);
  await disk.syncDirectory(folder);
  disk.remove(`${folder}/${TICKET_FILE}`);
  await disk.syncDirectory(folder);
}

/** Writes also the bytes that read correctly. After a failed sync the system may have them only in its cache. */
async function rewrite(disk: Disk, path: string, runs: readonly Run[]): Promise<void> {
  const file = disk.open(path, 'write');
  try {
    for (const { bytes, position } of runs) file.write(position, [bytes]);
    await file.sync();
  } finally {
    file.close();
  }
}
