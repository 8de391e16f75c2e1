/*
 * Requests name the same few clients and topics again and again. To find their strings here costs less than to make them
 * again, and maps find them faster, because V8 keeps the hash of a string.
 */

const SLOTS = 256;
/** Longer texts are not kept. */
const MAX_BYTES = 64;

/** Turns bytes into strings of one encoding, and keeps the last one for each hash of the bytes. */
export class RecentTexts {
  readonly #encoding: 'utf8' | 'base64url';
  /** Each slot has the number of its bytes, and then these. */
  readonly #bytes = new Uint8Array(SLOTS * (1 + MAX_BYTES));
  readonly #texts = new Array<string>(SLOTS).fill('');

  constructor(encoding: 'utf8' | 'base64url') {
    this.#encoding = encoding;
  }

  /** The same as `buffer.toString(encoding, start, start + length)`. The buffer must have these bytes. */
  of(buffer: Buffer, start: number, length: number): string {
    const end = start + length;
    if (length > MAX_BYTES) return buffer.toString(this.#encoding, start, end);
    let hash = 0;
    for (let at = start; at < end; at++) hash = (Math.imul(hash, 31) + buffer[at]!) | 0;
    const slot = hash & (SLOTS - 1);
    const known = this.#bytes;
    const first = slot * (1 + MAX_BYTES) + 1;
    let same = 0;
    while (same < length && known[first + same] === buffer[start + same]) same++;
    if (same < length || known[first - 1] !== length) {
      known[first - 1] = length;
      for (; same < length; same++) known[first + same] = buffer[start + same]!;
      this.#texts[slot] = buffer.toString(this.#encoding, start, end);
    }
    return this.#texts[slot]!;
  }
}
