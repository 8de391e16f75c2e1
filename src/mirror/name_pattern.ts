import { RE2JS } from 're2js';
import type { Mirror } from '../metadata/image/mirror_image.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { patternSizeProblem } from '../model/pattern_size.ts';

export const ALL_NAMES = '.*';

/** The test whether a whole name matches. The expression must have passed {@link checkPattern}. */
export function matcherOf(pattern: string): (name: string) => boolean {
  if (pattern === ALL_NAMES) return () => true;
  const compiled = RE2JS.compile(pattern);
  return name => compiled.matches(name);
}

/** The test whether a mirror copies a topic that it does not have yet. */
export function topicMatcherOf({ excludePattern, topicPattern }: Mirror): (name: string) => boolean {
  const [isIncluded, isExcluded] = [matcherOf(topicPattern), matcherOf(excludePattern)];
  return name => isIncluded(name) && !isExcluded(name);
}

export function checkPattern(
  pattern: string,
  subject: 'topics' | 'excluded topics' | 'groups',
): Failure | undefined {
  const invalid = (why: string) =>
    new Failure(
      Errors.INVALID_REGULAR_EXPRESSION,
      `The pattern for ${subject} must be a regular expression such as "orders|billing-.*": ${why}`,
    );
  const tooLarge = patternSizeProblem(pattern);
  if (tooLarge !== undefined) return invalid(tooLarge);
  try {
    matcherOf(pattern);
    return undefined;
  } catch (error) {
    return invalid((error as Error).message);
  }
}
