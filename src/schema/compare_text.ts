/** The comparisons of filters: `<`, `<=`, `>` and `>=` compare numbers, `=` and `!=` text, and numbers of JSON. */
export type Comparison = '=' | '!=' | '<' | '<=' | '>' | '>=';

/** A field as text: a number as it was written, a string without quotes. */
export interface FieldValue {
  readonly text: string;
  /** Whether it is a number of JSON, which can be written in several ways: 1000, 1e3 and 1000.0. */
  readonly isNumber: boolean;
}

/** Compares a field with the text of a filter. Text that is not a number is neither less nor greater. */
export function compareField(
  { isNumber, text }: FieldValue,
  comparison: Comparison,
  wanted: string,
): boolean {
  if (comparison === '=' || comparison === '!=') {
    const isEqual = text === wanted || (isNumber && compareNumbers(text, wanted) === 0);
    return isEqual === (comparison === '=');
  }
  const order = compareNumbers(text, wanted);
  if (order === undefined) return false;
  if (comparison === '<') return order < 0;
  if (comparison === '<=') return order <= 0;
  return comparison === '>' ? order > 0 : order >= 0;
}

/** Compares two numbers digit by digit, because doubles are rounded. @returns undefined if a text is not a number */
export function compareNumbers(left: string, right: string): number | undefined {
  const [one, other] = [parseDecimal(left), parseDecimal(right)];
  if (one === undefined || other === undefined) return undefined;
  if (one.sign !== other.sign) return one.sign - other.sign;
  if (one.magnitude !== other.magnitude) return one.magnitude > other.magnitude ? one.sign : -one.sign;
  if (one.digits === other.digits) return 0;
  return one.digits > other.digits ? one.sign : -one.sign;
}

/** The number `sign * 0.digits * 10^magnitude`. Its digits neither begin nor end with a zero. */
interface Decimal {
  readonly sign: -1 | 0 | 1;
  readonly digits: string;
  readonly magnitude: number;
}

const DECIMAL = /^\s*([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d+))?\s*$/;

function parseDecimal(text: string): Decimal | undefined {
  const [, sign, whole = '', fraction = '', exponent = '0'] = DECIMAL.exec(text) ?? [];
  const written = whole + fraction;
  if (written === '') return undefined;
  const digits = written.replace(/^0+/, '');
  if (digits === '') return { sign: 0, digits, magnitude: 0 };
  const magnitude = whole.length - (written.length - digits.length) + Number(exponent);
  return { sign: sign === '-' ? -1 : 1, digits: withoutEndingZeros(digits), magnitude };
}

/** A regular expression for this takes quadratic time. */
function withoutEndingZeros(digits: string): string {
  let end = digits.length;
  while (digits[end - 1] === '0') end--;
  return digits.slice(0, end);
}
