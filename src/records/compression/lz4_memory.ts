import { instantiate } from '../web_assembly.ts';
import type { BoundedOutput } from './bounded_output.ts';
import { PROGRAM } from './lz4_decoder.ts';

/** The exports of lz4_decoder.wat. */
interface Program {
  readonly memory: { readonly buffer: ArrayBuffer; grow(pages: number): number };
  decode(at: number, end: number, window: number, out: number, limit: number): number;
}

const PAGE_BYTES = 1 << 16;
/** The largest distance between a match and the bytes that it repeats. */
const WINDOW_BYTES = 1 << 16;
/** The program copies in steps of this size, and so up to as many bytes too far. */
const STEP_BYTES = 16;

/**
 * Decompresses blocks of LZ4 in WebAssembly: twice as fast as the native module, which also leaves 64 KB for each block
 * to the garbage collector. The memory has the window, the output and the block, and stays as large as the largest block
 * needed: 8 MB at most.
 */
export class Lz4Decoder {
  readonly #program: Program;
  #memory: Buffer;

  constructor() {
    this.#program = instantiate<Program>(PROGRAM);
    this.#memory = Buffer.from(this.#program.memory.buffer);
  }

  /**
   * Decompresses a block, and appends the result to `output`.
   * @param maxBytes the largest allowed result
   * @param isLinked whether the block may repeat earlier bytes of `output`
   * @returns false if the block is invalid; then nothing is appended
   * @throws {TooMuchOutput}
   */
  decode(block: Buffer, output: BoundedOutput, maxBytes: number, isLinked: boolean): boolean {
    const out = WINDOW_BYTES;
    const limit = out + maxBytes;
    const at = limit + STEP_BYTES;
    const end = at + block.length;
    this.#reserve(end + STEP_BYTES);
    const memory = this.#memory;
    memory.set(block, at);
    const before = isLinked ? output.last(WINDOW_BYTES) : undefined;
    if (before !== undefined) memory.set(before, out - before.length);
    const stop = this.#program.decode(at, end, out - (before?.length ?? 0), out, limit);
    if (stop === 0) return false;
    output.append(memory, out, stop - out);
    return true;
  }

  #reserve(bytes: number): void {
    const missing = bytes - this.#memory.length;
    if (missing <= 0) return;
    this.#program.memory.grow(Math.ceil(missing / PAGE_BYTES));
    this.#memory = Buffer.from(this.#program.memory.buffer);
  }
}
