import { crc32c } from '../../records/crc32c.ts';
import { PAGE_ENTRIES } from './index_pages.ts';

/**
 * The checksums of a transaction index, one for each page of entries. The file has none of its own, and a lost or changed
 * entry would turn aborted records into committed ones.
 */
export interface AbortDigest {
  readonly count: number;
  /** As int32. The last one may cover less than a page. */
  readonly checksums: readonly number[];
}

export const TRANSACTION_INDEX_ENTRY_BYTES = 34;

export const ABORT_PAGE_BYTES = PAGE_ENTRIES * TRANSACTION_INDEX_ENTRY_BYTES;

export const NO_ABORTS: AbortDigest = { count: 0, checksums: [] };

/** The digest after further entries. */
export function extendDigest(digest: AbortDigest, entries: Buffer): AbortDigest {
  const checksums = [...digest.checksums];
  let position = digest.count * TRANSACTION_INDEX_ENTRY_BYTES;
  for (let at = 0; at < entries.length; ) {
    const page = Math.floor(position / ABORT_PAGE_BYTES);
    const piece = entries.subarray(at, at + (page + 1) * ABORT_PAGE_BYTES - position);
    checksums[page] = crc32c(piece, (checksums[page] ?? 0) >>> 0) | 0;
    at += piece.length;
    position += piece.length;
  }
  return { count: Math.floor(position / TRANSACTION_INDEX_ENTRY_BYTES), checksums };
}

/** The digest of the first pages. */
export function digestOfPages({ checksums }: AbortDigest, pageCount: number): AbortDigest {
  return { count: pageCount * PAGE_ENTRIES, checksums: checksums.slice(0, pageCount) };
}

/** Whether the bytes are these pages of the digest, from `firstPage` to below `endPage`. */
export function hasPages(
  { count, checksums }: AbortDigest,
  bytes: Buffer,
  { firstPage, endPage }: { readonly firstPage: number; readonly endPage: number },
): boolean {
  const endPosition = Math.min(endPage * ABORT_PAGE_BYTES, count * TRANSACTION_INDEX_ENTRY_BYTES);
  if (bytes.length !== endPosition - firstPage * ABORT_PAGE_BYTES) return false;
  return extendDigest(NO_ABORTS, bytes).checksums.every(
    (checksum, at) => checksum === checksums[firstPage + at],
  );
}
