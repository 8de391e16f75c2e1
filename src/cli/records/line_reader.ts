/* Lines as Kafka's console producer reads them, with its properties, such as `parse.key=true`. */
import { failed } from '../../model/failure.ts';
import type { RecordHeader } from '../../records/record.ts';
import { Misuse } from '../exit_codes.ts';
import { parsePairs } from '../input/parse.ts';
import { isTrue } from './message_formatter.ts';

/** The parts of a record that a line has. */
export type LineReader = (
  line: Buffer,
) =>
  | { readonly key?: Buffer | null; readonly value: Buffer | null; readonly headers?: RecordHeader[] }
  | Misuse;

const DEFAULTS: Readonly<Record<string, string>> = {
  'key.separator': '\t',
  'headers.delimiter': '\t',
  'headers.separator': ',',
  'headers.key.separator': ':',
};

/** Properties that must not have the same text. */
const DIFFERENT = [
  ['headers.delimiter', 'headers.separator'],
  ['headers.delimiter', 'headers.key.separator'],
  ['headers.separator', 'headers.key.separator'],
  ...Object.keys(DEFAULTS).map(key => [key, 'null.marker']),
] as [string, string][];

// Texts have one character for each byte, so that lines keep bytes that are not UTF-8.
const byteText = (text: string | Buffer): string => Buffer.from(text).toString('latin1');

export function lineReader(pairs: readonly string[]): LineReader | Misuse {
  const given = parsePairs(pairs, '--reader-property');
  if (failed(given)) return given;
  const properties = { ...DEFAULTS, ...given };
  const same = DIFFERENT.find(([one, other]) => properties[one] === properties[other]);
  if (same !== undefined) return new Misuse(`${same.join(' and ')} must differ`);
  let betweenHeaders: RegExp;
  try {
    betweenHeaders = new RegExp(byteText(properties['headers.separator']!));
  } catch (error) {
    return new Misuse(`headers.separator must be a regular expression: ${(error as Error).message}`);
  }
  const marker = properties['null.marker'] === undefined ? undefined : byteText(properties['null.marker']);
  const bytesOf = (text: string | null) =>
    text === null || text === marker ? null : Buffer.from(text, 'latin1');

  /** The text before a separator and after it. With `ignore.error` and no separator, all of it is after. */
  const split = (text: string, separator: string): readonly [string | null, string] | Misuse => {
    const mark = byteText(properties[separator]!);
    const at = text.indexOf(mark);
    if (at >= 0) return [text.slice(0, at), text.slice(at + mark.length)];
    if (isTrue(properties['ignore.error'])) return [null, text];
    return new Misuse(`there is no ${JSON.stringify(properties[separator])} (${separator})`);
  };

  const headersOf = (text: string | null): RecordHeader[] | Misuse => {
    if (text === null || text === marker) return [];
    const items = text.split(betweenHeaders);
    // Java drops empty texts at the end.
    while (text !== '' && items.at(-1) === '') items.pop();
    const headers: RecordHeader[] = [];
    for (const item of items) {
      const pair = split(item, 'headers.key.separator');
      if (failed(pair)) return pair;
      const [key, value] = pair[0] === null ? [item, null] : pair;
      if (pair[0] === marker) return new Misuse('the key of a header is the null.marker');
      headers.push({ key: Buffer.from(key!, 'latin1').toString(), value: bytesOf(value) });
    }
    return headers;
  };

  const [hasHeaders, hasKey] = [isTrue(properties['parse.headers']), isTrue(properties['parse.key'])];
  return line => {
    const first = hasHeaders ? split(byteText(line), 'headers.delimiter') : ([null, byteText(line)] as const);
    if (failed(first)) return first;
    const second = hasKey ? split(first[1], 'key.separator') : ([null, first[1]] as const);
    if (failed(second)) return second;
    const headers = headersOf(first[0]);
    if (failed(headers)) return headers;
    return {
      ...(hasKey && { key: bytesOf(second[0]) }),
      ...(hasHeaders && { headers }),
      value: bytesOf(second[1]),
    };
  };
}
