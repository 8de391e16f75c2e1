/*
 * Settings, and the functions that declare them in `tables/`. The type of a value follows from its declaration, and is
 * that of the property in `broker_settings.ts` and `topic_settings.ts`.
 */

/** The types of Kafka's ConfigDef. */
export type SettingType =
  | 'boolean'
  | 'string'
  | 'int'
  | 'short'
  | 'long'
  | 'double'
  | 'list'
  | 'class'
  | 'password';

type Importance = 'high' | 'medium' | 'low';

/** Kafka's update modes of broker settings. `cluster-wide` ones can be changed for one broker too. */
type UpdateMode = 'read-only' | 'per-broker' | 'cluster-wide';

/** The facts of a declaration. */
interface Facts {
  readonly importance: Importance;
  /** `read-only` without it. Settings of topics and groups can always change. */
  readonly update?: 'per-broker' | 'cluster-wide';
  /** Why the setting has no effect although it is accepted. Such settings are not in the typed settings. */
  readonly unused?: string;
  /** Kafka does not have this setting. */
  readonly ours?: true;
  /** Described only if it is set, as Kafka does with internal settings and some that are set at run time. */
  readonly hidden?: true;
  /** Full sentences, for DescribeConfigs and docs/reference/configuration.md. */
  readonly doc: string;
}

/** A declared setting. `Value` is the type that its text is parsed to. */
export interface Setting<Value = unknown> {
  readonly name: string;
  readonly type: SettingType;
  /** The default, as DescribeConfigs shows it; null for none. */
  readonly defaultText: string | null;
  readonly importance: Importance;
  readonly update: UpdateMode;
  readonly unused: string | undefined;
  readonly ours: boolean;
  readonly hidden: boolean;
  readonly doc: string;
  /** Follows "it must be" in error messages. */
  readonly allowed: string;
  /** Returns undefined if the text is not allowed. Spaces around it are ignored. */
  readonly parse: (text: string) => Value | undefined;
}

/** A setting whose type also tells the type of its value and whether it has an effect. */
export interface Entry<Value, InForce extends boolean> extends Setting<Value> {
  /** Exists only for the compiler. */
  readonly types?: { readonly value: Value; readonly inForce: InForce };
}

export type Table = Readonly<Record<string, Setting>>;

/** The type of a setting's value; includes undefined if the setting has no default. */
export type ValueOf<S> = S extends { readonly types?: { readonly value: infer Value } } ? Value : never;

type Built<Value, F extends Facts> = Entry<Value, F extends { unused: string } ? false : true>;
type OrNone<Value, Default> = Default extends null ? Value | undefined : Value;

/** The largest 64-bit number: Kafka's value for "never" and "no limit". */
export const MAX_LONG = '9223372036854775807';
/** The largest 32-bit number. */
export const MAX_INT = 2_147_483_647;

/** Declares a table of settings: each gets the name of its key. */
export function table<T extends Record<string, Setting>>(entries: T): Readonly<T> {
  for (const [name, setting] of Object.entries(entries)) (setting as { name: string }).name = name;
  return entries;
}

interface Parser<Value> {
  readonly allowed: string;
  readonly parse: (text: string) => Value | undefined;
}

/** A setting with its own parser. */
export function custom<Value, const Default extends string | null, const F extends Facts>(
  type: SettingType,
  defaultText: Default,
  parser: Parser<Value>,
  facts: F,
): Built<OrNone<Value, Default>, F> {
  return {
    name: '',
    type,
    defaultText,
    importance: facts.importance,
    update: facts.update ?? 'read-only',
    unused: facts.unused,
    ours: facts.ours ?? false,
    hidden: facts.hidden ?? false,
    doc: facts.doc,
    allowed: parser.allowed,
    parse: parser.parse as (text: string) => OrNone<Value, Default> | undefined,
  };
}

export function boolean<const F extends Facts>(defaultValue: boolean, facts: F) {
  return custom('boolean', String(defaultValue), { allowed: 'true or false', parse: parseBoolean }, facts);
}

interface NumberFacts extends Facts {
  readonly atLeast?: number;
  readonly atMost?: number;
  /** Another allowed value, outside of the range. */
  readonly also?: number;
}

/** 32 bits. */
export function int<const Default extends number | null, const F extends NumberFacts>(
  defaultValue: Default,
  facts: F,
) {
  return numeric('int', defaultValue, facts);
}

/** 16 bits. */
export function short<const Default extends number | null, const F extends NumberFacts>(
  defaultValue: Default,
  facts: F,
) {
  return numeric('short', defaultValue, facts);
}

/** 64 bits, but parsed to a number: all are thresholds, and none above 2^53 is ever reached. */
export function long<const Default extends number | string | null, const F extends NumberFacts>(
  defaultValue: Default,
  facts: F,
) {
  return numeric('long', defaultValue, facts);
}

export function double<const Default extends number | string, const F extends NumberFacts>(
  defaultValue: Default,
  facts: F,
) {
  return numeric('double', defaultValue, facts);
}

export function string<
  const Default extends string | null,
  const F extends Facts & { readonly nonEmpty?: true },
