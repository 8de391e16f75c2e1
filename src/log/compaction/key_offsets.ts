import { assert } from '../../model/assert.ts';
import { asOffset, type Offset } from '../../model/ids.ts';
import { SipHash } from './sip_hash.ts';

/** Four 32-bit words of a hash, and a 64-bit offset. */
const SLOT_BYTES = 24;
/** The smallest table that has a free slot when it is full. The search for a missing key ends at a free slot. */
const MIN_SLOTS = 4;
const FIRST_SLOTS = 1024;
/** Share of the slots that may be taken before the table grows or counts as full. */
const MAX_LOAD = 0.75;

interface KeyOffsetsOptions {
  /** No offset is below this one. */
  readonly base: Offset;
  /** Memory limit. */
  readonly maxBytes: number;
  /** Share of the memory that may be filled, if less than {@link MAX_LOAD}. */
  readonly loadFactor?: number | undefined;
  /** Secret of the hash. */
  readonly secret: Uint8Array;
}

/**
 * The latest offset of each key, for as many keys as fit into memory. Keys are identified by a 128-bit hash: as in
 * Kafka, two keys with the same hash would count as one.
 */
export class KeyOffsets {
  /** The number of keys that fit. */
  readonly capacity: number;
  readonly #base: Offset;
  readonly #hash: SipHash;
  readonly #maxSlots: number;
  /** A power of two. */
  #slots: number;
  #hashes: Int32Array;
  /** Per slot: offset minus base, plus 1. 0 is a free slot. */
  #offsets: Float64Array;
  #size = 0;

  constructor({ base, maxBytes, loadFactor = MAX_LOAD, secret }: KeyOffsetsOptions) {
    this.#base = base;
    this.#hash = new SipHash(secret);
    this.#maxSlots = 2 ** Math.floor(Math.log2(Math.max(MIN_SLOTS, maxBytes / SLOT_BYTES)));
    const wanted = Math.floor(this.#maxSlots * Math.min(loadFactor, MAX_LOAD));
    this.capacity = wanted >= MIN_SLOTS ? wanted : MIN_SLOTS - 1;
    this.#slots = Math.min(FIRST_SLOTS, this.#maxSlots);
    this.#hashes = new Int32Array(4 * this.#slots);
    this.#offsets = new Float64Array(this.#slots);
  }

  get size(): number {
    return this.#size;
  }

  /** Whether there is no room for another key. */
  get isFull(): boolean {
    return this.#size >= this.capacity;
  }

  /**
   * Sets the latest offset of a key, which must be higher than the one before. The table must not be {@link isFull}.
   */
  set(key: Uint8Array, offset: Offset): void {
    assert(!this.isFull, 'a key is added to a full table');
    if (this.#size >= this.#slots * MAX_LOAD) this.#grow();
    this.#hash.hash(key);
    const { words } = this.#hash;
    const slot = this.#slotOf(words[0]!, words[1]!, words[2]!, words[3]!);
    if (this.#offsets[slot] === 0) {
      this.#size++;
      this.#hashes.set(words, 4 * slot);
    }
    this.#offsets[slot] = Number(offset - this.#base) + 1;
  }

  /** The latest offset of a key; undefined if the table does not have the key. */
  get(key: Uint8Array): Offset | undefined {
    this.#hash.hash(key);
    const { words } = this.#hash;
    const stored = this.#offsets[this.#slotOf(words[0]!, words[1]!, words[2]!, words[3]!)]!;
    return stored === 0 ? undefined : asOffset(this.#base + BigInt(stored - 1));
  }

  /** The slot that has the hash, or the free slot where it belongs. */
  #slotOf(word0: number, word1: number, word2: number, word3: number): number {
    const hashes = this.#hashes;
    const mask = this.#slots - 1;
    for (let slot = word0 & mask; ; slot = (slot + 1) & mask) {
      if (this.#offsets[slot] === 0) return slot;
      const at = 4 * slot;
      if (
        hashes[at] === word0 &&
        hashes[at + 1] === word1 &&
        hashes[at + 2] === word2 &&
        hashes[at + 3] === word3
      ) {
        return slot;
      }
    }
  }

  #grow(): void {
    const hashes = this.#hashes;
    const offsets = this.#offsets;
    this.#slots = Math.min(2 * this.#slots, this.#maxSlots);
    this.#hashes = new Int32Array(4 * this.#slots);
    this.#offsets = new Float64Array(this.#slots);
    for (let slot = 0; slot < offsets.length; slot++) {
      if (offsets[slot] === 0) continue;
      const at = 4 * slot;
      const to = this.#slotOf(hashes[at]!, hashes[at + 1]!, hashes[at + 2]!, hashes[at + 3]!);
      this.#hashes.set(hashes.subarray(at, at + 4), 4 * to);
      this.#offsets[to] = offsets[slot]!;
    }
  }
}
