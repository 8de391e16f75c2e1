/*
 * The file `.journal-head` has the head twice, each copy as a line that fills a sector. A power cut leaves each sector old or
 * new, and a write that fails halfway tears only one.
 */
import { JournalHead } from '../../messages/storage/journal.ts';
import { decodeChecked, encodeChecked } from '../../records/checked_message.ts';

const COPY_BYTES = 512;

export function encodeHead(head: JournalHead): Buffer {
  return Buffer.from(`${encodeChecked(JournalHead, head).padEnd(COPY_BYTES - 1)}\n`.repeat(2));
}

/** @returns undefined if both copies are damaged */
export function decodeHead(text: string): JournalHead | undefined {
  const copyAt = (start: number) =>
    decodeChecked(JournalHead, text.slice(start, start + COPY_BYTES).trimEnd());
  return copyAt(0) ?? copyAt(COPY_BYTES);
}
