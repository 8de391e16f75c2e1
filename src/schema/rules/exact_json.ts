/* JSON that is printed as it was read: numbers keep their digits, and objects their order. */

import { jsonTokens } from '../json_text.ts';

export class Digits {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

export type ExactObject = ReadonlyMap<string, ExactJson>;
export type ExactJson = string | boolean | null | Digits | readonly ExactJson[] | ExactObject;

export const isObject = (json: ExactJson | undefined): json is ExactObject => json instanceof Map;
export const isList = (json: ExactJson | undefined): json is readonly ExactJson[] => Array.isArray(json);

/** Java's parsers allow comments. @throws {Error} if the text is not JSON */
export function parseExact(text: string): ExactJson {
  const json = text
    .replace(/^\uFEFF/, '')
    .replace(/("[^"\\]*(?:\\.[^"\\]*)*")|\/\/.*|\/\*[\s\S]*?\*\//g, '$1');
  try {
    JSON.parse(json);
  } catch (error) {
    throw new Error(`it is not JSON (${(error as Error).message})`);
  }
  const tokens = jsonTokens(json);
  let at = 0;
  const read = (): ExactJson => {
    const token = tokens[at++]!;
    if (token !== '[' && token !== '{') return /^[-\d]/.test(token) ? new Digits(token) : JSON.parse(token);
    const [items, entries] = [[] as ExactJson[], new Map<string, ExactJson>()];
    while (tokens[at] !== ']' && tokens[at] !== '}') {
      if (token === '[') items.push(read());
      else entries.set(read() as string, read());
    }
    at++;
    return token === '[' ? items : entries;
  };
  return read();
}

export function printExact(json: ExactJson): string {
  if (json instanceof Digits) return json.text;
  if (isList(json)) return `[${json.map(printExact).join(',')}]`;
  if (!isObject(json)) return JSON.stringify(json);
  return `{${Array.from(json, ([key, value]) => `${JSON.stringify(key)}:${printExact(value)}`).join(',')}}`;
}

export function withSortedKeys<Json extends ExactJson>(json: Json): Json {
  if (isList(json)) return json.map(withSortedKeys) as unknown as Json;
  if (!isObject(json)) return json;
  const keys = [...json.keys()].sort();
  return new Map(keys.map(key => [key, withSortedKeys(json.get(key)!)])) as unknown as Json;
}
