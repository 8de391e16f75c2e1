import { instantiate } from '../web_assembly.ts';
import { type BoundedOutput, ReusedMemory } from './bounded_output.ts';
import { PROGRAM } from './lz4_decoder.ts';

/** The exports of lz4_decoder.wat. */
interface Program {
  readonly memory: { readonly buffer: ArrayBuffer };
  decode(at: number, end: number, window: number, out: number, limit: number): number;
}

/** The program's result for an invalid block. */
const INVALID = -1;

const PAGE_BYTES = 1 << 16;
/** The largest distance between a match and the bytes that it repeats. */
const WINDOW_BYTES = 1 << 16;
/** The largest block of the format, before and after decompression. */
const MAX_BLOCK_BYTES = 1 << 22;

/*
 * The parts of the program's memory: a whole output, a window with the output of one block, and the block. A page of room
 * follows each, because the program copies up to 32 bytes too far. The system provides only the pages that are used.
 */
const PART_BYTES = MAX_BLOCK_BYTES + PAGE_BYTES;
const BLOCK_OUTPUT_AT = PART_BYTES + WINDOW_BYTES;
const BLOCK_AT = BLOCK_OUTPUT_AT + PART_BYTES;

/** Decompresses blocks of LZ4 in WebAssembly. Native modules leave 64 KB for each block to the garbage collector. */
export class Lz4Decoder {
  readonly #program = instantiate<Program>(PROGRAM);
  readonly #memory = Buffer.from(this.#program.memory.buffer);
  /** Blocks are decompressed straight into an output in this memory. Other outputs get a copy. */
  readonly outputMemory = new ReusedMemory();

  constructor() {
    this.outputMemory.buffer = this.#memory.subarray(0, MAX_BLOCK_BYTES);
  }

  /**
   * Decompresses a block, and appends the result to `output`.
   * @param maxBytes the largest allowed result
   * @param isLinked whether the block may repeat earlier bytes of `output`
   * @returns false if the block is invalid; then nothing is appended
   * @throws {TooMuchOutput}
   */
  decode(block: Buffer, output: BoundedOutput, maxBytes: number, isLinked: boolean): boolean {
    const memory = this.#memory;
    memory.set(block, BLOCK_AT);
    const isInPlace = output.hasRoomIn(memory.buffer, maxBytes);
    const out = isInPlace ? output.length : BLOCK_OUTPUT_AT;
    const windowAt = isLinked ? out - Math.min(output.length, WINDOW_BYTES) : out;
    if (isLinked && !isInPlace) memory.set(output.last(WINDOW_BYTES), windowAt);
    const stop = this.#program.decode(BLOCK_AT, BLOCK_AT + block.length, windowAt, out, out + maxBytes);
    if (stop === INVALID) return false;
    if (isInPlace) output.advance(stop - out);
    else output.append(memory, out, stop - out);
    return true;
  }
}