>(defaultText: Default, facts: F) {
  const parse = (text: string) => (facts.nonEmpty && text.trim() === '' ? undefined : text.trim());
  const allowed = facts.nonEmpty ? 'a text that is not empty' : 'a text';
  return custom('string', defaultText, { allowed, parse }, facts);
}

/** One of a few words. With `anyCase` upper and lower case are the same, and the value has the case of `words`. */
export function oneOf<const Word extends string, const F extends Facts & { readonly anyCase?: true }>(
  words: readonly Word[],
  defaultText: NoInfer<Word>,
  facts: F,
): Built<Word, F> {
  const fold = (word: string) => (facts.anyCase ? word.toLowerCase() : word);
  const parse = (text: string) => words.find(word => fold(word) === fold(text.trim()));
  return custom<Word, string, F>(
    'string',
    defaultText,
    { allowed: `one of ${words.join(', ')}`, parse },
    facts,
  );
}

interface ListFacts extends Facts {
  /** The allowed words; all without it. */
  readonly of?: readonly string[];
  readonly nonEmpty?: true;
}

/** Parts separated by commas. Repeated parts are removed, and empty parts are not allowed. */
export function list<const Default extends string | null, const F extends ListFacts>(
  defaultText: Default,
  facts: F,
) {
  const { of: words, nonEmpty } = facts;
  const parse = (text: string): readonly string[] | undefined => {
    const parts = [...new Set(splitList(text))];
    if (nonEmpty && parts.length === 0) return undefined;
    return parts.every(part => part !== '' && (words?.includes(part) ?? true)) ? parts : undefined;
  };
  const what = words === undefined ? 'a list of texts' : `a list of ${words.join(', ')}`;
  const allowed = `${what}, separated by commas${nonEmpty ? ' and not empty' : ''}`;
  return custom('list', defaultText, { allowed, parse }, facts);
}

/** The name of a Java class. It stays a text, because classes can't be loaded. */
export function className<const Default extends string | null, const F extends Facts>(
  defaultText: Default,
  facts: F,
) {
  return custom('class', defaultText, { allowed: 'the name of a class', parse: text => text.trim() }, facts);
}

/** A secret, which is never shown. */
export function password<const F extends Facts>(facts: F) {
  return custom('password', null, { allowed: 'a text', parse: text => text.trim() }, facts);
}

/** Looks up a key from a file or a client. Inherited properties such as `constructor` are not entries. */
export function entryOf<T>(entries: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(entries, key) ? entries[key] : undefined;
}

/** Splits at commas and removes spaces; an empty text has no parts. */
export function splitList(text: string): string[] {
  const trimmed = text.trim();
  return trimmed === '' ? [] : trimmed.split(/\s*,\s*/);
}

type NumberType = 'int' | 'short' | 'long' | 'double';

function numeric<const Default extends number | string | null, const F extends NumberFacts>(
  type: NumberType,
  defaultValue: Default,
  facts: F,
): Built<OrNone<number, Default>, F> {
  const { atLeast = -Infinity, atMost = Infinity, also } = facts;
  const parse = (text: string) => {
    const value = type === 'double' ? parseDouble(text) : parseInteger(text, INTEGER_BITS[type]);
    if (value === undefined) return undefined;
    return value === also || (value >= atLeast && value <= atMost) ? value : undefined;
  };
  const defaultText = defaultValue === null ? null : String(defaultValue);
  const parser = { allowed: allowedNumber(type, facts), parse };
  return custom<number, string | null, F>(type, defaultText, parser, facts) as Built<
    OrNone<number, Default>,
    F
  >;
}

/** More than any 64-bit number needs. Longer texts are refused without parsing them. */
const MAX_INTEGER_CHARACTERS = 40;
const INTEGER_BITS = { short: 16, int: 32, long: 64 } as const;

function parseInteger(text: string, bits: number): number | undefined {
  const trimmed = text.trim();
  if (trimmed.length > MAX_INTEGER_CHARACTERS || !/^[+-]?\d+$/.test(trimmed)) return undefined;
  const value = Number(trimmed);
  const bound = 2 ** (bits - 1);
  if (Number.isSafeInteger(value)) return value >= -bound && value < bound ? value : undefined;
  return BigInt.asIntN(bits, BigInt(trimmed)) === BigInt(trimmed) ? value : undefined;
}

function parseDouble(text: string): number | undefined {
  const trimmed = text.trim();
  return /^[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d+)?$/.test(trimmed) ? Number(trimmed) : undefined;
}

function allowedNumber(type: NumberType, { atLeast, atMost, also }: NumberFacts): string {
  const kind = type === 'double' ? 'a number' : 'a whole number';
  const bits = type === 'int' || type === 'short' ? INTEGER_BITS[type] : undefined;
  const low = atLeast ?? (bits && -(2 ** (bits - 1)));
  const high = atMost ?? (bits && 2 ** (bits - 1) - 1);
  let range = '';
  if (low !== undefined) range = high === undefined ? ` of ${low} or more` : ` from ${low} to ${high}`;
  else if (type === 'long') range = ' of 64 bits';
  return `${kind}${range}${also === undefined ? '' : `, or ${also}`}`;
}

function parseBoolean(text: string): boolean | undefined {
  const word = text.trim().toLowerCase();
  if (word === 'true') return true;
  return word === 'false' ? false : undefined;
}
