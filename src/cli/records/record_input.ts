import type { ProducerRecord } from '../../client/producer/delivery.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { Misuse } from '../exit_codes.ts';
import type { LineReader } from './line_reader.ts';

/** The limit for the text between two delimiters, which is much larger than any record that a broker accepts. */
const MAX_PIECE_BYTES = 256 * 1024 * 1024;

/** Splits a stream of bytes at a delimiter. The rest after the last delimiter is also a piece, unless it is empty. */
export async function* splitStream(
  chunks: AsyncIterable<Buffer | string>,
  delimiter: Buffer,
): AsyncGenerator<Buffer | Misuse> {
  let rest: Buffer = Buffer.alloc(0);
  for await (const chunk of chunks) {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk;
    // The delimiter can only start here, because the bytes before were searched already.
    let from = Math.max(0, rest.length - delimiter.length + 1);
    rest = rest.length === 0 ? bytes : Buffer.concat([rest, bytes]);
    let start = 0;
    for (;;) {
      const at = rest.indexOf(delimiter, from);
      if (at < 0) break;
      yield rest.subarray(start, at);
      start = at + delimiter.length;
      from = start;
    }
    rest = rest.subarray(start);
    if (rest.length > MAX_PIECE_BYTES) {
      yield new Misuse(
        `The input has no delimiter within ${MAX_PIECE_BYTES} bytes: set the right one with -D`,
      );
      return;
    }
  }
  if (rest.length > 0) yield rest;
}

/** Options that apply to all records of an input. */
export interface InputOptions {
  /** The parts that are encoded with a schema afterwards. */
  readonly encodedParts?: readonly ('key' | 'value')[];
  readonly topic: string;
  readonly key: Buffer | null;
  readonly keyDelimiter: Buffer | undefined;
  readonly readLine?: LineReader | undefined;
  readonly partition: number | undefined;
  /** Whether a record in JSON goes to the partition that it names. */
  readonly keepsPartitions?: boolean;
  readonly headers: readonly { readonly key: string; readonly value: Buffer }[];
  readonly timestamp: bigint | undefined;
  /** Whether an empty value is a tombstone. */
  readonly areEmptyNull: boolean;
}

/**
 * Converts a piece of the input to a record.
 * @returns undefined for a blank line that should have a key
 */
export function pieceToRecord(piece: Buffer, options: InputOptions): ProducerRecord | Misuse | undefined {
  const { areEmptyNull, headers, keyDelimiter, partition, timestamp, topic } = options;
  let [key, value]: [Buffer | null, Buffer | null] = [options.key, piece];
  if (keyDelimiter !== undefined) {
    const at = piece.indexOf(keyDelimiter);
    if (at < 0) {
      if (/^[\t\r ]*$/.test(piece.toString('latin1'))) return undefined;
      return new Misuse(`there is no ${JSON.stringify(String(keyDelimiter))} between key and value (-K)`);
    }
    key = piece.subarray(0, at);
    value = piece.subarray(at + keyDelimiter.length);
  }
  const read = options.readLine?.(piece) ?? { value };
  if (failed(read)) return read;
  return {
    topic,
    key,
    headers,
    ...read,
    ...(areEmptyNull && read.value?.length === 0 && { value: null }),
    ...(partition !== undefined && { partition: asPartitionIndex(partition) }),
    ...(timestamp !== undefined && { timestamp }),
  };
}
