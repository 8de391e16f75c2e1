import type { Clock } from '../model/ports.ts';
import { backoffMs } from '../model/tasks/backoff.ts';
import { Refusal } from './refusal.ts';

interface Count {
  failures: number;
  /** Until then all attempts are refused. */
  waitUntilMs: number;
  lastMs: number;
}

/** Wrong passwords from one address before the first wait. Each further one doubles the wait. */
const FREE_OF_ADDRESS = 5;
/** More for a name, because attackers could lock its owner out. */
const FREE_OF_NAME = 20;
const FIRST_WAIT_MS = 1_000;
const MAX_WAIT_MS = 60_000;
/** A count is reset after this time without a wrong password. */
const FORGET_MS = 15 * 60_000;

/** Slows down attempts to guess passwords, counted by address and by user name. */
export class WrongPasswords {
  readonly #clock: Clock;
  readonly #most: number;
  /** Ordered by the last wrong password, oldest first. */
  readonly #counts = new Map<string, Count>();

  constructor(clock: Clock, most: number) {
    this.#clock = clock;
    this.#most = most;
  }

  /** @throws {Refusal} 429 with the time to wait */
  refuseTooMany(name: string, from: string): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [key] of keysOf(name, from)) {
      const count = this.#counts.get(key);
      if (count === undefined || count.waitUntilMs <= nowMs) continue;
      const seconds = Math.ceil((count.waitUntilMs - nowMs) / 1000);
      throw new Refusal(429, `Too many wrong passwords: wait ${seconds} s`, undefined, {
        'retry-after': String(seconds),
      });
    }
  }

  count(name: string, from: string): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [key, free] of keysOf(name, from)) {
      const known = this.#counts.get(key);
      const count =
        known !== undefined && nowMs - known.lastMs < FORGET_MS
          ? known
          : { failures: 0, waitUntilMs: 0, lastMs: 0 };
      count.failures++;
      count.lastMs = nowMs;
      if (count.failures >= free) {
        count.waitUntilMs = nowMs + backoffMs(count.failures - free + 1, FIRST_WAIT_MS, MAX_WAIT_MS);
      }
      this.#counts.delete(key);
      this.#counts.set(key, count);
    }
    for (const key of this.#counts.keys()) {
      if (this.#counts.size <= this.#most) return;
      this.#counts.delete(key);
    }
  }

  forget(name: string, from: string): void {
    for (const [key] of keysOf(name, from)) this.#counts.delete(key);
  }
}

function keysOf(name: string, from: string): [key: string, free: number][] {
  return [
    [`address ${from}`, FREE_OF_ADDRESS],
    [`name ${name.slice(0, 100)}`, FREE_OF_NAME],
  ];
}
