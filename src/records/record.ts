import type { Offset } from '../model/ids.ts';

/** The timestamp of a record that has none. */
export const NO_TIMESTAMP = -1n;

/** A header of a record. Several headers may have the same key. */
export interface RecordHeader {
  readonly key: string;
  /** The key as it is stored, only if that is not valid UTF-8. It is written instead of `key`. */
  readonly keyBytes?: Buffer;
  readonly value: Buffer | null;
}

/** A record of a batch. Its buffers are views of the batch or of the decompressed records. Copy them to keep them. */
export interface Record {
  readonly offset: Offset;
  /** Milliseconds since 1970; -1 if there is none. With LogAppendTime, the time of the append. */
  readonly timestamp: bigint;
  /** The sequence number; -1 if the producer has no id. */
  readonly sequence: number;
  readonly key: Buffer | null;
  /** Null marks a tombstone in a compacted topic. */
  readonly value: Buffer | null;
  readonly headers: readonly RecordHeader[];
}
