import { assert } from '../../model/assert.ts';
import { Malformed } from '../../protocol/malformed.ts';
import { loadLibrary, type NativeLibrary } from '../load_native.ts';
import { type BoundedOutput, TooMuchOutput } from './bounded_output.ts';
import { maxContentBytes } from './zstd/frame.ts';
import type { ZstdCodec } from './zstd.ts';

/** Stands for the library's default. */
const DEFAULT_LEVEL = 0;

/** The reference implementation as a library of the system, which almost every Linux has. Undefined without it. */
export function systemZstd(): ZstdCodec | undefined {
  const library = loadLibrary('libzstd.so.1');
  try {
    return library && codecOf(library);
  } catch {
    // The library lacks a function.
    return undefined;
  }
}

/** Sizes below 0 are errors. */
function codecOf(library: NativeLibrary): ZstdCodec {
  const bound = library.func('int64_t ZSTD_compressBound(size_t bytes)');
  const compress = library.func(
    'int64_t ZSTD_compress(void *output, size_t room, const void *input, size_t bytes, int level)',
  );
  const decompress = library.func(
    'int64_t ZSTD_decompressDCtx(void *context, void *output, size_t room, const void *input, size_t bytes)',
  );
  const context = library.func('void *ZSTD_createDCtx()')();
  return {
    compress(bytes: Buffer, level = DEFAULT_LEVEL): Buffer {
      const room = Buffer.allocUnsafe(bound(bytes.length));
      const size = compress(room, room.length, bytes, bytes.length, level);
      assert(size >= 0, 'zstd has no memory');
      return Buffer.from(room.subarray(0, size));
    },
    decodeFrame(frame: Buffer, output: BoundedOutput): void {
      const contentBytes = maxContentBytes(frame);
      const { leftBytes } = output;
      const roomBytes = Math.min(contentBytes, leftBytes);
      const size = decompress(context, output.free(roomBytes), roomBytes, frame, frame.length);
      if (size >= 0) output.advance(size);
      // The library does not always say that the room was too small.
      else if (contentBytes > leftBytes) throw new TooMuchOutput();
      else throw new Malformed('a zstd frame is invalid');
    },
  };
}
