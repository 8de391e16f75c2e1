import { RE2JS } from 're2js';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';

const MAX_PATTERN_CHARACTERS = 8_000;

export const ALL_NAMES = '.*';

/** The test whether a whole name matches. The expression must have passed {@link checkPattern}. */
export function matcherOf(pattern: string): (name: string) => boolean {
  if (pattern === ALL_NAMES) return () => true;
  const compiled = RE2JS.compile(pattern);
  return name => compiled.matches(name);
}

export function checkPattern(pattern: string, subject: 'topics' | 'groups'): Failure | undefined {
  const invalid = (why: string) =>
    new Failure(
      Errors.INVALID_REGULAR_EXPRESSION,
      `The pattern for ${subject} must be a regular expression such as "orders|billing-.*": ${why}`,
    );
  if (pattern.length > MAX_PATTERN_CHARACTERS)
    return invalid(`it has more than ${MAX_PATTERN_CHARACTERS} characters`);
  try {
    matcherOf(pattern);
    return undefined;
  } catch (error) {
    return invalid((error as Error).message);
  }
}
