import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { Clock } from '../model/ports.ts';
import { Refusal } from './refusal.ts';

interface RefreshedOptions {
  /** An older value is loaded again, and still returned meanwhile. */
  readonly freshMs: number;
  /** An older value is not returned. */
  readonly usableMs: number;
}

/** Caches a value that is loaded from brokers. It is loaded when needed, once for all simultaneous callers. */
export class Refreshed<T> {
  readonly #clock: Clock;
  readonly #load: () => Promise<T | Failure>;
  readonly #options: RefreshedOptions;
  #value: { readonly value: T; readonly atMs: number } | undefined;
  #loading: Promise<T | Failure> | undefined;

  constructor(clock: Clock, load: () => Promise<T | Failure>, options: RefreshedOptions) {
    this.#clock = clock;
    this.#load = load;
    this.#options = options;
  }

  /**
   * @returns the last value at once, however old; undefined if there is none. Starts to load a new one if it is not
   *   fresh.
   */
  peek(): T | undefined {
    if (this.#ageMs > this.#options.freshMs) void this.#refresh();
    return this.#value?.value;
  }

  async get(): Promise<T | Failure> {
    if (this.#ageMs > this.#options.usableMs) return await this.#refresh();
    return this.peek()!;
  }

  get #ageMs(): number {
    return this.#value === undefined ? Infinity : this.#clock.monotonicMs() - this.#value.atMs;
  }

  #refresh(): Promise<T | Failure> {
    this.#loading ??= this.#loadNow();
    return this.#loading;
  }

  async #loadNow(): Promise<T | Failure> {
    try {
      const value = await this.#load();
      if (!failed(value)) this.#value = { value, atMs: this.#clock.monotonicMs() };
      return value;
    } catch (error) {
      // The node is starting or stopping. That must not become an unhandled rejection, since `peek` does not wait.
      if (error instanceof Refusal) return new Failure(Errors.BROKER_NOT_AVAILABLE, error.message);
      throw error;
    } finally {
      this.#loading = undefined;
    }
  }
}
