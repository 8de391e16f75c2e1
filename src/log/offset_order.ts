import { assert } from '../model/assert.ts';
import type { Offset } from '../model/ids.ts';

interface LogOffsets {
  readonly name: string;
  readonly logStartOffset: Offset;
  readonly lastStableOffset: Offset;
  readonly highWatermark: Offset;
  readonly endOffset: Offset;
}

/** Asserts that log start ≤ last stable offset ≤ high watermark ≤ end. */
export function assertOffsetOrder(log: LogOffsets): void {
  const { logStartOffset, lastStableOffset, highWatermark, endOffset } = log;
  if (logStartOffset <= lastStableOffset && lastStableOffset <= highWatermark && highWatermark <= endOffset)
    return;
  assert(
    false,
    `the offsets of ${log.name} are out of order: log start ${logStartOffset}, last stable offset ${lastStableOffset}, high watermark ${highWatermark}, end ${endOffset}`,
  );
}
