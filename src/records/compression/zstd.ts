import zlib from 'node:zlib';
import { BoundedOutput, type ReusedMemory, TooMuchOutput } from './bounded_output.ts';
import { ZlibDecoder, type ZlibFormat } from './zlib_decoder.ts';
import { eachFrame, readFrameHeader } from './zstd_frame.ts';
import { WebAssemblyZstd } from './zstd_wasm.ts';

/** Compresses zstd, and decompresses single frames. */
export interface ZstdCodec {
  compress(bytes: Buffer, level: number | undefined): Buffer;
  /**
   * Decompresses a whole frame, and appends the result to `output`.
   * @throws {Malformed}
   * @throws {TooMuchOutput}
   */
  decodeFrame(frame: Buffer, output: BoundedOutput): void;
}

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

let loaded: ZstdCodec | undefined;
function defaultCodec(): ZstdCodec {
  loaded ??= nativeZstd() ?? new WebAssemblyZstd();
  return loaded;
}

export function compressZstd(bytes: Buffer, level: number | undefined): Buffer {
  return defaultCodec().compress(bytes, level);
}

interface DecompressOptions {
  readonly codec?: ZstdCodec;
  readonly reused?: ReusedMemory | undefined;
}

/**
 * Decompresses frame by frame, because Node's own decompressor ignores all frames but the first.
 * @throws {Malformed}
 * @throws {TooMuchOutput}
 */
export function decompressZstd(
  bytes: Buffer,
  maxOutputBytes: number,
  { codec = defaultCodec(), reused }: DecompressOptions,
): Buffer {
  const output = new BoundedOutput(maxOutputBytes, 4 * bytes.length, reused);
  eachFrame(bytes, frame => {
    // A frame that declares too much content is refused before memory is allocated for it.
    if ((readFrameHeader(frame).contentSize ?? 0n) > output.leftBytes) throw new TooMuchOutput();
    codec.decodeFrame(frame, output);
  });
  return output.finish();
}
