import { Malformed } from '../../protocol/malformed.ts';
import { BoundedOutput, type ReusedMemory } from './bounded_output.ts';
import { decodeLz4Block, encodeLz4Block } from './lz4_block.ts';
import { Lz4Decoder } from './lz4_memory.ts';
import { xxhash32 } from './xxhash32.ts';

/*
 * The LZ4 frame format: a header, blocks, and an end mark. Frames are written as Kafka writes them: with independent
 * blocks of 64 KB, and only the checksum of the header, since the batch has its own. Frames with all other features can
 * be read, except for dictionaries. As in Kafka, bytes after the first frame are ignored.
 *
 *     magic · flags · block size · [content size int64] · [dictionary id int32] · checksum of the header, one byte
 *     { length int32, its highest bit set for a block that is not compressed · block · [checksum int32] } …
 *     0 int32 · [checksum of the content int32]
 */

const MAGIC = 0x184d2204;
const FIXED_HEADER_BYTES = 6;
const LENGTH_BYTES = 4;
const CHECKSUM_BYTES = 4;

const VERSION_MASK = 0xc0;
const VERSION = 0x40;
const INDEPENDENT_BLOCKS = 0x20;
const BLOCK_CHECKSUMS = 0x10;
const CONTENT_SIZE = 0x08;
const CONTENT_CHECKSUM = 0x04;
const RESERVED = 0x02;
const DICTIONARY_ID = 0x01;

/** Set in the length of a block that is not compressed. */
const UNCOMPRESSED = 0x80000000;
/** The code for blocks of 64 KB, and their size. It is the smallest of the four sizes. */
const BLOCK_CODE = 4;
const BLOCK_BYTES = 1 << 16;
/** The largest factor by which a block can grow: one length byte stands for up to 255 bytes of a match. */
const MAX_GROWTH = 256;

/** Decompresses single blocks. */
export interface Lz4Blocks {
  /**
   * Decompresses a block, and appends the result to `output`.
   * @param maxBytes the largest result that a valid block can have
   * @param isLinked whether the block may repeat bytes of earlier blocks
   * @throws {Malformed}
   * @throws {TooMuchOutput}
   */
  decode(block: Buffer, output: BoundedOutput, maxBytes: number, isLinked: boolean): void;
  /** Memory for short-lived outputs that saves {@link decode} a copy. */
  readonly outputMemory?: ReusedMemory;
}

export const portableLz4: Lz4Blocks = {
  decode: (block, output, _maxBytes, isLinked) => {
    if (!isLinked) output.closeWindow();
    decodeLz4Block(block, output);
  },
};

/** Decompresses in WebAssembly. Undefined if the program can't run, as on a CPU without SIMD instructions. */
export function fastLz4(): Lz4Blocks | undefined {
  let decoder: Lz4Decoder;
  try {
    decoder = new Lz4Decoder();
  } catch {
    return undefined;
  }
  return {
    outputMemory: decoder.outputMemory,
    decode: (block, output, maxBytes, isLinked) => {
      // The portable implementation finds out what is wrong with a block.
      if (!decoder.decode(block, output, maxBytes, isLinked)) {
        portableLz4.decode(block, output, maxBytes, isLinked);
      }
    },
  };
}

let loaded: Lz4Blocks | undefined;
function blocks(): Lz4Blocks {
  loaded ??= fastLz4() ?? portableLz4;
  return loaded;
}

export function compressLz4(bytes: Buffer): Buffer {
  const header = Buffer.allocUnsafe(FIXED_HEADER_BYTES + 1);
  header.writeUInt32LE(MAGIC);
  header[4] = VERSION | INDEPENDENT_BLOCKS;
  header[5] = BLOCK_CODE << 4;
  header[6] = headerChecksum(header.subarray(4, 6));
  const parts: Buffer[] = [header];
  for (let start = 0; start < bytes.length; start += BLOCK_BYTES) {
    const plain = bytes.subarray(start, start + BLOCK_BYTES);
    const block = encodeLz4Block(plain);
    const isSmaller = block.length < plain.length;
    const length = Buffer.allocUnsafe(LENGTH_BYTES);
    length.writeUInt32LE(isSmaller ? block.length : plain.length + UNCOMPRESSED);
    parts.push(length, isSmaller ? block : plain);
  }
  parts.push(Buffer.alloc(LENGTH_BYTES));
  return Buffer.concat(parts);
}

function headerChecksum(descriptor: Buffer): number {
  return (xxhash32(descriptor) >>> 8) & 0xff;
}

interface FrameHeader {
  readonly flags: number;
  readonly maxBlockBytes: number;
  readonly contentSize: bigint | undefined;
  readonly sizeBytes: number;
}

