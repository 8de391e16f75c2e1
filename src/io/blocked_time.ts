let totalMs = 0;

/** The number of running calls of {@link blocking}, for the watchdog's thread. */
export const openBlockingCalls = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));

/** Time for which synchronous system calls have blocked the event loop of this process so far, in milliseconds. */
export const blockedTimeMs = (): number => totalMs;

/** Makes a synchronous system call and adds the time that it takes. */
export function blocking<T>(call: () => T): T {
  const startedMs = performance.now();
  Atomics.add(openBlockingCalls, 0, 1);
  try {
    return call();
  } finally {
    Atomics.sub(openBlockingCalls, 0, 1);
    totalMs += performance.now() - startedMs;
  }
}
