import { PROGRAM } from './crc_fold.ts';
import { instantiate } from './web_assembly.ts';

/** The exports of crc_fold.wat. */
interface Program {
  readonly memory: { readonly buffer: ArrayBuffer };
  fold(count: number): void;
  finish(): void;
}

/** The place in the program's memory for a piece of the bytes, and in the end for the bytes that remain. */
const PIECE_AT = 8192;
const PIECE_BYTES = 48 * 1024;
const REMAINING_BYTES = 5275;

/** The `initial` checksum with which the bytes that remain have the checksum of all. */
export const AFTER_FOLDING = 0xffffffff;

/** Shortens any number of bytes to 5 KB with the same CRC-32C, twice as fast as the native module reads them. */
export class CrcFolder {
  readonly #program = instantiate<Program>(PROGRAM);
  readonly #piece = Buffer.from(this.#program.memory.buffer, PIECE_AT, PIECE_BYTES);
  readonly #remaining = this.#piece.subarray(0, REMAINING_BYTES);

  /**
   * @param bytes four at least
   * @param initial the checksum of the bytes before them
   * @returns the bytes that remain, which the next call overwrites
   */
  fold(bytes: Uint8Array, initial: number): Uint8Array {
    const piece = this.#piece;
    const { buffer, byteOffset, length } = bytes;
    for (let at = 0; at < length; at += PIECE_BYTES) {
      const count = Math.min(PIECE_BYTES, length - at);
      piece.set(new Uint8Array(buffer, byteOffset + at, count));
      // A checksum continues another by XORing it into the first four bytes.
      if (at === 0) piece.writeInt32LE(piece.readInt32LE(0) ^ ~initial, 0);
      this.#program.fold(count);
    }
    this.#program.finish();
    return this.#remaining;
  }
}
