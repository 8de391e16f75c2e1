/* Reads the journal that a process has left. Nothing here changes a file. All functions throw DiskError. */

import { type JournalHead, Ticket } from '../../messages/storage/journal.ts';
import { failed } from '../../model/failure.ts';
import { asOffset } from '../../model/ids.ts';
import type { Disk, DiskFile } from '../../model/ports.ts';
import { decodeChecked } from '../../records/checked_message.ts';
import { batchAt } from '../../records/split_batches.ts';
import { logFilePath } from '../files/file_names.ts';
import { isMissingFile, LogFile, OpenFiles } from '../files/open_files.ts';
import { scanBatches } from '../segments/batch_scan.ts';
import {
  type Commit,
  commitAt,
  type Frame,
  framesOf,
  JOURNAL_FILES,
  JOURNAL_HEAD_FILE,
  JOURNAL_PAGE_BYTES,
  MAX_COMMIT_BYTES,
  paddedSize,
  TICKET_FILE,
} from './journal_format.ts';
import { decodeHead } from './journal_head.ts';

const READ_BYTES = 8 * MAX_COMMIT_BYTES;

/** The commits of one process that a log directory has. */
export interface FoundJournal {
  /** Undefined if it is missing or damaged. */
  readonly head: JournalHead | undefined;
  /** In the order in which they were written. Without a head, all intact ones of any process. */
  readonly commits: readonly Commit[];
  /** Those of another process than the head's. Then a file is an older copy. */
  readonly otherCommits: readonly Commit[];
  /** The reason why acknowledged records may be missing. A torn last commit is none. */
  readonly problem: string | undefined;
}

/** A file that can't be looked up does not count as absent here, since the journal would then be removed without its replay. */
function openIfThere(disk: Disk, path: string): DiskFile | undefined {
  try {
    return disk.open(path, 'read');
  } catch (error) {
    if (!isMissingFile(error)) throw error;
    return undefined;
  }
}

function readText(disk: Disk, path: string): string | undefined {
  const file = openIfThere(disk, path);
  try {
    return file?.readNow(0, JOURNAL_PAGE_BYTES).toString('latin1');
  } finally {
    file?.close();
  }
}

/** The paths of the journal's files that exist, the head last. A folder with such a name is the log of a topic. */
export const journalFilesIn = (disk: Disk, directory: string): string[] =>
  [...JOURNAL_FILES, JOURNAL_HEAD_FILE]
    .map(name => `${directory}/${name}`)
    .filter(path => disk.exists(path) && !disk.isDirectory(path));

export const hasJournal = (disk: Disk, directory: string): boolean =>
  journalFilesIn(disk, directory).length > 0;

export async function readJournal(disk: Disk, directory: string): Promise<FoundJournal> {
  const head = decodeHead(readText(disk, `${directory}/${JOURNAL_HEAD_FILE}`) ?? '');
  const found: Commit[] = [];
  const isOther = ({ incarnationId }: Commit) => head !== undefined && incarnationId !== head.incarnationId;
  const isNeeded = (commit: Commit) => isOther(commit) || commit.sequence >= (head?.firstSequence ?? 0);
  for (const name of JOURNAL_FILES)
    for await (const commit of commitsIn(disk, `${directory}/${name}`))
      if (isNeeded(commit)) found.push(commit);
  found.sort((one, other) => one.sequence - other.sequence);
  const commits = found.filter(commit => !isOther(commit));
  return {
    head,
    commits,
    otherCommits: found.filter(isOther),
    problem: head === undefined ? 'its head is missing or damaged' : gapIn(commits, head),
  };
}

/** A commit is written only when the one before is on the disk. So one that is missing before another is damage. */
function gapIn(commits: readonly Commit[], head: JournalHead): string | undefined {
  let next = Number(head.firstSequence);
  for (const { sequence } of commits) if (sequence === next) next++;
  const endSequence = Math.max(Number(head.endSequence), (commits.at(-1)?.sequence ?? -1) + 1);
  return next < endSequence ? `commit ${next} is missing or damaged` : undefined;
}

export async function* commitsIn(disk: Disk, path: string): AsyncIterable<Commit> {
  const file = disk.isDirectory(path) ? undefined : openIfThere(disk, path);
  if (file === undefined) return;
  try {
    for (let position = 0; position < file.sizeBytes; ) {
      const bytes = await file.read(position, READ_BYTES);
      let at = 0;
      while (at <= READ_BYTES - MAX_COMMIT_BYTES) {
        const commit = commitAt(bytes, at);
        if (commit !== undefined) yield commit;
        at += commit === undefined ? JOURNAL_PAGE_BYTES : paddedSize(commit.bytes.length);
      }
      position += at;
    }
  } finally {
    file.close();
  }
}

