import type { Remote } from '../log/tiering/remote_part.ts';
import { type Failure, failed } from '../model/failure.ts';

/*
 * Reads of the tier are generators, because they must finish synchronously when the cache has everything. A fetch that
 * also has local records never waits for the tier, and would otherwise never get remote ones.
 */

export type Steps<T> = Generator<Promise<unknown> | Failure, T, unknown>;

/** Like `await`, but goes on at once without a promise, and ends the whole read at a failure. */
export function* need<T>(value: Remote<T>): Steps<T> {
  return (value instanceof Promise || failed(value) ? yield value : value) as T;
}

export function run<T>(steps: Steps<T | Failure>, input?: unknown): Remote<T> {
  const { done, value } = steps.next(input);
  if (done === true || failed(value)) return value as T | Failure;
  return (value as Promise<unknown>).then(result => (failed(result) ? result : run<T>(steps, result)));
}
