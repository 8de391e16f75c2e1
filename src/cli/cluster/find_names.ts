import type { Outcome } from '../../client/admin/answers.ts';
import type { ErrorCode } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';

interface NameSearch {
  /** The word for one of them, such as `topic`. */
  readonly what: string;
  /** The error for a name that does not exist. */
  readonly missing: ErrorCode;
}

/** Looks for names among those that exist. */
export function findNames(
  names: readonly string[],
  existing: readonly { readonly name: string }[],
  { missing, what }: NameSearch,
): Outcome[] {
  const known = new Set(existing.map(({ name }) => name));
  return names.map(name => ({
    name,
    failure: known.has(name) ? undefined : new Failure(missing, `There is no ${what} "${name}"`),
  }));
}
