import { Pacer } from '../../model/pacer.ts';
import type { Clock, Disk, Logger } from '../../model/ports.ts';
import { TaskSlots } from '../../model/tasks/task_slots.ts';
import type { RegisteredProcess } from '../inventory/inventory.ts';
import { CACHING_MARK } from '../recovery/caching_mark.ts';
import { removeJournalFiles } from './journal_files.ts';
import { JOURNAL_HEAD_FILE, ticketName } from './journal_format.ts';
import { type JournalDirectory, type JournaledLog, JournaledLogs } from './journaled_logs.ts';
import type { Run } from './read_journal.ts';

const LOGS_AT_ONCE = 16;

interface ReplayedDirectory extends JournalDirectory {
  readonly unopenedLogs: ReadonlyMap<string, unknown>;
  readonly damagedFiles: { add(path: string, problem: string): void };
}

/**
 * Writes the frames that the last process has left into their segments, and removes its journal. To be awaited before a log is
 * opened or renamed. It may be interrupted at any point and run again. A log that may still lack records keeps `.write-caching`,
 * and so counts as incomplete.
 * @throws {DiskError}
 */
export async function replayJournal(
  { clock, disk, logger }: { readonly clock: Clock; readonly disk: Disk; readonly logger: Logger },
  directory: ReplayedDirectory,
  last: RegisteredProcess | undefined,
): Promise<void> {
  const startedMs = clock.monotonicMs();
  const journal = await JournaledLogs.read(disk, directory, last);
  const slots = new TaskSlots(() => LOGS_AT_ONCE);
  const pacer = new Pacer(clock);
  const replayed = { logs: 0, incompleteLogs: 0, bytes: 0 };
  const replay = async (folder: string) => {
    await pacer.turn();
    const log = await journal.of(folder);
    if (log === undefined) return;
    const isWhole = log.isWhole || directory.wasCleanShutdown;
    await replayLog(disk, folder, { ...log, isWhole });
    replayed.logs++;
    if (!isWhole) replayed.incompleteLogs++;
    for (const { bytes } of [...log.ends.values()].flat()) replayed.bytes += bytes.length;
  };
  const results = await Promise.allSettled(
    Array.from(directory.unopenedLogs.keys(), name => slots.run(() => replay(`${directory.path}/${name}`))),
  );
  for (const result of results) if (result.status === 'rejected') throw result.reason;
  await removeJournalFiles(disk, directory.path);
  if (replayed.logs === 0) return;
  if (journal.problem !== undefined)
    directory.damagedFiles.add(
      `${directory.path}/${JOURNAL_HEAD_FILE}`,
      `the journal is not whole: ${journal.problem}`,
    );
  const fields = {
    directory: directory.path,
    ...replayed,
    durationMs: Math.round(clock.monotonicMs() - startedMs),
  };
  if (journal.isSuperseded)
    logger.warn('dropped the journal, since another release has used its directory', fields);
  else logger.info('replayed the journal', fields);
}

async function replayLog(
  disk: Disk,
  folder: string,
  { ends, isWhole, tickets }: JournaledLog,
): Promise<void> {
  for (const [path, runs] of ends) await rewrite(disk, path, runs);
  // With the mark and without a ticket, the log would count as incomplete.
  if (isWhole) disk.remove(`${folder}/${CACHING_MARK}`);
  await disk.syncDirectory(folder);
  for (const ticket of tickets) disk.remove(`${folder}/${ticketName(ticket)}`);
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
