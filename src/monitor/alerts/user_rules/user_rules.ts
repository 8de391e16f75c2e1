import { parseDocument } from 'yaml';
import { MAX_USER_RULES } from '../../../model/limits.ts';
import type { Labels } from '../../metric.ts';
import type { Severity } from '../alert.ts';
import { type MetricExpression, parseDuration, parseExpression } from './metric_expression.ts';

/** A rule that a user wrote. */
export interface UserRule {
  readonly name: string;
  /** The expression as the user wrote it. */
  readonly text: string;
  readonly expression: MetricExpression;
  readonly forMs: number;
  readonly keepFiringForMs: number;
  readonly severity: Severity;
  readonly labels: Labels;
  readonly annotations: Labels;
}

const MAX_FILE_BYTES = 1024 * 1024;
const MAX_TEXT_LENGTH = 1000;
const SEVERITIES: readonly string[] = ['critical', 'warning', 'info'];
const KEYS: ReadonlySet<string> = new Set([
  'alert',
  'expr',
  'for',
  'keep_firing_for',
  'severity',
  'labels',
  'annotations',
]);

/**
 * Parses a file of rules in the format of Prometheus, in which groups may be left out:
 *
 *     rules:
 *       - alert: OrdersLag
 *         expr: kafka_consumergroup_lag{topic="orders"} > 1000
 *         for: 5m
 *         severity: critical
 *
 * @returns for an invalid file, all problems with their places
 */
export function parseUserRules(text: string): readonly UserRule[] | { readonly problems: readonly string[] } {
  if (text.length > MAX_FILE_BYTES) return { problems: [`the file is larger than ${MAX_FILE_BYTES} bytes`] };
  const document = parseDocument(text, { prettyErrors: true });
  if (document.errors.length > 0) {
    const problems = document.errors.map(({ message }) => message.trim());
    const at = text.split('\n').findIndex(line => line.includes('\u00a0'));
    if (at >= 0)
      problems.unshift(`line ${at + 1} has a no-break space, as in text from web pages: type it again`);
    return { problems };
  }
  let content: unknown;
  try {
    content = document.toJS({ maxAliasCount: 100 });
  } catch (error) {
    return { problems: [(error as Error).message] };
  }
  const entries = entriesOf(content);
  if (typeof entries === 'string') return { problems: [entries] };
  const problems: string[] = [];
  const rules: UserRule[] = [];
  const names = new Set<string>();
  for (const [index, entry] of entries.entries()) {
    const rule = parseRule(entry);
    const named =
      typeof entry === 'object' && entry !== null ? (entry as { alert?: unknown }).alert : undefined;
    const place = `rule ${index + 1}${typeof named === 'string' ? ` (${named})` : ''}`;
    if (typeof rule === 'string') problems.push(`${place}: ${rule}`);
    else if (names.has(rule.name)) problems.push(`${place}: another rule has the same name`);
    else {
      names.add(rule.name);
      rules.push(rule);
    }
  }
  return problems.length > 0 ? { problems } : rules;
}

function entriesOf(content: unknown): readonly unknown[] | string {
  if (content === null || content === undefined) return [];
  const { rules, groups } = content as { rules?: unknown; groups?: unknown };
  const listed = Array.isArray(groups)
    ? groups.flatMap((group: { rules?: unknown } | null) => (Array.isArray(group?.rules) ? group.rules : []))
    : rules;
  if (!Array.isArray(listed)) return 'the file must have a list "rules", or a list "groups" with such lists';
  if (listed.length > MAX_USER_RULES)
    return `the file has ${listed.length} rules, but only ${MAX_USER_RULES} are allowed`;
  return listed;
}

function parseRule(entry: unknown): UserRule | string {
  if (typeof entry !== 'object' || entry === null || Array.isArray(entry)) return 'a rule must be a map';
  const fields = entry as Readonly<Record<string, unknown>>;
  const unknown = Object.keys(fields).find(key => !KEYS.has(key));
  if (unknown !== undefined) return `unknown key "${unknown}": the keys are ${[...KEYS].join(', ')}`;
  const { alert, expr } = fields;
  if (typeof alert !== 'string' || !/^[a-zA-Z_][a-zA-Z0-9_]{0,99}$/.test(alert))
    return 'alert must be a name of letters, digits and _';
  if (typeof expr !== 'string') return 'expr must be an expression';
  const expression = parseExpression(expr);
  if (typeof expression === 'string') return `expr ${expr}: ${expression}`;
  const forMs = durationOf(fields['for']);
  const keepFiringForMs = durationOf(fields['keep_firing_for']);
  if (forMs === undefined || keepFiringForMs === undefined)
    return 'for and keep_firing_for must be durations such as 30s, 5m or 1h';
  const labels = textsOf(fields['labels']);
  const annotations = textsOf(fields['annotations']);
  if (labels === undefined || annotations === undefined)
    return 'labels and annotations must map names to texts';
  const { severity: labelled, ...ownLabels } = labels;
  const severity = fields['severity'] ?? labelled ?? 'warning';
  if (typeof severity !== 'string' || !SEVERITIES.includes(severity))
    return `severity must be one of ${SEVERITIES.join(', ')}`;
  return {
    name: alert,
    text: expr,
    expression,
    forMs,
    keepFiringForMs,
    severity: severity as Severity,
    labels: ownLabels,
    annotations,
  };
}

function durationOf(value: unknown): number | undefined {
  if (value === undefined || value === 0) return 0;
  return typeof value === 'string' ? parseDuration(value) : undefined;
}

function textsOf(value: unknown): Record<string, string> | undefined {
  if (value === undefined || value === null) return {};
  if (typeof value !== 'object' || Array.isArray(value)) return undefined;
  const texts: Record<string, string> = {};
  for (const [name, text] of Object.entries(value)) {
    if (!/^[a-zA-Z_][a-zA-Z0-9_]*$/.test(name) || name === 'alertname') return undefined;
    if (typeof text !== 'string' && typeof text !== 'number' && typeof text !== 'boolean') return undefined;
    const written = String(text);
    if (written.length > MAX_TEXT_LENGTH) return undefined;
    texts[name] = written;
  }
  return texts;
}
