import type { ConsumedRecord } from '../../client/consumer/consumer.ts';
import { patternSizeProblem } from '../../model/pattern_size.ts';
import { compareField, compareNumbers } from '../../schema/compare_text.ts';
import { findField, isJson } from '../../schema/json_text.ts';
import { Refusal } from '../refusal.ts';
import type { RequestFields } from '../request_fields.ts';
import type { MessageForms } from './part_form.ts';
import { asText } from './payload_forms.ts';

/** Whether a record matches; undefined matches all records. */
export type RecordFilter = ((record: ConsumedRecord) => boolean) | undefined;

type Matcher = (text: string) => boolean;

const MAX_FILTER_CHARACTERS = 10_000;
/** Regular expressions search only this many characters of a text. */
const MAX_PATTERN_TEXT = 256 * 1024;

/** Combines the filters of a request. @throws {Refusal} 400 for an invalid filter */
export async function recordFilter(
  fields: RequestFields,
  key: Buffer | undefined,
  forms: MessageForms,
): Promise<RecordFilter> {
  const tests: ((record: ConsumedRecord) => boolean)[] = [];
  if (key !== undefined) tests.push(record => record.key !== null && key.equals(record.key));
  const tombstones = fields.word('tombstones', ['any', 'none', 'only'], 'any');
  if (tombstones !== 'any') tests.push(({ value }) => (value === null) === (tombstones === 'only'));
  const keyMatcher = await matcher(fields, 'keyFilter');
  if (keyMatcher !== undefined) tests.push(record => keyMatcher(forms.key.searchText(record)));
  const headers = fields.optionalText('headerFilter', MAX_FILTER_CHARACTERS);
  if (headers !== undefined && headers !== '') tests.push(headerTest(headers));
  const valueMatcher = await matcher(fields, 'valueFilter');
  if (valueMatcher !== undefined) tests.push(record => valueMatcher(forms.value.searchText(record)));
  const json = fields.optionalText('jsonFilter', MAX_FILTER_CHARACTERS);
  if (json !== undefined && json !== '') tests.push(jsonTest(json, forms));
  return tests.length === 0 ? undefined : record => tests.every(test => test(record));
}

/** Matches part of the text in any case, or a regular expression. RE2 is used because no input makes it slow. */
async function matcher(fields: RequestFields, name: string): Promise<Matcher | undefined> {
  const filter = fields.optionalText(name, MAX_FILTER_CHARACTERS);
  if (filter === undefined || filter === '') return undefined;
  const pattern = /^\/(.+)\/(i?)$/s.exec(filter);
  if (pattern === null) {
    const part = filter.toLowerCase();
    return text => text.toLowerCase().includes(part);
  }
  const problem = patternSizeProblem(pattern[1]!, { ignoresCase: pattern[2] === 'i' });
  if (problem !== undefined)
    throw new Refusal(400, `The regular expression for ${name} is too large: ${problem}`);
  const { RE2JS } = await import('re2js');
  try {
    const compiled = RE2JS.compile(pattern[1]!, pattern[2] === 'i' ? RE2JS.CASE_INSENSITIVE : 0);
    return text => compiled.matcher(text.slice(0, MAX_PATTERN_TEXT)).find();
  } catch (error) {
    throw new Refusal(400, `${name} is not a valid regular expression (RE2): ${(error as Error).message}`);
  }
}

function headerTest(filter: string): (record: ConsumedRecord) => boolean {
  const equals = filter.indexOf('=');
  const name = equals < 0 ? filter : filter.slice(0, equals);
  const part = equals < 0 ? '' : filter.slice(equals + 1).toLowerCase();
  return ({ headers }) =>
    headers.some(
      ({ key, value }) =>
        key === name &&
        (part === '' || (value !== null && (asText(value) ?? '').toLowerCase().includes(part))),
    );
}

function jsonTest(filter: string, forms: MessageForms): (record: ConsumedRecord) => boolean {
  const equals = filter.indexOf('=');
  if (equals < 1) {
    throw new Refusal(400, 'jsonFilter must be a path and a value, such as order.id=42 or items.0.sku=A1');
  }
  const path = filter.slice(0, equals).trim().split('.');
  const wanted = filter.slice(equals + 1).trim();
  return record => {
    const text = forms.value.searchText(record);
    if (!canContain(text, wanted) || !isJson(text)) return false;
    const found = findField(text, path);
    return found !== undefined && compareField(found, '=', wanted);
  };
}

/** Tells cheaply whether it is worth to parse the JSON. */
function canContain(json: string, wanted: string): boolean {
  // A string with a backslash may contain the value in escaped form.
  if (json.includes(wanted) || json.includes('\\')) return true;
  if (compareNumbers(wanted, wanted) === undefined) return false;
  // Only an exponent can hide the digits of a whole number: 1000 is also 1e3.
  return !/^(0|-?[1-9]\d*)$/.test(wanted) || /\d[eE]/.test(json);
}
