/* Works on the text of JSON, because JSON.parse would turn large numbers into doubles and lose digits. */

import type { FieldValue } from './compare_text.ts';

/** The possible first characters of JSON. */
const JSON_START = /^\s*[[{"\-\d tfn]/;
/** The number of digits that a double always represents exactly. */
const EXACT_DIGITS = 15;
/** Matches strings and numbers. */
const TOKENS = /"(?:[^"\\]|\\.)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;
const STRINGS_AND_SPACES = /"(?:[^"\\]|\\.)*"|\s+/g;
const VALUES_AND_BRACKETS = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]]|[^\s,:{}[\]"]+/g;

export function isJson(text: string): boolean {
  if (!JSON_START.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** Splits valid JSON into its names, scalars and brackets. */
export function jsonTokens(json: string): string[] {
  return json.match(VALUES_AND_BRACKETS) ?? [];
}

/** Puts large integers in quotes, so that parsers of 64-bit fields get all digits. */
export function quoteLargeNumbers(json: string): string {
  return json.replace(TOKENS, token => (isLargeInteger(token) ? `"${token}"` : token));
}

function isLargeInteger(token: string): boolean {
  return token.length > EXACT_DIGITS && /^-?\d+$/.test(token);
}

/**
 * Finds a nested field. Its text has numbers as they are written, strings without quotes, and other values as JSON.
 * @param json valid JSON
 * @param path names of fields, and indexes of arrays; `length` at the end is the length of an array
 * @param isCompact whether to remove the spaces between the parts of objects and lists
 * @returns undefined if there is no such field
 */
export function findField(
  json: string,
  path: readonly string[],
  { isCompact = false }: { readonly isCompact?: boolean } = {},
): FieldValue | undefined {
  const reader = new JsonReader(json);
  for (const [at, name] of path.entries()) {
    if (name === 'length' && at === path.length - 1 && reader.isAtArray)
      return { text: String((JSON.parse(reader.value()) as unknown[]).length), isNumber: true };
    if (!reader.enter(name)) return undefined;
  }
  const text = reader.value();
  if (text.startsWith('"')) return { text: JSON.parse(text) as string, isNumber: false };
  const isNumber = /^[-\d]/.test(text);
  return { text: isCompact && !isNumber ? compactJson(text) : text, isNumber };
}

/** Removes the spaces between the parts of JSON, and writes its strings as JSON.stringify does. */
function compactJson(json: string): string {
  return json.replace(STRINGS_AND_SPACES, part =>
    part.startsWith('"') ? JSON.stringify(JSON.parse(part)) : '',
  );
}

/** Reads valid JSON without parsing its values. */
class JsonReader {
  readonly #json: string;
  #at = 0;

  constructor(json: string) {
    this.#json = json;
    this.#skipSpace();
  }

  get isAtArray(): boolean {
    return this.#json[this.#at] === '[';
  }

  /**
   * Moves to the value of a field or at an array index. If an object has the field twice, the last one counts, as in
   * JSON.parse.
   * @returns false if there is none
   */
  enter(name: string): boolean {
    const open = this.#json[this.#at];
    if (open !== '{' && open !== '[') return false;
    this.#at++;
    this.#skipSpace();
    let found: number | undefined;
    for (let index = 0; this.#json[this.#at] !== (open === '{' ? '}' : ']'); index++) {
      const key = open === '{' ? this.#key() : String(index);
      if (key === name) found = this.#at;
      this.value();
      this.#skipSpace();
      if (this.#json[this.#at] === ',') this.#at++;
      this.#skipSpace();
    }
    if (found !== undefined) this.#at = found;
    return found !== undefined;
  }

  #key(): string {
    const key = JSON.parse(this.value()) as string;
    this.#skipSpace();
    // Skip the colon.
    this.#at++;
    this.#skipSpace();
    return key;
  }

  /** Reads the text of the next value. */
  value(): string {
    const start = this.#at;
    let depth = 0;
    do {
      const character = this.#json[this.#at];
      if (character === '"') this.#skipString();
      else {
        if (character === '{' || character === '[') depth++;
        if (character === '}' || character === ']') depth--;
        this.#at++;
      }
      // Numbers, `true`, `false` and `null` end at the next delimiter.
    } while (this.#at < this.#json.length && (depth > 0 || !this.#isEnd()));
    return this.#json.slice(start, this.#at).trim();
  }

  #isEnd(): boolean {
    const character = this.#json[this.#at]!;
    return ',}]:'.includes(character) || '"}]'.includes(this.#json[this.#at - 1]!);
  }

  #skipString(): void {
    this.#at++;
    while (this.#json[this.#at] !== '"') this.#at += this.#json[this.#at] === '\\' ? 2 : 1;
    this.#at++;
  }

  #skipSpace(): void {
    while (' \n\r\t'.includes(this.#json[this.#at] ?? 'x')) this.#at++;
  }
}
