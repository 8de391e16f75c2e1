import { RE2JS } from 're2js';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { MAX_SUBSCRIPTION_PATTERN_CHARACTERS } from '../../model/limits.ts';

/** Whether the name of a topic matches as a whole. */
export type TopicPattern = (topic: string) => boolean;

/** Compiles the regular expression of a subscription. RE2 is Kafka's choice too: no input makes it slow. */
export function compileTopicPattern(regex: string): TopicPattern | Failure {
  if (regex.length > MAX_SUBSCRIPTION_PATTERN_CHARACTERS) {
    return invalid(
      `it has ${regex.length} characters, and ${MAX_SUBSCRIPTION_PATTERN_CHARACTERS} are allowed`,
    );
  }
  try {
    const compiled = RE2JS.compile(regex);
    return topic => compiled.matches(topic);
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
