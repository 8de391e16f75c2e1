/* The frames that a power failure would leave of a journal, for the checks that acknowledged records are on disk. */

import { FileSuffix, segmentFileName } from '../log/files/file_names.ts';
import {
  COMMIT_HEADER_BYTES,
  commitAt,
  commitSizeAt,
  type Frame,
  framesOf,
  JOURNAL_FILES,
  JOURNAL_HEAD_FILE,
  JOURNAL_PAGE_BYTES,
  paddedSize,
  TICKET_FILE,
} from '../log/journal/journal_format.ts';
import { decodeHead } from '../log/journal/journal_head.ts';
import { CACHING_MARK } from '../log/recovery/caching_mark.ts';
import { Ticket } from '../messages/storage/journal.ts';
import { asOffset } from '../model/ids.ts';
import { decodeChecked } from '../records/checked_message.ts';
import type { SimulatedDisk } from './simulated_disk.ts';
import { SimulatedFile } from './simulated_file.ts';
import type { SimulatedDirectory } from './simulated_namespace.ts';

interface StableFrame extends Frame {
  readonly sequence: number;
  isCompared: boolean;
}

/** The commits that one file has on the disk, since it was last begun again. */
class StableCommits {
  /** The first header in the cache. With another one, the disk may have lost the old commits at any moment. */
  readonly header: Buffer;
  readonly #frames = new Map<string, StableFrame[]>();
  #position = 0;
  #sequence: number | undefined;

  constructor(header: Buffer) {
    this.header = header;
  }

  framesOf(file: SimulatedFile, key: string): readonly StableFrame[] {
    while (this.#readNext(file));
    return this.#frames.get(key) ?? [];
  }

  #readNext(file: SimulatedFile): boolean {
    const first = file.readStablePages(this.#position, JOURNAL_PAGE_BYTES);
    const sizeBytes = commitSizeAt(first, 0) ?? 0;
    const commit = commitAt(
      sizeBytes > first.length ? file.readStablePages(this.#position, sizeBytes) : first,
      0,
    );
    if (commit === undefined) return false;
    const { incarnationId, sequence } = commit;
    const isNext =
      this.#sequence === undefined
        ? first.subarray(0, COMMIT_HEADER_BYTES).equals(this.header)
        : sequence === this.#sequence + 1;
    if (!isNext) return false;
    [this.#position, this.#sequence] = [this.#position + paddedSize(sizeBytes), sequence];
    for (const { bytes, position, ticket } of framesOf(commit)) {
      const key = `${incarnationId} ${ticket}`;
      if (!this.#frames.has(key)) this.#frames.set(key, []);
      this.#frames.get(key)!.push({ bytes, position, ticket, sequence, isCompared: false });
    }
    return true;
  }
}

const KNOWN = new WeakMap<SimulatedFile, StableCommits>();

function stableFrames(file: unknown, key: string): readonly StableFrame[] {
  if (!(file instanceof SimulatedFile)) return [];
  const header = file.read(0, COMMIT_HEADER_BYTES);
  if (KNOWN.get(file)?.header.equals(header) !== true) KNOWN.set(file, new StableCommits(header));
  return KNOWN.get(file)!.framesOf(file, key);
}

/** Whether a replay after a power failure would write all bytes that a segment has only in the cache. */
export function isRestInJournal(disk: SimulatedDisk, folder: string, name: string): boolean {
  const { entries, stable } = disk.namespace.find(folder) as SimulatedDirectory;
  const isSafe = (each: string) => entries.has(each) && stable.get(each) === entries.get(each);
  const stored = entries.get(TICKET_FILE);
  const isStored = stored instanceof SimulatedFile && stored.isOnDisk && isSafe(TICKET_FILE);
  const ticket = isStored
    ? decodeChecked(Ticket, stored.readAsWritten(stored.sizeBytes / 2).toString())
    : undefined;
  if (ticket === undefined || segmentFileName(asOffset(ticket.baseOffset), FileSuffix.log) !== name)
    return false;
  const journal = (disk.namespace.find(folder.slice(0, folder.lastIndexOf('/'))) as SimulatedDirectory)
    .stable;
  const headFile = journal.get(JOURNAL_HEAD_FILE);
  const head =
    headFile instanceof SimulatedFile
      ? decodeHead(headFile.read(0, headFile.sizeBytes).toString('latin1'))
      : undefined;
  if (!isSafe(name) || !isSafe(CACHING_MARK) || head?.incarnationId !== ticket.incarnationId) return false;
  const segment = entries.get(name) as SimulatedFile;
  const firstSequence = Number(head.firstSequence);
  let end = segment.bytesOnDisk;
  const frames = JOURNAL_FILES.flatMap(file =>
    stableFrames(journal.get(file), `${ticket.incarnationId} ${ticket.number}`).filter(
      ({ bytes, position, sequence }) => position + bytes.length > end && sequence >= firstSequence,
    ),
  );
  for (const frame of frames.sort((one, other) => one.position - other.position)) {
    const { bytes, position } = frame;
    frame.isCompared ||= segment.read(position, bytes.length).equals(bytes);
    if (position > end || !frame.isCompared) return false;
    end = position + bytes.length;
  }
  return end >= segment.sizeBytes;
}
