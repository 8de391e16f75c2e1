import path from 'node:path';
import { NodeDisk } from '../../io/node_disk.ts';
import { framesOf, JOURNAL_HEAD_FILE } from '../../log/journal/journal_format.ts';
import { commitsIn, readJournal, readTicket, segmentPathOf } from '../../log/journal/read_journal.ts';
import { asReplayed } from '../../log/journal/replayed_disk.ts';
import { asUuid } from '../../model/ids.ts';
import type { DiskFile } from '../../model/ports.ts';
import type { DumpedEntries } from './index_files.ts';

/** The frames of one file of a journal, or its head. The problem is that of the whole journal. @throws {DiskError} */
export async function dumpJournal(file: string): Promise<DumpedEntries> {
  const disk = new NodeDisk();
  const { head, problem } = await readJournal(disk, path.dirname(file));
  if (path.basename(file) === JOURNAL_HEAD_FILE)
    return { entries: head === undefined ? [] : [head], problem: problem ?? null };
  const entries = [];
  for await (const commit of commitsIn(disk, file)) {
    const { sequence } = commit;
    const isNeeded = head === undefined || sequence >= head.firstSequence;
    for (const { bytes, position, ticket } of framesOf(commit))
      entries.push({
        sequence,
        ticket,
        position,
        sizeBytes: bytes.length,
        baseOffset: bytes.readBigInt64BE(0),
        isNeeded,
      });
  }
  return { entries, problem: problem ?? null };
}

/** @throws {DiskError} */
export function dumpTicket(file: string): DumpedEntries {
  const ticket = readTicket(new NodeDisk(), path.dirname(file));
  return typeof ticket === 'object'
    ? { entries: [ticket], problem: null }
    : { entries: [], problem: `the ticket is ${ticket ?? 'missing'}` };
}

/**
 * Opens a file of batches. A segment has the end that the journal of its log directory has for it.
 * @returns also the number of bytes that only the journal has
 * @throws {DiskError}
 */
export async function openBatches(
  file: string,
): Promise<{ readonly opened: DiskFile; readonly journalBytes: number }> {
  const stored = new NodeDisk();
  const absolute = stored.absolutePath(file);
  const folder = path.posix.dirname(absolute);
  const directory = path.posix.dirname(folder);
  const ticket = readTicket(stored, folder);
  const isJournaled = typeof ticket === 'object' && segmentPathOf(folder, ticket) === absolute;
  const disk = isJournaled
    ? await asReplayed(stored, { path: directory, id: asUuid(ticket.directoryId) }, [folder])
    : stored;
  const opened = disk.open(absolute, 'read');
  return { opened, journalBytes: opened.sizeBytes - stored.fileSizeBytes(absolute) };
}
