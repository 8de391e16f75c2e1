import type { ProducerRecord } from '../../client/producer/delivery.ts';
import { failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { typographicQuotesIn } from '../../model/typographic_quotes.ts';
import { compareNumbers } from '../../schema/compare_text.ts';
import { findField, jsonTokens } from '../../schema/json_text.ts';
import { Misuse } from '../exit_codes.ts';
import type { InputOptions } from './record_input.ts';
import { asText } from './record_text.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The names of fields in `kcat -J`, with the names used here. */
const OTHER_NAMES: Readonly<Record<string, string>> = { payload: 'value', ts: 'timestamp' };

/** The fields of `consume -o json`, the console's export and `kcat -J`. Some, such as the offset, are accepted and ignored. */
const KNOWN: ReadonlySet<string> = new Set([
  ...['key', 'keyEncoding', 'value', 'valueEncoding', 'keyStored', 'valueStored', 'headers', 'timestamp'],
  ...['keyForm', 'valueForm', 'topic', 'partition', 'offset', 'tstype', 'broker'],
]);

/** The console's export has such timestamps. */
const ISO_TIME = /^\+?\d{4,6}-\d\d-\d\dT[\d:.]+Z$/;
const HEX = /^(?:[\da-f]{2})*$/i;
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}(?:==)?|[A-Za-z0-9+/]{3}=?)?$/;

/**
 * Reads a record in the JSON format of `consume -o json` or `kcat -J`. A missing key, timestamp or headers are taken
 * from the options.
 * @returns undefined for a blank line
 */
export function jsonToRecord(line: Buffer, options: InputOptions): ProducerRecord | Misuse | undefined {
  const text = asText(line)?.replace(/^\uFEFF/, '');
  if (text === undefined) return new Misuse('it is not valid UTF-8: save the file as UTF-8');
  if (text.trim() === '') return undefined;
  const fields = readFields(text);
  if (failed(fields)) return fields;
  const key = 'key' in fields ? partOf(fields, 'key', options) : options.key;
  if (failed(key)) return key;
  const value = partOf(fields, 'value', options);
  if (failed(value)) return value;
  const headers = 'headers' in fields ? headersOf(fields['headers'], text) : options.headers;
  if (failed(headers)) return headers;
  const problem = wholeNumberProblem(fields, 'timestamp', -1) ?? wholeNumberProblem(fields, 'partition', 0);
  if (problem !== undefined) return problem;
  const { keepsPartitions = false, topic } = options;
  const partition = keepsPartitions ? (fields['partition'] as number | undefined) : options.partition;
  if (keepsPartitions && partition === undefined) {
    return new Misuse('it has no "partition", which --keep-partitions needs');
  }
  // The timestamp -1 means that the record has none.
  const ownTime = ((fields['timestamp'] as number | undefined) ?? -1) < 0 ? undefined : fields['timestamp'];
  const timestamp = options.timestamp ?? (ownTime === undefined ? undefined : BigInt(ownTime as number));
  return {
    topic,
    key,
    value,
    headers,
    ...(partition !== undefined && { partition: asPartitionIndex(partition) }),
    ...(timestamp !== undefined && { timestamp }),
  };
}

function readFields(text: string): Fields | Misuse {
  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (error) {
    const cause = typographicQuotesIn(text) ?? `is not valid JSON: ${(error as Error).message}`;
    return new Misuse(`it ${cause}`);
  }
  if (typeof json !== 'object' || json === null || Array.isArray(json))
    return new Misuse('it is not a JSON object');
  const fields: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(json)) {
    const ownName = OTHER_NAMES[name] ?? name;
    if (!KNOWN.has(ownName)) {
      const meant = [...KNOWN, ...Object.keys(OTHER_NAMES)].find(
        known => known.toLowerCase() === name.trim().toLowerCase(),
      );
      const hint = meant === undefined ? '' : `, but "${meant}"`;
      return new Misuse(`a record has no field "${name}"${hint}`);
    }
    if (ownName in fields) return new Misuse(`it has both "${ownName}" and "${name}"`);
    const isJson = (ownName === 'key' || ownName === 'value') && typeof value !== 'string';
    fields[ownName] = (isJson ? preciseJson(text, [name]) : undefined) ?? value;
  }
  if (!('value' in fields)) return new Misuse('it has no "value" (use null for a tombstone)');
  const { timestamp } = fields;
  const ms = typeof timestamp === 'string' && ISO_TIME.test(timestamp) ? Date.parse(timestamp) : Number.NaN;
  if (!Number.isNaN(ms)) fields['timestamp'] = ms;
  return fields;
}

/** The source of a field that has a fraction with more digits than a double; otherwise undefined. */
function preciseJson(line: string, path: readonly string[]): string | undefined {
  if (!/[\d.]{17}|e-\d{3}/i.test(line)) return undefined;
  const { text } = findField(line, path, { isCompact: true })!;
  const isRounded = (token: string) =>
    /^-?\d+(\.|e-)/i.test(token) && compareNumbers(token, String(Number(token))) !== 0;
  return jsonTokens(text).some(isRounded) ? text : undefined;
}

