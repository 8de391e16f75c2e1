import { compressLz4, decompressLz4, fastLz4, portableLz4 } from '../../../src/records/compression/lz4.ts';
import {
  compressSnappy,
  decompressSnappy,
  nativeSnappy,
  portableSnappy,
} from '../../../src/records/compression/snappy.ts';
import { decompressZstd, nativeZstd, type ZstdCodec } from '../../../src/records/compression/zstd.ts';
import { WebAssemblyZstd } from '../../../src/records/compression/zstd_wasm.ts';

/** One implementation of a codec, native or portable. */
export interface CodecForm {
  compress(bytes: Buffer): Buffer;
  decompress(bytes: Buffer, maxOutputBytes: number): Buffer;
}

interface CodecForms {
  readonly portable: CodecForm;
  /** Undefined if it can't be loaded. */
  readonly native?: CodecForm;
}

function zstdForm(codec: ZstdCodec): CodecForm {
  return {
    compress: bytes => codec.compress(bytes, undefined),
    decompress: (bytes, max) => decompressZstd(bytes, max, { codec }),
  };
}

const snappy = nativeSnappy();
const lz4 = fastLz4();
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
      compress: compressLz4,
      decompress: (bytes, max) => decompressLz4(bytes, max, portableLz4),
    },
    native: {
      compress: compressLz4,
      decompress: (bytes, max) => decompressLz4(bytes, max, lz4),
    },
  },
  zstd: { portable: zstdForm(new WebAssemblyZstd()), ...(nodesZstd && { native: zstdForm(nodesZstd) }) },
};