/** The frames of each ticket, in order. */
export class FramesByTicket {
  readonly #frames = new Map<string, Frame[]>();

  add(commit: Commit): void {
    for (const frame of framesOf(commit)) {
      const key = `${commit.incarnationId} ${frame.ticket}`;
      const frames = this.#frames.get(key);
      if (frames === undefined) this.#frames.set(key, [frame]);
      else frames.push(frame);
    }
  }

  of({ incarnationId, number }: Ticket): readonly Frame[] {
    return this.#frames.get(`${incarnationId} ${number}`) ?? [];
  }
}

/** The file has the ticket twice. @returns undefined if the log has none */
export function readTicket(disk: Disk, folder: string): Ticket | 'damaged' | undefined {
  const text = readText(disk, `${folder}/${TICKET_FILE}`);
  if (text === undefined) return undefined;
  const half = text.length >> 1;
  return decodeChecked(Ticket, text.slice(0, half)) ?? decodeChecked(Ticket, text.slice(half)) ?? 'damaged';
}

export const segmentPathOf = (folder: string, { baseOffset }: Ticket): string =>
  logFilePath(folder, baseOffset);

/** The bytes of adjacent frames, and their position in the segment. */
export interface Run {
  readonly position: number;
  readonly bytes: Buffer;
}

/**
 * The frames that continue a segment. Those behind a gap were never acknowledged, since a large append before them was not
 * synced yet; or the segment is damaged, which the inventory shows.
 * @returns undefined if the segment has other records in the place of some
 */
export async function runsFor(
  disk: Disk,
  path: string,
  frames: readonly Frame[],
): Promise<Run[] | undefined> {
  const file = frames.length === 0 ? undefined : openIfThere(disk, path);
  if (file === undefined) return [];
  try {
    const runs: Run[] = [];
    let end = file.sizeBytes;
    for (const adjacent of splitAtGaps(frames)) {
      const { position } = adjacent[0]!;
      if (position > end) break;
      const bytes = Buffer.concat(adjacent.map(frame => frame.bytes));
      const found = await file.read(position, bytes.length);
      if (!isTornCopy(found, bytes)) {
        const isOther = adjacent.some(frame => isReplaced(frame, found.subarray(frame.position - position)));
        if (isOther || (await overlapsOtherBatch(disk, file, { position, bytes }))) return undefined;
      }
      runs.push({ position, bytes });
      end = Math.max(end, position + bytes.length);
    }
    return runs;
  } finally {
    file.close();
  }
}

/** Whether each byte is as it was written, or has not reached the disk. */
const isTornCopy = (found: Buffer, written: Buffer): boolean =>
  found.equals(written.subarray(0, found.length)) ||
  found.every((byte, at) => byte === 0 || byte === written[at]);

/** Whether the run would overwrite a valid batch that it does not have. Only a scan from the start finds a batch that begins before it. */
async function overlapsOtherBatch(disk: Disk, { path, sizeBytes }: DiskFile, run: Run): Promise<boolean> {
  const file = new LogFile(new OpenFiles(disk), path, () => {});
  const range = { from: 0, to: sizeBytes, minOffset: asOffset(0n), endOffset: asOffset(2n ** 63n - 1n) };
  let isFound = false;
  await scanBatches(file, range, { verify: true }, scanned => {
    const at = scanned.position - run.position;
    if (at + scanned.sizeBytes <= 0 || at >= run.bytes.length) return;
    const own = at < 0 ? undefined : batchAt(run.bytes, at);
    isFound ||= own === undefined || failed(own) || own.crc !== scanned.batch.crc;
  }).finally(() => file.close());
  return isFound;
}

function splitAtGaps(frames: readonly Frame[]): Frame[][] {
  const groups: Frame[][] = [];
  let end = -1;
  for (const frame of frames) {
    if (frame.position !== end) groups.push([]);
    groups.at(-1)!.push(frame);
    end = frame.position + frame.bytes.length;
  }
  return groups;
}

function isReplaced({ bytes }: Frame, found: Buffer): boolean {
  const [own, other] = [batchAt(bytes, 0), batchAt(found, 0)];
  if (own === undefined || other === undefined || failed(own) || failed(other)) return false;
  return other.crc !== own.crc && other.isCrcValid();
}
