import { ZSTDDecoder } from 'zstddec/stream';
import { Malformed } from '../../protocol/malformed.ts';
import { type BoundedOutput, TooMuchOutput } from './bounded_output.ts';
import { maxContentBytes } from './zstd/frame.ts';
import type { DecodeFrame } from './zstd.ts';

/** The part of the reference implementation that is used. Sizes below 0 are errors. */
interface Program {
  readonly memory: { readonly buffer: ArrayBuffer };
  malloc(bytes: number): number;
  free(address: number): void;
  ZSTD_decompress(output: number, outputBytes: number, input: number, inputBytes: number): number;
}

let program: Program | undefined;

/** Gives access to the program: `decode` would leave a copy of each result to the garbage collector. */
class OpenDecoder extends ZSTDDecoder {
  override _init(result: { readonly instance: { readonly exports: unknown } }): void {
    super._init(result);
    program = result.instance.exports as Program;
  }
}

/** The reference implementation in WebAssembly, for systems and versions of Node that lack it. It can only decompress. */
export async function webAssemblyZstd(): Promise<DecodeFrame> {
  await new OpenDecoder().init();
  return (frame, output) => decodeFrame(program!, frame, output);
}

function decodeFrame(program: Program, frame: Buffer, output: BoundedOutput): void {
  const contentBytes = maxContentBytes(frame);
  const { leftBytes } = output;
  const room = Math.min(contentBytes, leftBytes);
  const input = program.malloc(frame.length);
  const decoded = program.malloc(room);
  try {
    if (input === 0 || decoded === 0) throw new TooMuchOutput();
    new Uint8Array(program.memory.buffer).set(frame, input);
    const size = program.ZSTD_decompress(decoded, room, input, frame.length);
    if (size >= 0) output.append(Buffer.from(program.memory.buffer, decoded, size), 0, size);
    // The program does not always say that the room was too small.
    else if (contentBytes > leftBytes) throw new TooMuchOutput();
    else throw new Malformed('a zstd frame is invalid');
  } finally {
    program.free(decoded);
    program.free(input);
  }
}
