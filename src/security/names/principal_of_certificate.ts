import { RE2JS, RE2JSException } from 're2js';
import type { PrincipalPattern, PrincipalRule } from '../../settings/principal_rules.ts';

/**
 * The principal of a client with a certificate, such as `User:CN=alice,OU=sales`.
 * @param subject the name in the verified certificate
 * @returns undefined if no rule matches the name. Such a client must be refused
 */
export function principalOfCertificate(subject: string, rules: readonly PrincipalRule[]): string | undefined {
  const name = mapName(subject, rules);
  return name === undefined ? undefined : `User:${name}`;
}

/** The name that the first matching rule gives. */
export function mapName(subject: string, rules: readonly PrincipalRule[]): string | undefined {
  for (const rule of rules) {
    const name = rule === 'DEFAULT' ? subject : applyRule(subject, rule);
    if (name !== undefined) return name;
  }
  return undefined;
}

/** The first rule whose pattern is not a regular expression, and why. */
export function wrongRule(rules: readonly PrincipalRule[]): string | undefined {
  for (const rule of rules) {
    if (rule === 'DEFAULT') continue;
    try {
      RE2JS.compile(rule.pattern);
    } catch (error) {
      if (!(error instanceof RE2JSException)) throw error;
      return `${rule.pattern}: ${error.message}`;
    }
  }
  return undefined;
}

function applyRule(subject: string, { pattern, replacement, letters }: PrincipalPattern): string | undefined {
  const expression = RE2JS.compile(pattern);
  if (!expression.matches(subject)) return undefined;
  // As in Kafka each match within the name is replaced, which may be shorter than the whole name.
  const matcher = expression.matcher(subject);
  let name = '';
  let end = 0;
  while (matcher.find()) {
    const groups = Array.from({ length: matcher.groupCount() + 1 }, (_, index) => matcher.group(index) ?? '');
    name += subject.slice(end, matcher.start()) + expand(replacement, groups);
    end = matcher.end();
  }
  name += subject.slice(end);
  if (letters === 'lower') return name.toLowerCase();
  return letters === 'upper' ? name.toUpperCase() : name;
}

/** Replaces `$1` by the first group. A reference without a group stays as it is, and a backslash escapes the next letter. */
function expand(replacement: string, groups: readonly string[]): string {
  return replacement.replace(/\\(.)|\$(\d+)/gs, (text, letter: string | undefined, digits: string) => {
    if (letter !== undefined) return letter;
    // `$12` is the first group and a 2 if there are fewer than 12 groups.
    for (let length = digits.length; length > 0; length--) {
      const group = groups[Number(digits.slice(0, length))];
      if (group !== undefined) return group + digits.slice(length);
    }
    return text;
  });
}
