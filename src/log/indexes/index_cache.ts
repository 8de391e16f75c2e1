/** Default memory limit for cached indexes and their pages. */
export const DEFAULT_INDEX_CACHE_BYTES = 16 * 1024 * 1024;

/** The place of one index in the {@link IndexCache}. It is empty if the index is not cached. */
export class IndexSlot<Index> {
  value: Index | undefined;
  sizeBytes = 0;
}

/**
 * Caches pages and ends of index files, for all logs of a broker. When the memory limit is reached, the least recently
 * used ones go.
 */
export class IndexCache {
  readonly #limitBytes: number;
  /** The slots that are filled, the least recently used first. */
  readonly #slots = new Set<IndexSlot<unknown>>();
  #sizeBytes = 0;

  constructor(limitBytes = DEFAULT_INDEX_CACHE_BYTES) {
    this.#limitBytes = limitBytes;
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** The index, if it is cached. */
  get<Index>(slot: IndexSlot<Index>): Index | undefined {
    if (slot.value !== undefined) {
      this.#slots.delete(slot);
      this.#slots.add(slot);
    }
    return slot.value;
  }

  /** Fills a slot. To make room, other slots are emptied, or this one if its index is too large. */
  put<Index>(slot: IndexSlot<Index>, index: Index, sizeBytes: number): void {
    this.drop(slot);
    slot.value = index;
    slot.sizeBytes = sizeBytes;
    this.#sizeBytes += sizeBytes;
    this.#slots.add(slot);
    for (const each of this.#slots) {
      if (this.#sizeBytes <= this.#limitBytes) return;
      this.drop(each);
    }
  }

  drop(slot: IndexSlot<unknown>): void {
    if (!this.#slots.delete(slot)) return;
    this.#sizeBytes -= slot.sizeBytes;
    slot.value = undefined;
    slot.sizeBytes = 0;
  }
}
