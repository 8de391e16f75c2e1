import { uncompress } from 'snappyjs';
import { Malformed } from '../../protocol/malformed.ts';

/*
 * Checks of Snappy blocks, and the decoder for systems where the native module can't be loaded. A block starts with the
 * size of its uncompressed content (an unsigned varint). Its elements follow: literals, and copies of earlier bytes.
 */

/** The largest factor by which a block can grow: a copy of three bytes stands for 64. */
const MAX_GROWTH = 22;
/** The kinds of elements, in the two low bits of their first byte. Copies have offsets of 1, 2 or 4 bytes. */
const Element = { literal: 0, copy1: 1, copy2: 2 } as const;
/** A literal of more bytes has its length in up to four bytes of its own. */
const MAX_SHORT_LITERAL = 60;

/** The uncompressed size that a block declares, and the position of its first element. */
function readLength(block: Buffer): { readonly start: number; readonly length: number } {
  let length = 0;
  for (let at = 0, scale = 1; at < 5; at++, scale *= 128) {
    const byte = block[at];
    if (byte === undefined) break;
    length += (byte & 0x7f) * scale;
    if (byte < 0x80) return { start: at + 1, length };
  }
  throw new Malformed('a snappy block has no length');
}

/**
 * The uncompressed size that a block declares.
 * @throws {Malformed} if the block is too small for that
 */
export function snappyLength(block: Buffer): number {
  const { start, length } = readLength(block);
  if (length > (block.length - start) * MAX_GROWTH) {
    throw new Malformed(`a snappy block of ${block.length} bytes declares ${length} bytes of content`);
  }
  return length;
}

/**
 * Decompresses a block.
 * @throws {Malformed}
 */
export function decodeSnappyBlock(block: Buffer): Buffer {
  checkElements(block);
  try {
    return uncompress(block);
  } catch (error) {
    throw new Malformed((error as Error).message);
  }
}

/**
 * Checks what snappyjs does not. It pads or truncates content to the declared size, and takes lengths and offsets of
 * four bytes as signed, which can make it loop forever.
 */
function checkElements(block: Buffer): void {
  const { start, length } = readLength(block);
  let at = start;
  let contentBytes = 0;
  const read = (bytes: number): number => {
    if (at + bytes > block.length) throw new Malformed('a snappy block ends within an element');
    at += bytes;
    return block.readUIntLE(at - bytes, bytes);
  };
  while (at < block.length) {
    const tag = block[at++]!;
    const kind = tag & 3;
    let count = (tag >>> 2) + 1;
    if (kind === Element.literal) {
      if (count > MAX_SHORT_LITERAL) count = read(count - MAX_SHORT_LITERAL) + 1;
      at += count;
    } else if (kind === Element.copy1) {
      count = ((tag >>> 2) & 7) + 4;
      at += 1;
    } else if (kind === Element.copy2) at += 2;
    else if (read(4) > contentBytes) throw new Malformed('a snappy copy starts before its block');
    contentBytes += count;
  }
  if (at > block.length) throw new Malformed('a snappy block ends within an element');
  if (contentBytes !== length) {
    throw new Malformed(`a snappy block holds ${contentBytes} bytes, not the ${length} that it declares`);
  }
}
