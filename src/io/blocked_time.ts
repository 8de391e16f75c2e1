let totalMs = 0;

/** Time for which synchronous system calls have blocked the event loop of this process so far, in milliseconds. */
export const blockedTimeMs = (): number => totalMs;

/** Makes a synchronous system call and adds the time that it takes. */
export function blocking<T>(call: () => T): T {
  const startedMs = performance.now();
  try {
    return call();
  } finally {
    totalMs += performance.now() - startedMs;
  }
}
