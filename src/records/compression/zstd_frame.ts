import { Malformed } from '../../protocol/malformed.ts';

/* The frames of zstd (RFC 8878, section 3.1): where they begin and end, and what their headers say. */

const FRAME_MAGIC = 0xfd2fb528;
const SKIPPABLE_MAGIC = 0x184d2a50;
const MAGIC_BYTES = 4;
const BLOCK_HEADER_BYTES = 3;
const CHECKSUM_BYTES = 4;
const MAX_BLOCK_BYTES = 1 << 17;
const BlockType = { raw: 0, rle: 1, compressed: 2 } as const;
/** The largest window that is supported, as in Kafka: 2^27 bytes. */
const MAX_WINDOW_BYTES = 1 << 27;

/**
 * Calls `visit` with each frame that has content. Skippable frames are ignored.
 * @throws {Malformed} if the bytes are not one or more whole frames
 */
export function eachFrame(bytes: Buffer, visit: (frame: Buffer) => void): void {
  let at = 0;
  do {
    if (at + 2 * MAGIC_BYTES > bytes.length) throw new Malformed('the bytes are not a zstd frame');
    const magic = bytes.readUInt32LE(at);
    const start = at;
    if ((magic & ~15) >>> 0 === SKIPPABLE_MAGIC) {
      at += 2 * MAGIC_BYTES + bytes.readUInt32LE(at + MAGIC_BYTES);
      if (at > bytes.length) throw new Malformed('a skippable zstd frame is incomplete');
      continue;
    }
    if (magic !== FRAME_MAGIC) throw new Malformed('the bytes are not a zstd frame');
    at = frameEnd(bytes, start);
    visit(bytes.subarray(start, at));
  } while (at < bytes.length);
}

function frameEnd(bytes: Buffer, start: number): number {
  const header = readFrameHeader(bytes.subarray(start));
  let at = start + header.end;
  let isLast = false;
  while (!isLast) {
    const block = readBlockHeader(bytes, at);
    isLast = block.isLast;
    at = block.end;
  }
  if (header.hasChecksum) at += CHECKSUM_BYTES;
  if (at > bytes.length) throw new Malformed('a zstd frame ends within its checksum');
  return at;
}

/**
 * The largest size that the content of a whole frame can have, judging by its header or its blocks. @throws {Malformed}
 */
export function maxContentBytes(frame: Buffer): number {
  const { contentSize, maxBlockBytes, end } = readFrameHeader(frame);
  if (contentSize !== undefined) return Number(contentSize);
  let bytes = 0;
  let at = end;
  for (let isLast = false; !isLast; ) {
    const block = readBlockHeader(frame, at);
    bytes += block.type === BlockType.compressed ? maxBlockBytes : block.size;
    isLast = block.isLast;
    at = block.end;
  }
  return bytes;
}

interface BlockHeader {
  readonly type: number;
  /** Size of the block's data; for a single repeated byte, the number of repetitions. */
  readonly size: number;
  readonly isLast: boolean;
  /** Position after the block. */
  readonly end: number;
}

/** @throws {Malformed} if the block is incomplete */
function readBlockHeader(bytes: Buffer, position: number): BlockHeader {
  const start = position + BLOCK_HEADER_BYTES;
  if (start > bytes.length) throw new Malformed('a zstd frame ends without its last block');
  const field = bytes.readUIntLE(position, BLOCK_HEADER_BYTES);
  const type = (field >>> 1) & 3;
  const size = field >>> 3;
  const end = start + (type === BlockType.rle ? 1 : size);
  if (end > bytes.length) throw new Malformed('a zstd frame ends within a block');
  return { type, size, isLast: (field & 1) !== 0, end };
}

interface FrameHeader {
  readonly contentSize: bigint | undefined;
  readonly maxBlockBytes: number;
  readonly hasChecksum: boolean;
  /** Position of the first block. */
  readonly end: number;
}

/** @param bytes a frame, from its magic number on @throws {Malformed} */
export function readFrameHeader(bytes: Buffer): FrameHeader {
  const position = MAGIC_BYTES;
  const descriptor = bytes[position]!;
  if ((descriptor & 0x08) !== 0) throw new Malformed('a zstd frame has a reserved bit set');
  const isSingleSegment = (descriptor & 0x20) !== 0;
  const dictionaryBytes = [0, 1, 2, 4][descriptor & 3]!;
  const sizeFlag = descriptor >>> 6;
  const sizeBytes = sizeFlag === 0 ? (isSingleSegment ? 1 : 0) : 1 << sizeFlag;
  const dictionaryStart = position + 1 + (isSingleSegment ? 0 : 1);
  const sizeStart = dictionaryStart + dictionaryBytes;
  const end = sizeStart + sizeBytes;
  if (end > bytes.length) throw new Malformed('a zstd frame ends within its header');
  if (dictionaryBytes > 0 && bytes.readUIntLE(dictionaryStart, dictionaryBytes) !== 0) {
    throw new Malformed('a zstd frame needs a dictionary');
  }
  let contentSize: bigint | undefined;
  if (sizeBytes === 8) contentSize = bytes.readBigUInt64LE(sizeStart);
  else if (sizeBytes > 0) {
    contentSize = BigInt(bytes.readUIntLE(sizeStart, sizeBytes) + (sizeBytes === 2 ? 256 : 0));
  }
  const window = isSingleSegment ? contentSize! : windowBytes(bytes[position + 1]!);
  if (window > MAX_WINDOW_BYTES)
    throw new Malformed(`a zstd frame has a window of ${window} bytes, which is too large`);
  return {
    contentSize,
    maxBlockBytes: Math.min(Number(window), MAX_BLOCK_BYTES),
    hasChecksum: (descriptor & 0x04) !== 0,
    end,
  };
}

function windowBytes(descriptor: number): bigint {
  const base = 1n << BigInt(10 + (descriptor >>> 3));
  return base + (base >> 3n) * BigInt(descriptor & 7);
}
