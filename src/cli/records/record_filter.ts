import type { ConsumedRecord } from '../../client/consumer/consumer.ts';
import { type Comparison, compareField, compareNumbers, type FieldValue } from '../../schema/compare_text.ts';
import { findField, isJson } from '../../schema/json_text.ts';
import { Misuse } from '../exit_codes.ts';

/*
 * The filters of `consume` have the form FIELD OPERATOR TEXT: `key=42`, `value~error|warn`, `header.trace!=` or
 * `value.user.id=7`.
 *
 *   fields      key, value, header.NAME, topic, partition, offset, timestamp; value.a.b and key.a.b are fields of JSON
 *   operators   = and != compare text, and numbers of JSON; ~ and !~ match a regular expression, < <= > >= compare numbers
 *
 * A missing field counts as empty text. A record has to pass all filters.
 */

type Filter = (record: ConsumedRecord) => boolean;

const PATTERN = /^([A-Za-z_][\w.\-[\]]*)\s*(!=|!~|<=|>=|=|~|<|>)(.*)$/s;
const PLAIN_FIELDS = new Set(['topic', 'partition', 'offset', 'timestamp']);

export function parseFilter(text: string): Filter | Misuse {
  const match = PATTERN.exec(text);
  if (match === null) {
    return new Misuse(
      `--filter is "${text}": write it as key=TEXT, value~REGEX, header.NAME!=TEXT or value.path>NUMBER`,
    );
  }
  const [, field, operator, operand] = match as unknown as [string, string, string, string];
  const read = fieldReader(field);
  if (read instanceof Misuse) return read;
  const test = comparison(operator, operand);
  return test instanceof Misuse ? test : record => test(read(record));
}

function fieldReader(field: string): ((record: ConsumedRecord) => FieldValue) | Misuse {
  if (PLAIN_FIELDS.has(field))
    return record => ({ text: String(record[field as 'topic']), isNumber: field !== 'topic' });
  if (field.startsWith('header.')) {
    const name = field.slice('header.'.length);
    return ({ headers }) => asText(headers.find(({ key }) => key === name)?.value);
  }
  const [part, ...path] = field.split('.');
  if (part !== 'key' && part !== 'value') {
    return new Misuse(
      `--filter has the field "${field}": the fields are key, value, header.NAME, ${[...PLAIN_FIELDS].join(', ')}`,
    );
  }
  if (path.length === 0) return record => asText(record[part]);
  return record => {
    const json = record[part]?.toString() ?? '';
    return (isJson(json) ? findField(json, path, { isCompact: true }) : undefined) ?? MISSING;
  };
}

const MISSING: FieldValue = { text: '', isNumber: false };

const asText = (bytes: Uint8Array | null | undefined): FieldValue =>
  bytes ? { text: bytes.toString(), isNumber: false } : MISSING;

function comparison(operator: string, operand: string): ((field: FieldValue) => boolean) | Misuse {
  if (operator === '~' || operator === '!~') {
    let pattern: RegExp;
    try {
      pattern = new RegExp(operand, 'u');
    } catch (error) {
      return new Misuse(`--filter needs a regular expression after ${operator}: ${(error as Error).message}`);
    }
    return operator === '~' ? ({ text }) => pattern.test(text) : ({ text }) => !pattern.test(text);
  }
  const isNumeric = operator !== '=' && operator !== '!=';
  if (isNumeric && compareNumbers(operand, operand) === undefined) {
    return new Misuse(`--filter needs a number after ${operator}, not "${operand}"`);
  }
  return field => compareField(field, operator as Comparison, operand);
}
