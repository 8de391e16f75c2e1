import { type IndexPages, PAGE_ENTRIES } from './index_pages.ts';

const INITIAL_ENTRIES = 16;
/** The approximate memory that a page takes while it is not cached. */
const PAGE_SLOT_BYTES = 80;
const EMPTY = Buffer.alloc(0);

/** An index entry: its number, and where its bytes are. */
export interface Entry {
  readonly number: number;
  readonly bytes: Buffer;
  readonly at: number;
}

type EntryTest = (bytes: Buffer, at: number) => boolean;

/**
 * Index entries of one size. The last ones are in a buffer that grows. Earlier ones may be only in the file, where they
 * are searched by page. A search skips damaged pages: the index is sparser then, but not wrong.
 */
export class EntryBuffer {
  readonly #entryBytes: number;
  #bytes: Buffer;
  #count: number;
  #pagedCount = 0;
  #pages: IndexPages | undefined;
  #isDamaged = false;

  /** @param content a whole number of entries; it is not copied */
  constructor(entryBytes: number, content: Buffer = EMPTY) {
    this.#entryBytes = entryBytes;
    this.#bytes = content;
    this.#count = content.length / entryBytes;
  }

  get count(): number {
    return this.#count;
  }

  /** The number of entries that are only in the file. The last entry is never one of them. */
  get pagedCount(): number {
    return this.#pagedCount;
  }

  /** Whether a search has met a damaged page. */
  get isDamaged(): boolean {
    return this.#isDamaged;
  }

  get memoryBytes(): number {
    return this.#bytes.length + Math.ceil(this.#pagedCount / PAGE_ENTRIES) * PAGE_SLOT_BYTES;
  }

  get last(): Entry | undefined {
    return this.get(this.#count - 1);
  }

  /** Declares that the file has `count` entries before those that this buffer was made of. */
  prepend(count: number, pages: IndexPages): void {
    this.#count += count;
    this.#pagedCount = count;
    this.#pages = pages;
  }

  /** Frees the memory of the first `storedCount` entries, which are in the file, except for a page at their end. */
  release(storedCount: number, pages: IndexPages): void {
    const pagedCount = storedCount - PAGE_ENTRIES;
    if (pagedCount <= this.#pagedCount) return;
    this.dropPages();
    this.#bytes = this.content(pagedCount);
    this.#pagedCount = pagedCount;
    this.#pages = pages;
  }

  /** Removes the pages from the cache. */
  dropPages(): void {
    this.#pages?.drop();
  }

  #at(number: number): number {
    return (number - this.#pagedCount) * this.#entryBytes;
  }

  #page(page: number): Buffer {
    const bytes = this.#pages!.get(page, this.#pagedCount);
    if (bytes.length === 0) this.#isDamaged = true;
    return bytes;
  }

  /** Undefined if there is no such entry, or its page is damaged. @throws {DiskError} */
  get(number: number): Entry | undefined {
    if (number < 0 || number >= this.#count) return undefined;
    if (number >= this.#pagedCount) return { number, bytes: this.#bytes, at: this.#at(number) };
    const bytes = this.#page(Math.floor(number / PAGE_ENTRIES));
    return bytes.length === 0 ? undefined : { number, bytes, at: (number % PAGE_ENTRIES) * this.#entryBytes };
  }

  /** Adds an entry. Returns where the caller has to write it. */
  extend(): Entry {
    const at = this.#at(this.#count);
    if (at + this.#entryBytes > this.#bytes.length) {
      const grown = Buffer.alloc(at + Math.max(INITIAL_ENTRIES * this.#entryBytes, at >>> 2));
      this.#bytes.copy(grown, 0, 0, at);
      this.#bytes = grown;
    }
    return { number: this.#count++, bytes: this.#bytes, at };
  }

  /** Removes the entries after `last`, or all of them. */
  truncateAfter(last: Entry | undefined): void {
    this.#count = last === undefined ? 0 : last.number + 1;
    if (this.#count > this.#pagedCount) return;
    this.dropPages();
    this.#pagedCount = last?.number ?? 0;
    this.#bytes = last ? Buffer.from(last.bytes.subarray(last.at, last.at + this.#entryBytes)) : EMPTY;
  }

  /** A copy of the entries from `from` on, which must not be below {@link pagedCount}. */
  content(from: number): Buffer {
    return Buffer.from(this.#bytes.subarray(this.#at(from), this.#at(this.#count)));
  }

  /**
   * The last intact entry for which `isNotAbove` is true. It must be true for all entries before that one.
   * @throws {DiskError}
   */
  floor(isNotAbove: EntryTest): Entry | undefined {
    if (this.#count > 0 && isNotAbove(this.#bytes, 0)) {
      return this.#floorIn(this.#bytes, this.#pagedCount, this.#count - this.#pagedCount, isNotAbove);
    }
    for (let high = Math.ceil(this.#pagedCount / PAGE_ENTRIES) - 1; ; ) {
      const page = this.#floorPage(high, isNotAbove);
      if (page < 0) return undefined;
      const bytes = this.#page(page);
      if (bytes.length > 0 && isNotAbove(bytes, 0)) {
        return this.#floorIn(bytes, page * PAGE_ENTRIES, bytes.length / this.#entryBytes, isNotAbove);
      }
      // The page was damaged after its first entry was read.
      high = page - 1;
    }
  }

  /** The last page up to `lastPage` whose first entry passes the test; -1 if there is none. */
  #floorPage(lastPage: number, isNotAbove: EntryTest): number {
    const startOf = (page: number): Buffer => this.#pages!.knownFirst(page) ?? this.#page(page);
    let low = -1;
    let high = lastPage;
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      let page = middle;
      let bytes = startOf(page);
      while (bytes.length === 0 && page < high) bytes = startOf(++page);
      if (bytes.length > 0 && isNotAbove(bytes, 0)) low = page;
      else high = middle - 1;
    }
    return low;
  }

  /** Searches `count` entries. The first has the number `first`, and passes the test. */
  #floorIn(bytes: Buffer, first: number, count: number, isNotAbove: EntryTest): Entry {
    let low = 0;
    let high = count - 1;
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (isNotAbove(bytes, middle * this.#entryBytes)) low = middle;
      else high = middle - 1;
    }
    return { number: first + low, bytes, at: low * this.#entryBytes };
  }
}
