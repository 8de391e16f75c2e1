import type { Clock, Cpu, Inflow, Timer } from '../model/ports.ts';
import { type ProducedBatch, ProducerPace } from './producer_pace.ts';

/** The longest wait for more records. */
export const GATHER_MS = 40;

/** A wait goes on for this time after a hold, so that it includes the records that were held back. */
const READ_MS = 1;
/** A connection is alone once it has brought all records for this many waits. */
const WAITS_ALONE = 3;
/** An idempotent producer sends five requests without a response. The fifth reaches a target of this many. */
const REQUESTS_IN_FLIGHT = 4.25;
/** Producers that send single records seldom send so much at once. */
const STREAM_BYTES = 8 * 1024;
/** With more at once, a sync or a request saves little. */
const MAX_TARGET_BYTES = 4 * 1024 * 1024;
/** The target takes 19 waits to grow by as much as one wait without any more records takes away. */
const GROWTH = 1 + 1 / 64;
/** The target grows by this much more after a wait in which records came until the end of its time. */
const STREAM_GROWTH = 1 / 4;
const SHRINKAGE = 0.75;
/** CPUs may be free only because of the waits. So these go on for this time, unless the producer falls behind. */
const AFTER_SCARCE_MS = 1_000;
/** Older timestamps are times of events, not of sending. */
const MAX_AGE_MS = 10_000;

/** The result of one read of a connection. */
export interface Received {
  /** The rise of {@link Gathering.bytes}. */
  readonly addedBytes: number;
  /** The size of the last request. */
  readonly requestBytes: number;
  /** At least the bytes of the next request that were read already. */
  readonly begunBytes: number;
}

/**
 * Lets a broker's leaders wait for more records while CPUs are scarce, before they sync their logs and pass the records
 * to their followers. So fewer syncs, fetches and responses are needed. All logs wait together, because a request has
 * records for many, and its response needs all of them.
 *
 * A wait ends with a target of bytes. Producers send only so much before they need an acknowledgement, and to wait for
 * more would hold them up. So the target grows while it is reached, and falls when the time is over first. The target
 * falls most if no records came for long, because producers that can send make short pauses, too. The target grows most
 * if records came for long: such producers lose little by a wait in vain, and fill their next batches meanwhile.
 *
 * A fall is taken back as far as later batches show that their producer went on making records ({@link ProducerPace}).
 * If a producer falls behind, each wait in vain lowers its rate. Then falls stay, and the target grows slowly.
 *
 * If all records come on one connection, the system holds back its requests until they reach the target. They cost less CPU
 * time in one go than with other programs running in between. While its producer is behind, the target is no more than it
 * can send without a response.
 */
export class Gathering {
  readonly #clock: Clock;
  readonly #cpu: Cpu;
  readonly #pace = new ProducerPace();
  #targetBytes = STREAM_BYTES;
  /** When CPUs were last seen to be scarce. */
  #scarceMs = -Infinity;
  /** Resolves at the end of the present wait; undefined while there is none. */
  #over: Promise<void> | undefined;
  #resolve = (): void => {};
  #timer: Timer | undefined;
  /** The bytes that were appended during the present wait, and the times of the first and the last ones. */
  #bytes = 0;
  #beganMs = 0;
  #appendedMs = 0;
  /** The size of the last batch that was counted. */
  #batchBytes = 0;
  /** The connection that brought the last records, and the number of waits in a row in which it brought all. */
  #inflow: Inflow | undefined;
  #waitsAlone = 0;
  /** The part of {@link #bytes} from that connection, and the size of its largest request. */
  #inflowBytes = 0;
  #largestRequestBytes = 0;
  /** Whether the time of the present wait is over, and the records that were held back are being read. */
  #isReading = false;

  constructor(clock: Clock, cpu: Cpu) {
    this.#clock = clock;
    this.#cpu = cpu;
  }

