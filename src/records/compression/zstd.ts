import zlib from 'node:zlib';
import { BoundedOutput, type ReusedMemory, TooMuchOutput } from './bounded_output.ts';
import { ZlibDecoder, type ZlibFormat } from './zlib_decoder.ts';
import { decodeZstdFrame } from './zstd/decoder.ts';
import { encodeZstd } from './zstd/encoder.ts';
import { eachFrame, readFrameHeader } from './zstd/frame.ts';
import { systemZstd } from './zstd_library.ts';

/** Compresses zstd, and decompresses single frames. */
export interface ZstdCodec {
  compress(bytes: Buffer, level: number | undefined): Buffer;
  decodeFrame: DecodeFrame;
}

/**
 * Decompresses a whole frame, and appends the result to `output`.
 * @throws {Malformed}
 * @throws {TooMuchOutput}
 */
export type DecodeFrame = (frame: Buffer, output: BoundedOutput) => void;

export const portableZstd: ZstdCodec = { compress: encodeZstd, decodeFrame: decodeZstdFrame };

/** The part of node:zlib that exists from Node 22.15 on. */
interface ZstdModule {
  zstdCompressSync(bytes: Uint8Array, options: { params: Record<number, number> }): Buffer;
  readonly zstdDecompressSync: ZlibFormat['decompressSync'];
  readonly createZstdDecompress: ZlibFormat['createStream'];
  readonly constants: { readonly ZSTD_c_compressionLevel: number; readonly ZSTD_e_end: number };
}

/** Node's own implementation, if it has one. Like Kafka, it refuses windows above 2^27 bytes. */
export function nativeZstd(): ZstdCodec | undefined {
  if (!('zstdDecompressSync' in zlib)) return undefined;
  const { zstdCompressSync, zstdDecompressSync, createZstdDecompress, constants } =
    zlib as unknown as ZstdModule;
  const decoder = new ZlibDecoder({
    createStream: createZstdDecompress,
    decompressSync: zstdDecompressSync,
    flush: constants.ZSTD_e_end,
    // A reset would allocate the window again.
    needsReset: false,
  });
  return {
    compress: (bytes, level) =>
      zstdCompressSync(bytes, {
        params: level === undefined ? {} : { [constants.ZSTD_c_compressionLevel]: level },
      }),
    decodeFrame: (frame, output) => decoder.decode(frame, output),
  };
}

/** The fastest implementation that is loaded; undefined before the first use. */
let fastest: ZstdCodec | undefined;

function codec(): ZstdCodec {
  fastest ??= nativeZstd() ?? systemZstd() ?? portableForNow();
  return fastest;
}

/** The implementation in JavaScript decompresses until the one in WebAssembly is loaded. */
function portableForNow(): ZstdCodec {
  void import('./zstd_memory.ts').then(async ({ webAssemblyZstd }) => {
    fastest = { compress: portableZstd.compress, decodeFrame: await webAssemblyZstd() };
  });
  return portableZstd;
}

/** Compresses at `level` if Node or the system has zstd. The implementation in JavaScript has only one level. */
export function compressZstd(bytes: Buffer, level: number | undefined): Buffer {
  return codec().compress(bytes, level);
}

/**
 * @throws {Malformed}
 * @throws {TooMuchOutput}
 */
export function decompressZstd(bytes: Buffer, maxOutputBytes: number, reused?: ReusedMemory): Buffer {
  return decompressFrames(bytes, maxOutputBytes, { decodeFrame: codec().decodeFrame, reused });
}

interface FrameOptions {
  readonly decodeFrame: DecodeFrame;
  readonly reused?: ReusedMemory | undefined;
}

/** Decompresses frame by frame, because Node's own decompressor ignores all frames but the first. */
export function decompressFrames(
  bytes: Buffer,
  maxOutputBytes: number,
  { decodeFrame, reused }: FrameOptions,
): Buffer {
  const output = new BoundedOutput(maxOutputBytes, 4 * bytes.length, reused);
  eachFrame(bytes, frame => {
    // A frame that declares too much content is refused before memory is allocated for it.
    if ((readFrameHeader(frame).contentSize ?? 0n) > output.leftBytes) throw new TooMuchOutput();
    decodeFrame(frame, output);
  });
  return output.finish();
}
