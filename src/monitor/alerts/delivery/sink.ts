import type { Failure } from '../../../model/failure.ts';
import { MAX_NOTIFICATIONS_OF_SINK } from '../../../model/limits.ts';
import type { Clock, Logger, Timer } from '../../../model/ports.ts';
import { backoffMs } from '../../../model/tasks/backoff.ts';
import { NotTaken } from './alert_transport.ts';

export interface SinkStatus {
  /** `webhook http://…` */
  readonly name: string;
  readonly sent: number;
  readonly failed: number;
  /** Messages that were given up, because the receiver refused them or too many waited. */
  readonly dropped: number;
  /** Messages that are still to be sent. */
  readonly waiting: number;
  /** Why the last attempt failed; undefined after a success. */
  readonly failure: string | undefined;
}

interface SinkOptions {
  readonly name: string;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Sends one message. */
type Send = () => Promise<Failure | undefined>;

const FIRST_RETRY_MS = 1000;
const LAST_RETRY_MS = 60_000;
/** After this many failed attempts, about four minutes, a sink counts as dead, and alerts count as sent without it. */
const DEAD_AFTER_ATTEMPTS = 8;

/**
 * Sends messages to one receiver, one after the other, and retries each until the receiver accepts it or refuses it for
 * good. A newer message with the same key replaces one that still waits, so the queue is no longer than the number of
 * rules.
 *
 *     idle → sending          a message was added
 *     sending → idle          the receiver accepted or refused the last message
 *     sending → pausing       an attempt failed: the pause is 1 s, doubles with each failure up to a minute, and is at
 *                             least as long as the receiver asks for; another message is tried after it
 *     pausing → sending       the pause is over
 */
export class Sink {
  readonly name: string;
  readonly #clock: Clock;
  readonly #logger: Logger;
  /** By key, in the order in which they are sent. */
  readonly #waiting = new Map<string, Send>();
  #sent = 0;
  #failed = 0;
  #dropped = 0;
  #attempts = 0;
  #failure: Failure | undefined;
  #isSending = false;
  #pause: Timer | undefined;
  #isClosed = false;

  constructor({ name, clock, logger }: SinkOptions) {
    this.name = name;
    this.#clock = clock;
    this.#logger = logger;
  }

  get status(): SinkStatus {
    return {
      name: this.name,
      sent: this.#sent,
      failed: this.#failed,
      dropped: this.#dropped,
      waiting: this.#waiting.size,
      failure: this.#failure?.message,
    };
  }

  /** Whether a message with this key still waits, and the sink is not dead. */
  isWaitingFor(key: string): boolean {
    return this.#waiting.has(key) && this.#attempts < DEAD_AFTER_ATTEMPTS;
  }

  send(key: string, send: Send): void {
    if (this.#isClosed) return;
    this.#waiting.delete(key);
    this.#waiting.set(key, send);
    if (this.#waiting.size > MAX_NOTIFICATIONS_OF_SINK) {
      const [oldest] = this.#waiting.keys();
      this.#waiting.delete(oldest!);
      this.#drop(`more than ${MAX_NOTIFICATIONS_OF_SINK} messages wait`);
    }
    if (!this.#isSending && this.#pause === undefined) void this.#run();
  }

  forget(key: string): void {
    this.#waiting.delete(key);
  }

  close(): void {
    this.#isClosed = true;
    this.#pause?.cancel();
    this.#waiting.clear();
  }

  async #run(): Promise<void> {
    this.#isSending = true;
    for (;;) {
      const [next] = this.#waiting;
      if (next === undefined || this.#isClosed) break;
      const [key, send] = next;
      const failure = await send();
      this.#failure = failure;
      // A newer message may have replaced this one meanwhile.
      const isCurrent = this.#waiting.get(key) === send;
      if (isCurrent) this.#waiting.delete(key);
      if (failure === undefined) this.#sent++;
      else this.#failed++;
      if (failure === undefined || (failure instanceof NotTaken && failure.isFinal)) {
        this.#attempts = 0;
        if (failure !== undefined) this.#drop(failure.message);
        continue;
      }
      // The message goes to the end of the queue: if the receiver can't handle it, others still get through.
      if (isCurrent) this.#waiting.set(key, send);
      this.#attempts++;
      this.#retryLater(failure instanceof NotTaken ? failure.retryAfterMs : 0);
      break;
    }
    this.#isSending = false;
  }

  #drop(why: string): void {
    this.#dropped++;
    this.#logger.warn('Dropped a message about alerts', { sink: this.name, error: why });
  }

  #retryLater(leastMs: number): void {
    if (this.#isClosed) return;
    const delayMs = Math.max(leastMs, backoffMs(this.#attempts, FIRST_RETRY_MS, LAST_RETRY_MS));
    this.#pause = this.#clock.startTimer(delayMs, () => {
      this.#pause = undefined;
      void this.#run();
    });
  }
}
