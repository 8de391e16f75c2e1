import { Errors } from '../model/error_codes.ts';
import { Failure, shortText } from '../model/failure.ts';
import { MAX_STRING_BYTES } from '../model/limits.ts';

/** Thrown by an encoder. The text leaves the value out, since it may be a secret. */
export class StringTooLong extends RangeError {
  constructor(sizeBytes: number) {
    super(
      `A name or value of ${sizeBytes} bytes is too long: Kafka's protocol allows ${MAX_STRING_BYTES}. Use a shorter one`,
    );
  }
}

/** Turns a {@link StringTooLong} into a failure. Other errors are bugs and are rethrown. */
export function tooLongFailure(error: unknown): Failure {
  if (!(error instanceof StringTooLong)) throw error;
  return new Failure(Errors.INVALID_REQUEST, error.message);
}

/** Runs an encoder on values that a user has chosen. */
export function unlessTooLong<Encoded>(encode: () => Encoded): Encoded | Failure {
  try {
    return encode();
  } catch (error) {
    return tooLongFailure(error);
  }
}

const ERROR_TEXTS = new Set(['errorMessage', 'statusDetail']);

/** A copy of a message whose error texts are no longer than those of a {@link Failure}. */
export function withShortErrors<Value>(value: Value): Value {
  if (Array.isArray(value)) return value.map(withShortErrors) as Value;
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype)
    return value;
  const fields = Object.entries(value).map(([name, inner]) => [
    name,
    ERROR_TEXTS.has(name) && typeof inner === 'string' ? shortText(inner) : withShortErrors(inner),
  ]);
  return Object.fromEntries(fields);
}
