/** A matcher of Alertmanager: a label, and the value or regular expression that it must or must not have. */
interface WrittenMatcher {
  readonly name: string;
  readonly value: string;
  readonly isRegex?: boolean;
  readonly isEqual?: boolean;
}

const MATCHER = /^([a-zA-Z_]\w*)\s*(=~|!~|!=|=)\s*"?(.*?)"?$/;

/** Parses matchers in the syntax of Prometheus, one per line: `topic=orders`, `topic=~orders.*`, `!=`, `!~`. */
export function parseMatchers(text: string): {
  readonly matchers: readonly WrittenMatcher[];
  readonly problem: string | undefined;
} {
  const matchers: WrittenMatcher[] = [];
  for (const line of text.split('\n').map(each => each.trim())) {
    if (line === '') continue;
    const match = MATCHER.exec(line);
    if (match === null)
      return { matchers: [], problem: `"${line}" is not a matcher: write label=value or label=~expression` };
    const [, name, operator, value] = match;
    matchers.push({
      name: name!,
      value: value!,
      isRegex: operator!.endsWith('~'),
      isEqual: !operator!.startsWith('!'),
    });
  }
  return { matchers, problem: undefined };
}

export function formatMatcher({ name, value, isRegex = false, isEqual = true }: WrittenMatcher): string {
  const operator = isEqual ? (isRegex ? '=~' : '=') : isRegex ? '!~' : '!=';
  return `${name}${operator}${value}`;
}
