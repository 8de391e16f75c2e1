import { assert } from '../../model/assert.ts';
import { Malformed } from '../../protocol/malformed.ts';
import { loadZstdProgram } from '../web_assembly.ts';
import { type BoundedOutput, TooMuchOutput } from './bounded_output.ts';
import { maxContentBytes } from './zstd_frame.ts';

/** The functions of libzstd that are used. Sizes below 0 are errors, and the address 0 means "out of memory". */
interface Program {
  /** The memory. It is replaced when it grows. */
  readonly HEAPU8: Uint8Array;
  _malloc(bytes: number): number;
  _free(address: number): void;
  _ZSTD_compressBound(bytes: number): number;
  _ZSTD_compress(
    output: number,
    outputBytes: number,
    input: number,
    inputBytes: number,
    level: number,
  ): number;
  _ZSTD_decompress(output: number, outputBytes: number, input: number, inputBytes: number): number;
}

/** Selects the library's default. */
const DEFAULT_LEVEL = 0;

/** libzstd in WebAssembly, for versions of Node without zstd. */
export class WebAssemblyZstd {
  readonly #program = loadZstdProgram<Program>();

  compress(bytes: Buffer, level = DEFAULT_LEVEL): Buffer {
    const program = this.#program;
    const capacity = program._ZSTD_compressBound(bytes.length);
    const input = program._malloc(bytes.length + capacity);
    assert(input !== 0, 'zstd is out of memory');
    try {
      program.HEAPU8.set(bytes, input);
      const compressed = input + bytes.length;
      const size = program._ZSTD_compress(compressed, capacity, input, bytes.length, level);
      assert(size >= 0, 'zstd is out of memory');
      return Buffer.from(program.HEAPU8.subarray(compressed, compressed + size));
    } finally {
      program._free(input);
    }
  }

  /** Decodes in one call, which needs no window: the memory is bounded by the output's limit, whatever the frame says. */
  decodeFrame(frame: Buffer, output: BoundedOutput): void {
    const program = this.#program;
    const contentBytes = maxContentBytes(frame);
    const capacity = Math.min(contentBytes, output.leftBytes);
    const input = program._malloc(frame.length + capacity);
    if (input === 0) throw new TooMuchOutput();
    try {
      program.HEAPU8.set(frame, input);
      const decoded = input + frame.length;
      const size = program._ZSTD_decompress(decoded, capacity, input, frame.length);
      if (size >= 0) output.append(Buffer.from(program.HEAPU8.buffer, decoded, size), 0, size);
      // libzstd sometimes reports an output that is too small as corruption.
      else if (contentBytes > capacity) throw new TooMuchOutput();
      else throw new Malformed('a zstd frame is invalid');
    } finally {
      program._free(input);
    }
  }
}
