import { RE2JS } from 're2js';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { MAX_SUBSCRIPTION_PATTERN_CHARACTERS } from '../../model/limits.ts';
import { patternSizeProblem } from '../../model/pattern_size.ts';

/** Whether the name of a topic matches as a whole. */
export type TopicPattern = (topic: string) => boolean;

/** Checks the syntax and the size of a regular expression that is new to a group. */
export function checkTopicPattern(regex: string): Failure | undefined {
  if (regex.length > MAX_SUBSCRIPTION_PATTERN_CHARACTERS) {
    return invalid(
      `it has ${regex.length} characters, and ${MAX_SUBSCRIPTION_PATTERN_CHARACTERS} are allowed`,
    );
  }
  const problem = patternSizeProblem(regex);
  const pattern = problem === undefined ? compileTopicPattern(regex) : invalid(problem);
  return failed(pattern) ? pattern : undefined;
}

/** Compiles a subscription of any size: an earlier release or Kafka may have stored it. RE2 is Kafka's choice too. */
export function compileTopicPattern(regex: string): TopicPattern | Failure {
  try {
    const compiled = RE2JS.compile(regex);
    // `compiled.matches` builds a DFA state for each character, which is several times slower for large expressions.
    return topic => compiled.matcher(topic).matches();
  } catch (error) {
    return invalid(`${regex}: ${(error as Error).message}`);
  }
}

function invalid(why: string): Failure {
  return new Failure(
    Errors.INVALID_REGULAR_EXPRESSION,
    `SubscribedTopicRegex is not a valid regular expression (RE2): ${why}`,
  );
}
