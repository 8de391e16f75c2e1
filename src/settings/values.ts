import type { Setting, Table } from './setting.ts';
import type { Values } from './tables.ts';

/** The settings that were set: their texts by name. */
export type Properties = ReadonlyMap<string, string>;

/** A problem with the values of one or more settings. */
export interface Problem {
  readonly keys: readonly string[];
  /** A description of the problem, with the values that are allowed. */
  readonly text: string;
}

interface ReadValues<T extends Table> {
  /** All settings of the table. A value that is not allowed is replaced by the default. */
  readonly values: Values<T>;
  readonly problems: readonly Problem[];
}

/**
 * Parses the values of a table.
 * @param derived defaults that follow from other settings; they replace those of the table
 */
export function readValues<T extends Table>(
  table: T,
  properties: Properties,
  derived: Properties = new Map(),
): ReadValues<T> {
  // V8 would make a new hidden class for each field of a plain object.
  const values: Record<string, unknown> = Object.create(null);
  const problems: Problem[] = [];
  for (const setting of Object.values(table)) {
    const text = properties.get(setting.name);
    let value = text === undefined ? undefined : setting.parse(text);
    if (text !== undefined && value === undefined) {
      problems.push({ keys: [setting.name], text: notAllowed(setting, text) });
    }
    if (value === undefined) {
      const derivedText = derived.get(setting.name);
      value = derivedText === undefined ? defaultOf(setting) : setting.parse(derivedText);
    }
    values[setting.name] = value;
  }
  return { values: values as Values<T>, problems };
}

/** The defaults of the tables: most settings have them whenever a node reads its settings. */
const parsedDefaults = new WeakMap<Setting, unknown>();

function defaultOf(setting: Setting): unknown {
  const { defaultText } = setting;
  if (defaultText === null) return undefined;
  if (!parsedDefaults.has(setting)) parsedDefaults.set(setting, setting.parse(defaultText));
  return parsedDefaults.get(setting);
}

/** The message for a value that is not allowed. */
export function notAllowed(setting: Setting, text: string, name = setting.name): string {
  const value = setting.type === 'password' ? HIDDEN : shorten(withoutLogin(text));
  return `${name}=${value} is not allowed: it must be ${setting.allowed}`;
}

/** The value of an unknown key for messages: hidden if it may be a secret. */
export function shownOfKey(key: string, text: string): string {
  const secret = /password|passphrase|secret|credential|certificate|jaas|token|auth|admin|url|\.key\b/i;
  return secret.test(key) ? HIDDEN : shorten(text);
}

const HIDDEN = '[hidden]';
const MAX_SHOWN_CHARACTERS = 200;

/** Hides the user names and passwords in addresses. */
export function withoutLogin(text: string): string {
  return text.replace(/\/\/[^\s,]*@/g, `//${HIDDEN}@`);
}

/** Shortens a text from a client or a file for messages. */
export function shorten(text: string): string {
  return text.length > MAX_SHOWN_CHARACTERS ? `${text.slice(0, MAX_SHOWN_CHARACTERS)}…` : text;
}

/** A topic's own settings, and the defaults for the others. */
export function withDefaults(own: Properties, defaults: Properties): Properties {
  return own.size === 0 ? defaults : new Map([...defaults, ...own]);
}
