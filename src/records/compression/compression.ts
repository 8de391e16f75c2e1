import { constants, createGunzip, gunzipSync, gzipSync } from 'node:zlib';
import { assert } from '../../model/assert.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { Malformed } from '../../protocol/malformed.ts';
import { CompressionType } from '../record_batch.ts';
import { BoundedOutput, type ReusedMemory, TooMuchOutput } from './bounded_output.ts';
import { compressLz4, decompressLz4 } from './lz4.ts';
import { compressSnappy, decompressSnappy } from './snappy.ts';
import { ZlibDecoder } from './zlib_decoder.ts';
import { compressZstd, decompressZstd } from './zstd.ts';

/*
 * Compresses and decompresses the records of a batch, in the formats that Kafka's clients write. Binaries are
 * loaded when their codec is first used.
 *
 *     gzip     node:zlib
 *     snappy   the native module `snappy`; `snappyjs` where no binary fits
 *     lz4      compressed in JavaScript, which a broker seldom does; decompressed in WebAssembly
 *     zstd     node:zlib from Node 22.15 on; libzstd in WebAssembly before
 */

let gzipDecoder: ZlibDecoder | undefined;

/**
 * Compresses the records of a batch. Without compression the result is `bytes` itself.
 * @param level on the scale of `compression.gzip.level` and `compression.zstd.level`; by default the codec's default.
 *   Snappy and LZ4 ignore it.
 */
export function compress(type: CompressionType, bytes: Buffer, level?: number): Buffer {
  switch (type) {
    case CompressionType.none:
      return bytes;
    case CompressionType.gzip:
      return gzipSync(bytes, { level: level ?? constants.Z_DEFAULT_COMPRESSION });
    case CompressionType.snappy:
      return compressSnappy(bytes);
    case CompressionType.lz4:
      return compressLz4(bytes);
    case CompressionType.zstd:
      return compressZstd(bytes, level);
  }
}

/**
 * Decompresses the records of a batch. Without compression the result is `bytes` itself. This never takes more memory
 * than the result may have, whatever the bytes say.
 * @param maxOutputBytes the largest allowed result, above 0
 * @param reused memory for the result, which is valid only until the next one then
 * @returns MESSAGE_TOO_LARGE if the result would be larger; INVALID_RECORD if the bytes are malformed, which clients do
 *   not retry: the checksum was right, so the batch was sent that way; UNSUPPORTED_COMPRESSION_TYPE
 */
export function decompress(
  type: CompressionType,
  bytes: Buffer,
  maxOutputBytes: number,
  reused?: ReusedMemory,
): Buffer | Failure {
  assert(maxOutputBytes > 0, 'the limit of an output is not above 0');
  try {
    switch (type) {
      case CompressionType.none:
        return bytes;
      case CompressionType.gzip:
        return decompressGzip(bytes, maxOutputBytes, reused);
      case CompressionType.snappy:
        return decompressSnappy(bytes, maxOutputBytes);
      case CompressionType.lz4:
        return decompressLz4(bytes, maxOutputBytes, undefined, reused);
      case CompressionType.zstd:
        return decompressZstd(bytes, maxOutputBytes, { reused });
      default:
        return unsupportedCompression(type);
    }
  } catch (error) {
    return decompressionFailure(error, bytes.length, maxOutputBytes);
  }
}

function decompressGzip(bytes: Buffer, maxOutputBytes: number, reused: ReusedMemory | undefined): Buffer {
  const output = new BoundedOutput(maxOutputBytes, 4 * bytes.length, reused);
  gzipDecoder ??= new ZlibDecoder({
    createStream: createGunzip,
    decompressSync: gunzipSync,
    flush: constants.Z_FINISH,
    needsReset: true,
  });
  gzipDecoder.decode(bytes, output);
  return output.finish();
}

/** The failure for the types 5 to 7, which fit into a batch's attributes but do not exist. */
export function unsupportedCompression(type: number): Failure {
  return new Failure(
    Errors.UNSUPPORTED_COMPRESSION_TYPE,
    `The record batch has the compression type ${type}, which does not exist`,
  );
}

function decompressionFailure(error: unknown, inputBytes: number, maxOutputBytes: number): Failure {
  if (error instanceof TooMuchOutput) {
    return new Failure(
      Errors.MESSAGE_TOO_LARGE,
      `The ${inputBytes} bytes of records decompress to more than the ${maxOutputBytes} that are allowed`,
    );
  }
  if (!(error instanceof Malformed)) throw error;
  return new Failure(
    Errors.INVALID_RECORD,
    `The ${inputBytes} bytes of records can't be decompressed: ${error.message}`,
  );
}
