import { type IndexCache, IndexSlot } from './index_cache.ts';

/** Entries in a page of an index file. As many stay in memory at the end of an index. */
export const PAGE_ENTRIES = 512;
/** The approximate memory of a cached page besides its entries. */
const PAGE_OVERHEAD_BYTES = 256;
const NONE = Buffer.alloc(0);

/** Reads the entries from `from` to below `to`. Undefined if they are missing or invalid. @throws {DiskError} */
type ReadEntries = (from: number, to: number) => Buffer | undefined;

/**
 * The pages of an index file, read on demand and kept in the {@link IndexCache}. A page is validated together with the
 * entry on either side of it, so each entry that a search uses was compared with both of its neighbors.
 */
export class IndexPages {
  readonly #cache: IndexCache;
  readonly #entryBytes: number;
  readonly #read: ReadEntries;
  readonly #slots = new Map<number, IndexSlot<Buffer>>();
  /** The first entry of each page, after a byte that is 1 if it is known. They outlive the cache, so a search reads one page. */
  #firsts = NONE;

  constructor(cache: IndexCache, entryBytes: number, read: ReadEntries) {
    this.#cache = cache;
    this.#entryBytes = entryBytes;
    this.#read = read;
  }

  /**
   * The entries of a page; none if it is damaged.
   * @param end the pages end before this entry, which is in the file, too; call {@link drop} when it changes
   * @throws {DiskError}
   */
  get(page: number, end: number): Buffer {
    const slot = this.#slots.get(page) ?? new IndexSlot<Buffer>();
    const cached = this.#cache.get(slot);
    if (cached !== undefined) return cached;
    const first = page * PAGE_ENTRIES;
    const from = Math.max(0, first - 1);
    const read = this.#read(from, Math.min(first + PAGE_ENTRIES, end) + 1);
    const bytes = read?.subarray((first - from) * this.#entryBytes, -this.#entryBytes) ?? NONE;
    this.#slots.set(page, slot);
    const size = 1 + this.#entryBytes;
    if (this.#firsts === NONE) this.#firsts = Buffer.alloc(Math.ceil(end / PAGE_ENTRIES) * size);
    this.#firsts[page * size] = read === undefined ? 0 : 1;
    bytes.copy(this.#firsts, page * size + 1, 0, this.#entryBytes);
    this.#cache.put(slot, bytes, PAGE_OVERHEAD_BYTES + bytes.length);
    return bytes;
  }

  /** The first entry of a page that was intact at its last read. */
  knownFirst(page: number): Buffer | undefined {
    const at = page * (1 + this.#entryBytes);
    return this.#firsts[at] === 1 ? this.#firsts.subarray(at + 1, at + 1 + this.#entryBytes) : undefined;
  }

  /** Removes the pages from the cache. */
  drop(): void {
    for (const slot of this.#slots.values()) this.#cache.drop(slot);
    this.#slots.clear();
    this.#firsts = NONE;
  }
}
