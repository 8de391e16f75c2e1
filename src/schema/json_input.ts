/*
 * JSON that a user wants encoded. Numbers keep their digits, and each value knows its path, so that a value that does
 * not fit its type is refused by name instead of being converted.
 */

import { jsonTokens } from './json_text.ts';

const NUMBER = /^(-?\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,4}))?$/;
const NOT_FINITE: readonly string[] = ['"NaN"', '"Infinity"', '"-Infinity"'];

export class JsonInput {
  /** The way from the top, such as `items[0].price`; empty for the top. */
  readonly #path: string;
  /** The text of a scalar, or the bracket that opens an object or a list. */
  readonly #token: string;
  readonly #fields = new Map<string, JsonInput>();
  readonly #items: JsonInput[] = [];

  /** @throws {Error} if the text is not JSON, or an object has a field twice */
  static parse(text: string, path = ''): JsonInput {
    const json = text.replace(/^\uFEFF/, '');
    JSON.parse(json);
    const tokens = jsonTokens(json);
    let at = 1;
    return new JsonInput(path, tokens[0]!, () => tokens[at++]!);
  }

  private constructor(path: string, token: string, next: () => string) {
    this.#path = path;
    this.#token = token;
    if (token === '[') {
      for (let item = next(); item !== ']'; item = next())
        this.#items.push(new JsonInput(`${path}[${this.#items.length}]`, item, next));
    } else if (token === '{') {
      for (let key = next(); key !== '}'; key = next()) {
        const name = JSON.parse(key) as string;
        if (this.#fields.has(name)) throw new Error(`${this.pathOf(name)} is given twice`);
        this.#fields.set(name, new JsonInput(this.pathOf(name), next(), next));
      }
    }
  }

  get isNull(): boolean {
    return this.#token === 'null';
  }

  get isString(): boolean {
    return this.#token.startsWith('"');
  }

  get isList(): boolean {
    return this.#token === '[';
  }

  get isObject(): boolean {
    return this.#token === '{';
  }

  pathOf(field: string): string {
    return this.#path === '' ? field : `${this.#path}.${field}`;
  }

  /** The error for a value that is not what its type needs. */
  mustBe(expected: string): Error {
    const shown = this.isList ? 'a list' : this.isObject ? 'an object' : this.#token.slice(0, 60);
    return new Error(`${this.#path || 'it'} is ${shown}, but must be ${expected}`);
  }

  /** The error for a field that the type of this object lacks. */
  unknownField(name: string, type: { readonly name: string; readonly fields: readonly string[] }): Error {
    return new Error(
      `${this.pathOf(name)} is unknown: ${type.name} has no field "${name}", only ${type.fields.join(', ')}`,
    );
  }

  fields(): ReadonlyMap<string, JsonInput> {
    if (!this.isObject) throw this.mustBe('an object');
    return this.#fields;
  }

  items(): readonly JsonInput[] {
    if (!this.isList) throw this.mustBe('a list');
    return this.#items;
  }

  boolean(): boolean {
    if (this.#token !== 'true' && this.#token !== 'false') throw this.mustBe('true or false, without quotes');
    return this.#token === 'true';
  }

  string(): string {
    if (!this.isString) throw this.mustBe('a string');
    const text = JSON.parse(this.#token) as string;
    if (/\p{Surrogate}/u.test(text)) throw this.mustBe('Unicode text without unpaired surrogates');
    return text;
  }

  /** The key of a map's entry, as a value. */
  key(name: string): JsonInput {
    return JsonInput.parse(JSON.stringify(name), `a key of ${this.#path || 'the map'}`);
  }

  /** Reads a number, with or without quotes, times 10 to the `scale`. @returns undefined unless that is an integer */
  scaled(scale: number): bigint | undefined {
    const [, whole, fraction = '', exponent = '0'] = NUMBER.exec(this.#unquoted) ?? [];
    if (whole === undefined) return undefined;
    const digits = BigInt(whole + fraction);
    const shift = scale + Number(exponent) - fraction.length;
    const factor = 10n ** BigInt(Math.abs(shift));
    if (shift >= 0) return digits * factor;
    return digits % factor === 0n ? digits / factor : undefined;
  }

  /** Reads an integer, with or without quotes. */
  integer(bits: number, sign: 'signed' | 'unsigned'): bigint {
    const least = sign === 'signed' ? -(1n << BigInt(bits - 1)) : 0n;
    const most = least + (1n << BigInt(bits)) - 1n;
    const value = this.scaled(0);
    if (value === undefined || value < least || value > most)
      throw this.mustBe(`an integer from ${least} to ${most}`);
    return value;
  }

  /** Reads a floating-point number, with or without quotes. It may be rounded, but not to infinity or zero. */
  float(type: 'float' | 'double'): number {
    const text = this.#unquoted;
    const value = type === 'float' ? Math.fround(Number(text)) : Number(text);
    if (NOT_FINITE.includes(this.#token)) return value;
    if (NUMBER.test(text) && Number.isFinite(value) && (value !== 0 || this.scaled(0) === 0n)) return value;
    throw this.mustBe(`a number within the range of a ${type}`);
  }

  get #unquoted(): string {
    return this.isString ? this.#token.slice(1, -1) : this.#token;
  }
}
