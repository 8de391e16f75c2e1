import { setTimeout as sleep } from 'node:timers/promises';

interface UntilOptions {
  readonly timeoutMs?: number;
  readonly what?: string | (() => string);
}

/**
 * Waits until a condition holds.
 * @param what names the condition in the error; a function can describe the current state
 * @throws when it does not hold within `timeoutMs`
 */
export async function until(
  holds: () => boolean | Promise<boolean>,
  { timeoutMs = 30_000, what = 'what was waited for' }: UntilOptions = {},
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs;
  while (!(await holds())) {
    if (performance.now() > deadlineMs) {
      throw new Error(`${typeof what === 'string' ? what : what()} did not come within ${timeoutMs} ms`);
    }
    await sleep(20);
  }
}
