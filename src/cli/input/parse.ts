import { type LogPosition, parseLogPosition, parseTimestamp } from '../../client/log_position.ts';
import { asPartitionIndex, type PartitionIndex } from '../../model/ids.ts';
import { Misuse } from '../exit_codes.ts';

/*
 * Parsers for arguments and options. For an invalid text they return a {@link Misuse} that says what is valid.
 */

const MAX_INT32 = 0x7fffffff;

/** @param what the name of the argument, for the error message */
export function parseCount(text: string, what: string, least = 1): number | Misuse {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= least && value <= MAX_INT32) return value;
  return new Misuse(`${what} is "${text}", but must be a whole number, ${least} or more`);
}

const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Reads a length of time such as `30m`. @returns milliseconds */
export function parseLength(text: string, what: string): number | Misuse {
  const [, count, unit] = /^(\d{1,9})([smhd])$/.exec(text) ?? [];
  if (count === undefined) return new Misuse(`${what} is "${text}": write it as 30m, 2h or 1d`);
  return Number(count) * UNIT_MS[unit!]!;
}

const UNIT_BYTES: Readonly<Record<string, number>> = {
  '': 1,
  k: 1e3,
  m: 1e6,
  g: 1e9,
  ki: 1024,
  mi: 1024 ** 2,
  gi: 1024 ** 3,
};
/** Fewer bytes a second are a forgotten unit. */
const LEAST_RATE = 1_000;

/** Reads a rate such as `10MB`. @returns bytes a second */
export function parseRate(text: string, what: string): number | Misuse {
  const [, count, unit] = /^(\d{1,15}(?:\.\d{1,9})?) ?((?:[kmg]i?)?)b?(?:\/s)?$/i.exec(text.trim()) ?? [];
  const rate = Math.round(Number(count) * UNIT_BYTES[unit?.toLowerCase() ?? '']!);
  if (rate >= LEAST_RATE && rate <= Number.MAX_SAFE_INTEGER) return rate;
  return new Misuse(`${what} is "${text}": write bytes a second, such as 10MB or 10000000, at least 1kB`);
}

/** Reads partition numbers such as `0,2-4`. */
export function parsePartitions(text: string): PartitionIndex[] | Misuse {
  const numbers = new Set<number>();
  for (const part of text.split(',')) {
    const match = /^(\d+)(?:-(\d+))?$/.exec(part.trim());
    const first = Number(match?.[1]);
    const last = Number(match?.[2] ?? match?.[1]);
    if (match === null || last < first || last - first > 100_000) {
      return new Misuse(`"${text}" is not a list of partitions: write it as 0,2-4`);
    }
    for (let number = first; number <= last; number++) numbers.add(number);
  }
  return [...numbers].sort((left, right) => left - right).map(asPartitionIndex);
}

/** Reads `key=value` pairs. If a key is repeated, its last value counts. */
export function parsePairs(pairs: readonly string[], option: string): Record<string, string> | Misuse {
  const result: Record<string, string> = {};
  for (const pair of pairs) {
    const at = pair.indexOf('=');
    if (at <= 0) return new Misuse(`${option} takes key=value, not "${pair}"`);
    result[pair.slice(0, at).trim()] = pair.slice(at + 1);
  }
  return result;
}

/** Reads a time as {@link parseTimestamp} does. */
export function parseTime(text: string, nowMs: number): bigint | Misuse {
  return (
    parseTimestamp(text, nowMs) ??
    new Misuse(
      `"${text}" is not a time: write 2024-01-31T12:00:00Z, milliseconds since 1970, or -15m for 15 minutes ago`,
    )
  );
}

/** Reads a position as {@link parseLogPosition} does. */
export function parsePosition(text: string, nowMs: number): LogPosition | Misuse {
  return (
    parseLogPosition(text, nowMs) ??
    new Misuse(
      `"${text}" is not a position: write start, end, an offset, +10 (ten after the start), -10 (ten before the end) or @time`,
    )
  );
}

/** Parses the ids of brokers, such as `1,2,3`. */
export function parseIds(text: string, option: string): number[] | Misuse {
  const ids = text.split(',').map(id => parseCount(id.trim(), `Each id in ${option}`, 0));
  return ids.find(id => id instanceof Misuse) ?? (ids as number[]);
}
