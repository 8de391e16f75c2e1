/** Adjacent chunks below this size are merged: copying them costs less than handing each to the system. */
const SMALL_CHUNK_BYTES = 4_096;

const NONE: readonly Uint8Array[] = [];

/** Merges small chunks with their neighbours. */
export function mergeSmallChunks(chunks: readonly Uint8Array[]): readonly Uint8Array[] {
  if (chunks.length === 1 && chunks[0]!.length > 0) return chunks;
  const merged: Uint8Array[] = [];
  for (let start = 0; start < chunks.length; ) {
    let end = start;
    let size = 0;
    while (end < chunks.length && chunks[end]!.length < SMALL_CHUNK_BYTES) size += chunks[end++]!.length;
    if (end - start >= 2) {
      if (size > 0) merged.push(joined(chunks, start, end, size));
      start = end;
    } else {
      if (chunks[start]!.length > 0) merged.push(chunks[start]!);
      start++;
    }
  }
  return merged;
}

function joined(chunks: readonly Uint8Array[], start: number, end: number, size: number): Uint8Array {
  const bytes = Buffer.allocUnsafe(size);
  let at = 0;
  for (let index = start; index < end; index++) {
    bytes.set(chunks[index]!, at);
    at += chunks[index]!.length;
  }
  return bytes;
}

/** The chunks without their first `count` bytes. */
export function after(chunks: readonly Uint8Array[], count: number): readonly Uint8Array[] {
  let skipped = 0;
  let left = count;
  while (skipped < chunks.length && left >= chunks[skipped]!.length) left -= chunks[skipped++]!.length;
  if (skipped === chunks.length) return NONE;
  if (left === 0) return skipped === 0 ? chunks : chunks.slice(skipped);
  return [chunks[skipped]!.subarray(left), ...chunks.slice(skipped + 1)];
}
