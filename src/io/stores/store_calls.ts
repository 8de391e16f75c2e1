import { STORE_TIMEOUT_MS, StoreFailure, type StoreFailureKind } from '../../model/object_store.ts';
import { realTimers } from '../real_timers.ts';

/** The slowest transfer that still counts as progress: 100 KB/s. */
const MIN_BYTES_PER_MS = 100;
/** The calls of one store that run or wait. Those that hang count until they end. */
const MAX_OPEN_CALLS = 1_024;

/** An error whose kind is known. */
export class StoreError extends Error {
  readonly kind: StoreFailureKind;

  constructor(kind: StoreFailureKind, message: string) {
    super(message);
    this.kind = kind;
  }
}

export interface StoreCall {
  /** Aborted at the timeout, and when the store is closed. */
  readonly signal: AbortSignal;
  /** Starts the timeout again, with time for this many bytes. */
  allow(sizeBytes: number): void;
}

/** Gives the calls of one store their limits, and turns their exceptions into failures. */
export class StoreCalls {
  readonly #explain: (error: Error) => StoreError;
  readonly #timeoutMs: number;
  readonly #open = new Set<(reason: string) => void>();
  #isClosed = false;

  constructor(explain: (error: Error) => StoreError, timeoutMs = STORE_TIMEOUT_MS) {
    this.#explain = explain;
    this.#timeoutMs = timeoutMs;
  }

  /** @param action the words after "Cannot" in a failure, or a function that has them by then */
  run<T>(action: string | (() => string), work: (call: StoreCall) => Promise<T>): Promise<T | StoreFailure> {
    return new Promise(resolve => {
      const aborter = new AbortController();
      let timer: NodeJS.Timeout | undefined;
      const fail = ({ kind, message }: StoreError): void => {
        realTimers.clearTimeout(timer);
        resolve(
          new StoreFailure(kind, `Cannot ${typeof action === 'string' ? action : action()}: ${message}`),
        );
        aborter.abort();
      };
      const cancel = (reason: string): void => fail(new StoreError('unavailable', reason));
      if (this.#isClosed) return cancel('the store is closed');
      if (this.#open.size >= MAX_OPEN_CALLS) return cancel(`${MAX_OPEN_CALLS} earlier calls have not ended`);
      const allow = (sizeBytes: number): void => {
        aborter.signal.throwIfAborted();
        const ms = this.#timeoutMs + sizeBytes / MIN_BYTES_PER_MS;
        realTimers.clearTimeout(timer);
        timer = realTimers.setTimeout(() => cancel(`no answer within ${Math.ceil(ms / 1000)} s`), ms);
      };
      allow(0);
      this.#open.add(cancel);
      work({ signal: aborter.signal, allow })
        .then(resolve, error => fail(error instanceof StoreError ? error : this.#explain(error)))
        .finally(() => {
          realTimers.clearTimeout(timer);
          this.#open.delete(cancel);
        });
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const cancel of this.#open) cancel('the store is closed');
  }
}