function readHeader(bytes: Buffer): FrameHeader {
  if (bytes.length < FIXED_HEADER_BYTES + 1) throw new Malformed('an LZ4 frame ends within its header');
  if (bytes.readUInt32LE(0) !== MAGIC) throw new Malformed('the bytes are not an LZ4 frame');
  const flags = bytes[4]!;
  const blockCode = (bytes[5]! >>> 4) & 7;
  if ((flags & VERSION_MASK) !== VERSION || (flags & RESERVED) !== 0 || (bytes[5]! & 0x8f) !== 0) {
    throw new Malformed(`an LZ4 frame has the invalid flags ${flags} and ${bytes[5]}`);
  }
  if (blockCode < BLOCK_CODE)
    throw new Malformed(`an LZ4 frame has the invalid block size code ${blockCode}`);
  if ((flags & DICTIONARY_ID) !== 0) throw new Malformed('an LZ4 frame needs a dictionary');
  const hasContentSize = (flags & CONTENT_SIZE) !== 0;
  const end = FIXED_HEADER_BYTES + (hasContentSize ? 8 : 0);
  if (bytes.length <= end) throw new Malformed('an LZ4 frame ends within its header');
  if (bytes[end] !== headerChecksum(bytes.subarray(4, end))) {
    throw new Malformed('the header of an LZ4 frame fails its checksum');
  }
  return {
    flags,
    maxBlockBytes: 1 << (8 + 2 * blockCode),
    contentSize: hasContentSize ? bytes.readBigUInt64LE(FIXED_HEADER_BYTES) : undefined,
    sizeBytes: end + 1,
  };
}

/** A copy of a frame in a message of format 0, with the right checksum of its header. Kafka computed that wrongly (KAFKA-3160). */
export function withHeaderChecksum(frame: Buffer): Buffer {
  const end = FIXED_HEADER_BYTES + (((frame[4] ?? 0) & CONTENT_SIZE) === 0 ? 0 : 8);
  const copy = Buffer.from(frame);
  if (copy.length > end) copy[end] = headerChecksum(copy.subarray(4, end));
  return copy;
}

/**
 * @throws {Malformed}
 * @throws {TooMuchOutput}
 */
export function decompressLz4(
  bytes: Buffer,
  maxOutputBytes: number,
  { decode, outputMemory } = blocks(),
  reused?: ReusedMemory,
): Buffer {
  const { flags, maxBlockBytes, contentSize, sizeBytes } = readHeader(bytes);
  const output = new BoundedOutput(maxOutputBytes, 4 * bytes.length, reused && (outputMemory ?? reused));
  const isLinked = (flags & INDEPENDENT_BLOCKS) === 0;
  let at = sizeBytes;
  for (;;) {
    if (at + LENGTH_BYTES > bytes.length) throw new Malformed('an LZ4 frame ends without its end mark');
    // Signed, so that V8 takes the length for a small integer. Another number would slow down all calls of Buffer's methods.
    const field = bytes.readInt32LE(at);
    at += LENGTH_BYTES;
    if (field === 0) break;
    const length = field & ~UNCOMPRESSED;
    const checksumBytes = (flags & BLOCK_CHECKSUMS) !== 0 ? CHECKSUM_BYTES : 0;
    if (length > maxBlockBytes || at + length + checksumBytes > bytes.length) {
      throw new Malformed(`an LZ4 block has ${length} bytes, but only ${bytes.length - at} remain`);
    }
    const block = bytes.subarray(at, at + length);
    at += length;
    if (checksumBytes > 0 && bytes.readUInt32LE(at) !== xxhash32(block)) {
      throw new Malformed('an LZ4 block fails its checksum');
    }
    at += checksumBytes;
    const outputStart = output.length;
    if (field < 0) output.append(block, 0, length);
    else decode(block, output, Math.min(maxBlockBytes, length * MAX_GROWTH), isLinked);
    if (output.length - outputStart > maxBlockBytes) {
      throw new Malformed(`an LZ4 block holds more than the ${maxBlockBytes} bytes that its frame allows`);
    }
  }
  if (contentSize !== undefined && contentSize !== BigInt(output.length)) {
    throw new Malformed(`an LZ4 frame holds ${output.length} bytes, not the ${contentSize} that it declares`);
  }
  const content = output.finish();
  if ((flags & CONTENT_CHECKSUM) !== 0) {
    if (at + CHECKSUM_BYTES > bytes.length) throw new Malformed('an LZ4 frame ends within its checksum');
    if (bytes.readUInt32LE(at) !== xxhash32(content)) {
      throw new Malformed('the content of an LZ4 frame fails its checksum');
    }
  }
  return content;
}
