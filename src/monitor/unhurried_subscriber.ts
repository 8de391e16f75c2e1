import type { MetadataDelta } from '../metadata/image/metadata_delta.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import type { MetadataSubscriber } from '../metadata/metadata_publisher.ts';
import type { Clock } from '../model/ports.ts';
import type { LeaderAndEpoch } from '../raft/metadata_quorum.ts';

/** By this time the node has applied a large change itself, and has told clients of new leaders. */
const DELAY_MS = 1_000;
/** The loss of a broker with many partitions makes several large changes, each soon after the one before. */
const NEXT_MS = 250;
/** Changes wait no longer than this. */
const MAX_DELAY_MS = 5_000;

interface UnhurriedReader extends MetadataSubscriber {
  /** Called when no other change waits. */
  caughtUp?(): void;
}

/** Passes changes of the metadata on in their order, but large ones later: the node has more urgent work then. */
export class UnhurriedSubscriber implements MetadataSubscriber {
  readonly #clock: Clock;
  readonly #subscribers: readonly UnhurriedReader[];
  /** Calls that wait; undefined when none do. */
  #waiting: (() => void)[] | undefined;
  /** When the last large change came, on the monotonic clock. */
  #lastLargeMs = 0;

  constructor(clock: Clock, subscribers: readonly UnhurriedReader[]) {
    this.#clock = clock;
    this.#subscribers = subscribers;
  }

  metadataChanged(delta: MetadataDelta, image: MetadataImage): void {
    this.#call(delta.isLarge, subscriber => subscriber.metadataChanged(delta, image));
  }

  leaderChanged(leader: LeaderAndEpoch): void {
    this.#call(false, subscriber => subscriber.leaderChanged?.(leader));
  }

  #call(isLarge: boolean, call: (subscriber: UnhurriedReader) => void): void {
    const run = () => this.#subscribers.forEach(call);
    const nowMs = this.#clock.monotonicMs();
    if (isLarge) this.#lastLargeMs = nowMs;
    if (this.#waiting !== undefined) this.#waiting.push(run);
    else if (isLarge) {
      this.#waiting = [run];
      this.#clock.startTimer(DELAY_MS, () => this.#runWhenComplete(nowMs + MAX_DELAY_MS));
    } else {
      run();
      this.#caughtUp();
    }
  }

  #runWhenComplete(latestMs: number): void {
    const nowMs = this.#clock.monotonicMs();
    const restMs = Math.min(this.#lastLargeMs + NEXT_MS, latestMs) - nowMs;
    if (restMs <= 0) this.#runNext();
    else this.#clock.startTimer(restMs, () => this.#runWhenComplete(latestMs));
  }

  /** Runs one call, and the next one after other work. */
  #runNext(): void {
    const waiting = this.#waiting!;
    waiting.shift()!();
    if (waiting.length > 0) {
      this.#clock.startTimer(0, () => this.#runNext());
      return;
    }
    this.#waiting = undefined;
    this.#caughtUp();
  }

  #caughtUp(): void {
    for (const subscriber of this.#subscribers) subscriber.caughtUp?.();
  }
}