  /** The bytes that were appended during the present wait. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Counts an append. @returns a promise that its records should wait for; undefined if they should not wait */
  appended(batch: ProducedBatch): Promise<void> | undefined {
    const bytes = batch.sizeBytes;
    // A stream has small batches, too: the last ones before its producer turns to another partition.
    if (bytes < STREAM_BYTES) return this.#over && this.#pace.follows(batch) ? this.#over : undefined;
    const nowMs = this.#clock.monotonicMs();
    const isScarce = this.#cpu.isScarce();
    if (isScarce) this.#scarceMs = nowMs;
    if (nowMs - this.#scarceMs > AFTER_SCARCE_MS) return undefined;
    this.#learnFrom(batch);
    // The first records after a wait are as old as the wait was long.
    if (!isScarce && !this.#keptUp(GATHER_MS)) return undefined;
    const over = this.#over ?? this.#begin(nowMs);
    this.#inflow?.release();
    this.#bytes += bytes;
    this.#batchBytes = bytes;
    this.#appendedMs = nowMs;
    if (this.#bytes >= this.#targetBytes) this.#resolve();
    return over;
  }

  /** To be called when a read of a connection has raised {@link bytes}, and its requests wait for their responses. */
  received(inflow: Inflow, { addedBytes, begunBytes, requestBytes }: Received): void {
    if (inflow !== this.#inflow) {
      this.#inflow = inflow;
      this.#waitsAlone = 0;
      this.#inflowBytes = 0;
      this.#largestRequestBytes = 0;
    }
    this.#inflowBytes += addedBytes;
    this.#largestRequestBytes = Math.max(this.#largestRequestBytes, requestBytes);
    if (this.#waitsAlone < WAITS_ALONE || this.#isReading || !this.#cpu.isScarce()) return;
    const missingBytes = Math.floor(this.#targetBytes - this.#bytes - begunBytes);
    if (missingBytes > this.#batchBytes) inflow.hold(missingBytes);
  }

  /** To be called when a connection has closed, so that its unfinished request does not stay in memory. */
  forget(inflow: Inflow): void {
    if (inflow === this.#inflow) this.#inflow = undefined;
  }

  #learnFrom(batch: ProducedBatch): void {
    const pace = this.#pace;
    const { idleMs } = pace;
    pace.appended(batch);
    if (pace.idleMs < idleMs) this.#scale(fallFor(pace.idleMs) / fallFor(idleMs));
  }

  /** Whether the last producer's newest record was at most one wait old, `agoMs` ago. Undefined if its timestamps do not tell. */
  #keptUp(agoMs: number): boolean | undefined {
    const ageMs = this.#clock.nowMs() - this.#pace.newestMs;
    return ageMs < -GATHER_MS || ageMs > MAX_AGE_MS ? undefined : ageMs - agoMs <= GATHER_MS;
  }

  #begin(nowMs: number): Promise<void> {
    this.#beganMs = nowMs;
    const enough = new Promise<void>(resolve => {
      this.#resolve = resolve;
    });
    this.#timer = this.#clock.startTimer(GATHER_MS, this.#timeOver);
    // The wait ends after the present turn, so that it includes the other records of the same request.
    this.#over = enough.then(() => this.#end());
    return this.#over;
  }

  readonly #timeOver = (): void => {
    this.#isReading = this.#inflow?.release() === true;
    if (this.#isReading) this.#timer = this.#clock.startTimer(READ_MS, this.#resolve);
    else this.#resolve();
  };

  #end(): void {
    this.#timer?.cancel();
    if (this.#bytes >= this.#targetBytes) {
      const streamedMs = this.#keptUp(0) === false ? 0 : this.#appendedMs - this.#beganMs;
      this.#scale(GROWTH + STREAM_GROWTH * weightOf(streamedMs));
    } else {
      // Records that were held back are appended long after they arrived.
      const silentMs = this.#isReading ? (this.#inflow?.silentMs() ?? 0) : 0;
      const pauseMs = Math.max(silentMs, this.#clock.monotonicMs() - this.#appendedMs);
      this.#scale(fallFor(pauseMs));
      this.#pace.paused(this.#keptUp(pauseMs) ? pauseMs : 0);
    }
    this.#waitsAlone = this.#inflowBytes === this.#bytes ? this.#waitsAlone + 1 : 0;
    this.#inflowBytes = 0;
    this.#bytes = 0;
    this.#over = undefined;
    this.#isReading = false;
    if (this.#waitsAlone >= WAITS_ALONE && this.#keptUp(0) === false)
      this.#targetBytes = Math.min(this.#targetBytes, REQUESTS_IN_FLIGHT * this.#largestRequestBytes);
  }

  #scale(factor: number): void {
    this.#targetBytes = Math.min(MAX_TARGET_BYTES, factor * this.#targetBytes);
  }
}

/** The factor for the target after producers were held up for so long. */
function fallFor(idleMs: number): number {
  return SHRINKAGE ** weightOf(idleMs);
}

/** How much a time counts: 1 for a whole wait, and almost 0 for a short part of one. */
function weightOf(timeMs: number): number {
  return Math.min(1, timeMs / GATHER_MS) ** 2;
}
