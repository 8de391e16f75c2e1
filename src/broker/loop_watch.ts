import type { Clock, LogFields, Logger, Timer } from '../model/ports.ts';

interface LoopWatchOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** The time that the process has spent on the CPU or in system calls so far. */
  readonly busyMs: () => number;
  /** The time that the event loop has waited for events so far. Without it the loop counts as never idle. */
  readonly idleMs?: () => number;
  /** Called with the delay of each tick. */
  readonly ticked?: (lateMs: number) => void;
}

/** An event loop that is blocked for longer is worth a warning: no request is served meanwhile. */
const HOLD_MS = 200;
/** If the process was busy for less time, the loop was not blocked: the process was paused, or got no CPU time. */
const LEAST_BUSY_MS = HOLD_MS / 2;
const TICK_MS = 50;
/** Each tick wakes the process, which is much of the work of a quiet node. */
const QUIET_TICK_MS = HOLD_MS;
/** An event loop that waits for events in this much of its time is quiet. */
const QUIET_FRACTION = 0.75;
/** The least time between two warnings. All blocks are counted. */
const WARNING_PAUSE_MS = 1_000;
/** A loop whose tick is this late has stood still. Its backlog of events may take as long again. */
const STANDSTILL_MS = 1_000;
/** A warning about a timer contains this number of characters of its source code. */
const TIMER_CHARACTERS = 100;

/**
 * Warns when a request or a timer blocks the event loop, and names it. Requests and timers report when they begin and when
 * they return to the event loop, and a timer of this class reports in between. So a long time between two reports was
 * spent by the one that made the second report, unless the loop waited for events. A pause of the whole process is not a
 * block: the process was not busy.
 */
export class LoopWatch {
  readonly #options: LoopWatchOptions;
  /** The time of the last report. */
  #lastMs: number;
  /** `busyMs` at the last tick. */
  #lastBusyMs: number;
  /** The time of the last tick, and `idleMs` then. */
  #tickMs: number;
  #tickIdleMs: number;
  #timer: Timer | undefined;
  #warnedMs = -WARNING_PAUSE_MS;
  /** The time of the last tick that followed a standstill. */
  #resumedMs = Number.NEGATIVE_INFINITY;
  /** Number of blocks since the start. */
  holds = 0;
  /** Their total time. */
  heldMs = 0;
  /** The requests in flight. They are named if it is unclear what blocked the loop. */
  underWay: () => readonly LogFields[] = () => [];

  constructor(options: LoopWatchOptions) {
    this.#options = options;
    this.#lastMs = options.clock.monotonicMs();
    this.#lastBusyMs = options.busyMs();
    this.#tickMs = this.#lastMs;
    this.#tickIdleMs = this.#idleMs();
  }

  start(): void {
    this.#schedule(TICK_MS);
  }

  #schedule(delayMs: number): void {
    this.#timer = this.#options.clock.startTimer(delayMs, () => this.#tick(delayMs));
  }

  #tick(delayMs: number): void {
    const { busyMs, clock, ticked } = this.#options;
    const nowMs = clock.monotonicMs();
    const passedMs = nowMs - this.#tickMs;
    const idleMs = this.#idleMs();
    const isQuiet = idleMs - this.#tickIdleMs >= QUIET_FRACTION * passedMs;
    this.begun(nowMs);
    this.#lastBusyMs = busyMs();
    if (passedMs > STANDSTILL_MS) this.#resumedMs = nowMs;
    this.#tickMs = nowMs;
    this.#tickIdleMs = idleMs;
    ticked?.(Math.max(0, passedMs - delayMs));
    this.#schedule(isQuiet ? QUIET_TICK_MS : TICK_MS);
  }

  #idleMs(): number {
    return this.#options.idleMs?.() ?? 0;
  }

  /** Whether the present event may have happened while the loop was blocked, or the process paused. */
  get hasJustStood(): boolean {
    if (this.#timer === undefined) return false;
    const nowMs = this.#options.clock.monotonicMs();
    return nowMs - this.#tickMs > STANDSTILL_MS || nowMs - this.#resumedMs < STANDSTILL_MS;
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Called when a request or a timer begins. */
  begun(nowMs: number): void {
    if (nowMs - this.#lastMs > HOLD_MS) this.#held(nowMs, () => ({ underWay: this.underWay() }));
    this.#lastMs = nowMs;
  }

  /** Called when a request or a timer returns to the event loop. */
  ended(nowMs: number, what: { readonly description: LogFields }): void {
    if (nowMs - this.#lastMs > HOLD_MS) this.#held(nowMs, () => what.description);
    this.#lastMs = nowMs;
  }

  /** @returns a clock whose timers report to this watch */
  watched(clock: Clock): Clock {
    return {
      nowMs: () => clock.nowMs(),
      trustedNowMs: () => clock.trustedNowMs(),
      uptimeMs: () => clock.uptimeMs?.() ?? clock.monotonicMs(),
      monotonicMs: () => clock.monotonicMs(),
      afterTurn: callback => clock.afterTurn(callback),
      startTimer: (delayMs, callback) =>
        clock.startTimer(delayMs, () => {
          this.begun(clock.monotonicMs());
          callback();
          this.#timerEnded(clock.monotonicMs(), callback);
        }),
    };
  }

  #timerEnded(nowMs: number, callback: () => void): void {
    if (nowMs - this.#lastMs > HOLD_MS) {
      this.#held(nowMs, () => ({ timer: String(callback).slice(0, TIMER_CHARACTERS) }));
    }
    this.#lastMs = nowMs;
  }

  #held(nowMs: number, what: () => LogFields): void {
    const workedMs = nowMs - this.#tickMs - (this.#idleMs() - this.#tickIdleMs);
    if (workedMs <= HOLD_MS) return;
    const heldMs = Math.round(Math.min(workedMs, nowMs - this.#lastMs));
    const totalMs = this.#options.busyMs();
    const busyMs = totalMs - this.#lastBusyMs;
    this.#lastBusyMs = totalMs;
    if (busyMs < LEAST_BUSY_MS) return;
    this.holds++;
    this.heldMs += heldMs;
    if (nowMs - this.#warnedMs < WARNING_PAUSE_MS) return;
    this.#warnedMs = nowMs;
    this.#options.logger.warn('The event loop was blocked: no request was served meanwhile', {
      heldMs,
      busyMs: Math.round(busyMs),
      ...what(),
    });
  }
}
