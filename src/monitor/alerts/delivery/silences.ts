import { Errors } from '../../../model/error_codes.ts';
import { Failure } from '../../../model/failure.ts';
import { patternSizeProblem } from '../../../model/pattern_size.ts';
import type { Alert } from '../alert.ts';
import { type Matcher, matcherProblem, matchesAll } from './matchers.ts';
import { parseTime } from './rfc3339.ts';

/** Suppresses the notifications of matching alerts for a while. Times are wall-clock milliseconds. */
export interface Silence {
  readonly id: string;
  /** An alert has to match all of them. */
  readonly matchers: readonly Matcher[];
  readonly startsMs: number;
  readonly endsMs: number;
  readonly createdBy: string;
  readonly comment: string;
}

/** A silence that has no id yet. */
type SilenceRequest = Omit<Silence, 'id'>;

const MAX_TEXT_LENGTH = 200;
const MAX_MATCHERS = 10;
/** To suppress alerts for longer, switch their rule off. */
const MAX_DURATION_MS = 366 * 24 * 3600 * 1000;

/** Parses a silence in the format of Alertmanager's API v2. @returns INVALID_REQUEST with what is wrong */
export function parseSilence(body: unknown, nowMs: number): SilenceRequest | Failure {
  if (typeof body !== 'object' || body === null) return refuse('it must be a JSON object');
  const { matchers, startsAt, endsAt, createdBy = 'unknown', comment } = body as Record<string, unknown>;
  if (!Array.isArray(matchers) || matchers.length === 0 || matchers.length > MAX_MATCHERS) {
    return refuse(`matchers must be a list of 1 to ${MAX_MATCHERS}: [{"name": "alertname", "value": "…"}]`);
  }
  const parsed: Matcher[] = [];
  for (const each of matchers as Record<string, unknown>[]) {
    const { name, value, isRegex = false, isEqual = true } = each ?? {};
    if (typeof name !== 'string' || typeof value !== 'string' || value.length > MAX_TEXT_LENGTH)
      return refuse('a matcher needs a name and a value, and may have isRegex and isEqual');
    const matcher = { name, value, isRegex: isRegex === true, isEqual: isEqual !== false };
    const excess = matcher.isRegex ? patternSizeProblem(value) : undefined;
    if (excess !== undefined) return refuse(`the regular expression for ${name} is too large: ${excess}`);
    const problem = matcherProblem(matcher);
    if (problem !== undefined) return refuse(problem);
    parsed.push(matcher);
  }
  // These matchers would silence every alert, most likely by mistake.
  if (parsed.every(each => matchesAll({}, [each])))
    return refuse('the matchers match every alert: name a value');
  const startsMs = startsAt === undefined ? nowMs : parseTime(startsAt);
  const endsMs = parseTime(endsAt);
  if (startsMs === undefined || endsMs === undefined)
    return refuse('endsAt, and startsAt where it is given, must be times like 2030-01-31T12:00:00Z');
  if (endsMs <= Math.max(startsMs, nowMs)) return refuse('endsAt must be in the future, and after startsAt');
  if (endsMs - startsMs > MAX_DURATION_MS) return refuse('a silence can last a year at most');
  if (typeof comment !== 'string' || comment.trim() === '' || comment.length > MAX_TEXT_LENGTH)
    return refuse(`comment must say why, in up to ${MAX_TEXT_LENGTH} characters`);
  if (typeof createdBy !== 'string' || createdBy.length > MAX_TEXT_LENGTH)
    return refuse(`createdBy must be a text of up to ${MAX_TEXT_LENGTH} characters`);
  return { matchers: parsed, startsMs, endsMs, createdBy, comment };
}

/** The current silence that matches the alert. */
export function silenceOf(alert: Alert, silences: readonly Silence[], nowMs: number): Silence | undefined {
  return silences.find(
    ({ startsMs, endsMs, matchers }) =>
      startsMs <= nowMs && nowMs < endsMs && matchesAll(alert.labels, matchers),
  );
}

function refuse(text: string): Failure {
  return new Failure(Errors.INVALID_REQUEST, `Cannot make the silence: ${text}`);
}