/** A part that was decoded for the export keeps its stored bytes, unless it is to be encoded again. */
function partOf(
  fields: Fields,
  name: 'key' | 'value',
  { encodedParts = [] }: InputOptions,
): Buffer | null | Misuse {
  const stored = fields[`${name}Stored`];
  const form = fields[`${name}Form`];
  if (form === 'avro' || form === 'protobuf') {
    if (encodedParts.includes(name)) return bytesOf({ [name]: fields[name] }, name);
    if (stored === undefined)
      return new Misuse(`"${name}" is decoded ${form} without its bytes: encode it with --${name}-subject`);
  }
  if (stored === undefined || encodedParts.includes(name)) return bytesOf(fields, name);
  return typeof stored === 'string' && BASE64.test(stored)
    ? Buffer.from(stored, 'base64')
    : new Misuse(`"${name}Stored" is not valid base64`);
}

/** Returns the bytes of a text, which may be in base64. Other values become JSON. */
function bytesOf(fields: Fields, name: 'key' | 'value'): Buffer | null | Misuse {
  const value = fields[name];
  const encoding = fields[`${name}Encoding`];
  if (encoding !== undefined && encoding !== 'base64') {
    return new Misuse(`"${name}Encoding" is ${JSON.stringify(encoding)}, but must be "base64"`);
  }
  if (value === null) return null;
  const form = fields[`${name}Form`];
  if (form === 'hex') {
    const digits = typeof value === 'string' ? value.replace(/\s/g, '') : '-';
    return HEX.test(digits) ? Buffer.from(digits, 'hex') : new Misuse(`"${name}" is not valid hex`);
  }
  if (form !== undefined && form !== 'base64')
    return new Misuse(`"${name}Form" is ${JSON.stringify(form)}, but must be "hex" or "base64"`);
  if ((encoding ?? form) === 'base64') {
    if (typeof value !== 'string' || !BASE64.test(value)) return new Misuse(`"${name}" is not valid base64`);
    return Buffer.from(value, 'base64');
  }
  if (typeof value === 'string') return Buffer.from(value);
  let isExact = true;
  const json = JSON.stringify(value, (_, each: unknown) => {
    if (typeof each === 'number' && Math.abs(each) > Number.MAX_SAFE_INTEGER) isExact = false;
    return each;
  });
  if (isExact) return Buffer.from(json);
  return new Misuse(`"${name}" has a number that would be rounded: write the ${name} as text, in quotes`);
}

/** Reads headers from a list of objects with key and value, or from kcat's list of alternating names and values. */
function headersOf(list: unknown, line: string): { key: string; value: Buffer | null }[] | Misuse {
  const problem = new Misuse('"headers" must be a list such as [{"key":"name","value":"text"}]');
  if (!Array.isArray(list)) return problem;
  const isFlat = list.length % 2 === 0 && typeof list[0] === 'string';
  const pairs: unknown[] = isFlat
    ? Array.from({ length: list.length / 2 }, (_, at) => ({ key: list[2 * at], value: list[2 * at + 1] }))
    : list;
  const headers: { key: string; value: Buffer | null }[] = [];
  for (const [at, pair] of pairs.entries()) {
    if (typeof pair !== 'object' || pair === null) return problem;
    const { name: key, ...rest } = pair as Fields;
    const fields: Fields = { key, ...rest };
    const isKnown =
      (key === undefined || !('key' in rest)) &&
      Object.keys(fields).every(name => ['key', 'value', 'valueEncoding', 'valueForm'].includes(name));
    if (!isKnown || typeof fields['key'] !== 'string' || !('value' in fields)) return problem;
    const value = headerValue(fields, line, isFlat ? [String(2 * at + 1)] : [String(at), 'value']);
    if (failed(value)) return new Misuse(`in the header "${fields['key']}", ${value.message}`);
    headers.push({ key: fields['key'], value });
  }
  return headers;
}

/** @param path the place of the value in the line's list of headers */
function headerValue(fields: Fields, line: string, path: readonly string[]): Buffer | null | Misuse {
  const { value } = fields;
  const isJson = value !== null && typeof value !== 'string';
  const precise = isJson ? preciseJson(line, ['headers', ...path]) : undefined;
  return bytesOf({ ...fields, value: precise ?? value }, 'value');
}

function wholeNumberProblem(fields: Fields, name: string, least: number): Misuse | undefined {
  const value = fields[name];
  if (value === undefined || (Number.isSafeInteger(value) && (value as number) >= least)) return undefined;
  const unit = name === 'timestamp' ? ' of milliseconds since 1970' : '';
  return new Misuse(`"${name}" is ${JSON.stringify(value)}, but must be a whole number${unit}`);
}
