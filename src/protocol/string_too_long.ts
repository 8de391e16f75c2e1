import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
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
