import { ERROR_NAMES, type ErrorCode } from './error_codes.ts';
import { MAX_FAILURE_TEXT_LENGTH } from './limits.ts';

/**
 * An error of a client, a peer or a disk, which functions return instead of a result. Clients get its code, and its
 * text if the response has a field for one. The text says what happened, to what, and what to do.
 */
export class Failure {
  readonly code: ErrorCode;
  readonly message: string;

  constructor(code: ErrorCode, message: string) {
    this.code = code;
    this.message = shortText(message);
  }

  toString(): string {
    return `${ERROR_NAMES.get(this.code) ?? this.code}: ${this.message}`;
  }
}

/** An error's text may quote what a client has sent. */
export function shortText(text: string): string {
  return text.length > MAX_FAILURE_TEXT_LENGTH ? `${text.slice(0, MAX_FAILURE_TEXT_LENGTH)}…` : text;
}

export function failed<T>(result: T | Failure): result is Failure {
  return result instanceof Failure;
}

/** For tests and tools. A node passes its failures on as values. */
export function orThrow<T>(result: T | Failure): T {
  if (failed(result)) throw new Error(result.message);
  return result;
}
