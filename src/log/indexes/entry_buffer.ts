const INITIAL_ENTRIES = 16;
const EMPTY = Buffer.alloc(0);

/** Index entries of one size, in a buffer that grows. */
export class EntryBuffer {
  readonly #entryBytes: number;
  #bytes: Buffer;
  #count: number;

  constructor(entryBytes: number) {
    this.#entryBytes = entryBytes;
    this.#bytes = EMPTY;
    this.#count = 0;
  }

  /** Makes a buffer of `content`, which is a whole number of entries and is not copied. */
  static over(entryBytes: number, content: Buffer): EntryBuffer {
    const made = new EntryBuffer(entryBytes);
    made.#bytes = content;
    made.#count = content.length / entryBytes;
    return made;
  }

  get count(): number {
    return this.#count;
  }

  /** The buffer that holds the entries. The bytes after the last entry mean nothing. */
  get bytes(): Buffer {
    return this.#bytes;
  }

  get capacityBytes(): number {
    return this.#bytes.length;
  }

  /** Adds an entry. Returns where the caller has to write it. */
  extend(): { readonly bytes: Buffer; readonly at: number } {
    const at = this.#count * this.#entryBytes;
    if (at + this.#entryBytes > this.#bytes.length) {
      const grown = Buffer.alloc(Math.max(INITIAL_ENTRIES * this.#entryBytes, this.#bytes.length * 2));
      this.#bytes.copy(grown, 0, 0, at);
      this.#bytes = grown;
    }
    this.#count++;
    return { bytes: this.#bytes, at };
  }

  /** Keeps only the first `count` entries. */
  truncate(count: number): void {
    this.#count = Math.min(this.#count, count);
  }

  /** A copy of the entries from `from` on. */
  content(from: number): Buffer {
    return Buffer.from(this.#bytes.subarray(from * this.#entryBytes, this.#count * this.#entryBytes));
  }

  /**
   * Index of the last entry for which `isNotAbove` is true; -1 if there is none. It must be true for all entries before
   * that one.
   */
  floor(isNotAbove: (entry: number) => boolean): number {
    let low = -1;
    let high = this.#count - 1;
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (isNotAbove(middle)) low = middle;
      else high = middle - 1;
    }
    return low;
  }
}
