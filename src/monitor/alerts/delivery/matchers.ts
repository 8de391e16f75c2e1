import { RE2JS } from 're2js';
import type { Labels } from '../../metric.ts';

/** `label=value` or `label!=value`; with `=~` and `!~` a regular expression that must match the whole value. */
export interface Matcher {
  readonly name: string;
  readonly value: string;
  readonly isRegex: boolean;
  readonly isEqual: boolean;
}

/** Compiled regular expressions. */
const patterns = new WeakMap<Matcher, (text: string) => boolean>();

/** Limits the cost of a regular expression, which is matched against every alert or series. */
const MAX_PATTERN_LENGTH = 200;

/** Whether all matchers hold. A missing label counts as empty. */
export function matchesAll(labels: Labels, matchers: readonly Matcher[]): boolean {
  return matchers.every(matcher => {
    const { name, value, isRegex, isEqual } = matcher;
    const actual = labels[name] ?? '';
    const isMatch = isRegex ? patternOf(matcher)(actual) : actual === value;
    return isMatch === isEqual;
  });
}

function patternOf(matcher: Matcher): (text: string) => boolean {
  let pattern = patterns.get(matcher);
  if (pattern === undefined) {
    pattern = compile(matcher.value) ?? (() => false);
    patterns.set(matcher, pattern);
  }
  return pattern;
}

/**
 * Compiles a regular expression for whole values; undefined for an invalid one.
 *
 * A JavaScript regular expression can take exponential time, and every node would match it for as long as a silence
 * lasts. RE2 takes time in proportion to the text, but is several times slower and lacks some syntax. So JavaScript's
 * are used where at most one thing is repeated, and for syntax that RE2 lacks as long as no repetition contains
 * another.
 */
function compile(value: string): ((text: string) => boolean) | undefined {
  const linear = attempt(() => RE2JS.compile(value));
  const repetitions = value.match(/[+*{]/g)?.length ?? 0;
  if (linear !== undefined && repetitions > 1) return text => linear.matches(text);
  // RE2 lacks the syntax, as for (?!a), and a repetition is repeated: matching may take exponential time.
  if (linear === undefined && /[+*}]\)*[+*{]/.test(value)) return undefined;
  const native = attempt(() => new RegExp(`^(?:${value})$`));
  return native && (text => native.test(text));
}

function attempt<T>(make: () => T): T | undefined {
  try {
    return make();
  } catch {
    return undefined;
  }
}

/** @returns what is wrong with the matcher; undefined for a valid one */
export function matcherProblem({ name, value, isRegex }: Matcher): string | undefined {
  if (!/^[a-zA-Z_][a-zA-Z0-9_]*$/.test(name)) return `"${name}" is not a valid label name`;
  if (!isRegex) return undefined;
  if (value.length > MAX_PATTERN_LENGTH) {
    return `the regular expression for ${name} is longer than ${MAX_PATTERN_LENGTH} characters`;
  }
  return compile(value) === undefined ? `"${value}" is not a valid regular expression` : undefined;
}
