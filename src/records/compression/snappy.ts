import { compress } from 'snappyjs';
import { Malformed } from '../../protocol/malformed.ts';
import { loadNative } from '../load_native.ts';
import { TooMuchOutput } from './bounded_output.ts';
import { decodeSnappyBlock, snappyLength } from './snappy_block.ts';

/*
 * Snappy in the framing of snappy-java ("xerial"), as Kafka's clients write it: a header, and then chunks. A chunk is a
 * length (int32) and a Snappy block. As in Kafka, a single block without framing can be read, too, because some clients
 * write that.
 *
 *     82 53 4e 41 50 50 59 00 · version int32 · compatible version int32 · { length int32 · block } …
 */

const MAGIC = Buffer.from('82534e4150505900', 'hex');
const VERSION = 1;
const HEADER_BYTES = 16;
const LENGTH_BYTES = 4;
/** The uncompressed size of a chunk, as in snappy-java. */
const CHUNK_BYTES = 32 * 1024;

/** Compresses and decompresses single blocks. `decode` throws {@link Malformed}. */
export interface SnappyBlocks {
  encode(bytes: Buffer): Buffer;
  /** @param block its {@link snappyLength} must have been checked */
  decode(block: Buffer): Buffer;
}

export const portableSnappy: SnappyBlocks = { encode: compress, decode: decodeSnappyBlock };

interface SnappyModule {
  compressSync(bytes: Uint8Array, options: { copyOutputData: boolean }): Buffer;
  uncompressSync(bytes: Uint8Array, options: { copyOutputData: boolean }): Buffer;
}

/** To copy the result is several times faster than to let the engine keep track of memory outside its heap. */
const COPIED = { copyOutputData: true };

/** The native implementation, if it can be loaded. */
export function nativeSnappy(): SnappyBlocks | undefined {
  const native = loadNative<SnappyModule>('snappy');
  return (
    native && {
      encode: bytes => native.compressSync(bytes, COPIED),
      decode: block => {
        try {
          return native.uncompressSync(block, COPIED);
        } catch (error) {
          throw new Malformed((error as Error).message);
        }
      },
    }
  );
}

let loaded: SnappyBlocks | undefined;
function blocks(): SnappyBlocks {
  loaded ??= nativeSnappy() ?? portableSnappy;
  return loaded;
}

export function compressSnappy(bytes: Buffer, { encode } = blocks()): Buffer {
  const header = Buffer.allocUnsafe(HEADER_BYTES);
  MAGIC.copy(header);
  header.writeInt32BE(VERSION, 8);
  header.writeInt32BE(VERSION, 12);
  const parts: Buffer[] = [header];
  for (let start = 0; start < bytes.length; start += CHUNK_BYTES) {
    const block = encode(bytes.subarray(start, start + CHUNK_BYTES));
    const length = Buffer.allocUnsafe(LENGTH_BYTES);
    length.writeInt32BE(block.length);
    parts.push(length, block);
  }
  return Buffer.concat(parts);
}

/**
 * @throws {Malformed}
 * @throws {TooMuchOutput}
 */
export function decompressSnappy(bytes: Buffer, maxOutputBytes: number, { decode } = blocks()): Buffer {
  if (!isFramed(bytes, 0)) {
    if (snappyLength(bytes) > maxOutputBytes) throw new TooMuchOutput();
    return decode(bytes);
  }
  let totalBytes = 0;
  eachChunk(bytes, block => {
    totalBytes += snappyLength(block);
    if (totalBytes > maxOutputBytes) throw new TooMuchOutput();
  });
  const output = Buffer.allocUnsafe(totalBytes);
  let position = 0;
  eachChunk(bytes, block => {
    position += decode(block).copy(output, position);
  });
  return output;
}

function isFramed(bytes: Buffer, at: number): boolean {
  return bytes.length - at >= HEADER_BYTES && MAGIC.compare(bytes, at, at + MAGIC.length) === 0;
}

function eachChunk(bytes: Buffer, visit: (block: Buffer) => void): void {
  let at = 0;
  // As in snappy-java, the rest is ignored if it is too short for a length.
  while (at + LENGTH_BYTES <= bytes.length) {
    // Several streams may follow each other, each with a header. A header can't be mistaken for a chunk, because it
    // would be one with a negative length. As in snappy-java, the versions in the header are ignored.
    if (isFramed(bytes, at)) {
      at += HEADER_BYTES;
      continue;
    }
    const length = bytes.readInt32BE(at);
    at += LENGTH_BYTES;
    if (length < 0 || length > bytes.length - at) {
      throw new Malformed(`a snappy chunk has ${length} bytes, but only ${bytes.length - at} remain`);
    }
    visit(bytes.subarray(at, at + length));
    at += length;
  }
}
