import { compressLz4, decompressLz4, fastLz4, portableLz4 } from '../../../src/records/compression/lz4.ts';
import {
  compressSnappy,
  decompressSnappy,
  nativeSnappy,
  portableSnappy,
} from '../../../src/records/compression/snappy.ts';
import {
  decompressFrames,
  nativeZstd,
  portableZstd,
  type ZstdCodec,
} from '../../../src/records/compression/zstd.ts';
import { systemZstd } from '../../../src/records/compression/zstd_library.ts';
import { webAssemblyZstd } from '../../../src/records/compression/zstd_memory.ts';

/** One implementation of a codec, native or in JavaScript. */
export interface CodecForm {
  compress(bytes: Buffer): Buffer;
  decompress(bytes: Buffer, maxOutputBytes: number): Buffer;
}

export interface CodecForms {
  readonly portable: CodecForm;
  /** Undefined if it can't be loaded. */
  readonly native?: CodecForm;
}

function zstdForm(codec: ZstdCodec): CodecForm {
  return {
    compress: bytes => codec.compress(bytes, undefined),
    decompress: (bytes, max) => decompressFrames(bytes, max, codec),
  };
}

const snappy = nativeSnappy();
const lz4 = fastLz4();
const zstdForms = (codec: ZstdCodec | undefined): CodecForms => ({
  portable: zstdForm(portableZstd),
  ...(codec && { native: zstdForm(codec) }),
});
const nodesZstd = nativeZstd();

export const CODEC_FORMS: Readonly<Record<string, CodecForms>> = {
  snappy: {
    portable: {
      compress: bytes => compressSnappy(bytes, portableSnappy),
      decompress: (bytes, max) => decompressSnappy(bytes, max, portableSnappy),
    },
    ...(snappy && {
      native: {
        compress: bytes => compressSnappy(bytes, snappy),
        decompress: (bytes, max) => decompressSnappy(bytes, max, snappy),
      },
    }),
  },
  lz4: {
    portable: {
      compress: bytes => compressLz4(bytes, portableLz4),
      decompress: (bytes, max) => decompressLz4(bytes, max, portableLz4),
    },
    native: {
      compress: bytes => compressLz4(bytes, lz4),
      decompress: (bytes, max) => decompressLz4(bytes, max, lz4),
    },
  },
  ...(nodesZstd && { 'zstd of Node': zstdForms(nodesZstd) }),
  'zstd of the system': zstdForms(systemZstd()),
  'zstd in WebAssembly': zstdForms({ ...portableZstd, decodeFrame: await webAssemblyZstd() }),
};
