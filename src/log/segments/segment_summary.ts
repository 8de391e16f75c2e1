import type { Offset } from '../../model/ids.ts';
import type { Pacer } from '../../model/pacer.ts';
import type { Segment } from './segment.ts';

/*
 * Summaries of closed segments, so that a request need not visit each. They share the array of a `SegmentList`, and catch
 * up with new segments when they are asked. The list discards them when a closed segment is removed or changes.
 */

/** The number of leading items that pass the test. No item after the first failure may pass. */
function countLeading<Item>(items: readonly Item[], passes: (item: Item) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (passes(items[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The segments that may have entries in their transaction index. */
export class AbortSummary {
  readonly #segments: readonly Segment[];
  readonly #closed: Segment[] = [];
  /** The index of the first segment that is not summarized. */
  #next = 0;

  constructor(segments: readonly Segment[]) {
    this.#segments = segments;
  }

  /** The segments that may have an abort marker at `offset` or later, in order. */
  *from(offset: Offset): Iterable<Segment> {
    const closed = this.#closed;
    for (; this.#next < this.#segments.length - 1; this.#next++) {
      const segment = this.#segments[this.#next]!;
      if (segment.mayHaveAborts) closed.push(segment);
    }
    const active = this.#segments.at(-1)!;
    const { length } = closed;
    const first = Math.max(0, countLeading(closed, ({ baseOffset }) => baseOffset <= offset) - 1);
    for (let index = first; index < length; index++) yield closed[index]!;
    if (active.mayHaveAborts) yield active;
  }
}

/**
 * The largest timestamps of the segments after the one with the log start offset. That one is always searched, since its
 * largest timestamp may belong to a deleted record.
 */
export class TimeSummary {
  readonly #segments: readonly Segment[];
  /** The index of the segment with the log start offset. */
  readonly first: number;
  /** The segments whose largest timestamp exceeds all earlier ones. Both fields rise strictly. */
  readonly #peaks: { readonly index: number; readonly timestamp: bigint }[] = [];
  /** The index of the first segment that is not summarized. */
  #next: number;

  constructor(segments: readonly Segment[], first: number) {
    this.#segments = segments;
    this.first = first;
    this.#next = first + 1;
  }

  /** The segments that may have a record at `timestamp` or later, in order. @throws {DiskError} */
  async *reaching(timestamp: bigint, pacer: Pacer): AsyncIterable<Segment> {
    yield this.#segments[this.first]!;
    await this.#summarize(pacer, timestamp);
    const peak = this.#peaks[countLeading(this.#peaks, each => each.timestamp < timestamp)];
    for (let index = peak?.index ?? this.#next; index < this.#segments.length; index++) {
      yield this.#segments[index]!;
    }
  }

  /** The segments that may be the first with the log's largest timestamp, in order. @throws {DiskError} */
  async latest(pacer: Pacer): Promise<readonly Segment[]> {
    await this.#summarize(pacer);
    const indexes = [this.first, ...this.#peaks.slice(-1).map(({ index }) => index)];
    return [...indexes.map(index => this.#segments[index]!), ...this.#segments.slice(this.#next)];
  }

  /** Adds closed segments until one reaches `timestamp`. Several calls may run at once. */
  async #summarize(pacer: Pacer, timestamp?: bigint): Promise<void> {
    while (this.#next < this.#segments.length - 1) {
      const highest = this.#peaks.at(-1)?.timestamp;
      if (timestamp !== undefined && highest !== undefined && highest >= timestamp) return;
      const segment = this.#segments[this.#next]!;
      const largest = segment.knownLargestTimestamp?.timestamp;
      if (largest === undefined) {
        await segment.largestTimestamp();
        if (pacer.step()) await pacer.rest();
        continue;
      }
      if (highest === undefined || largest > highest)
        this.#peaks.push({ index: this.#next, timestamp: largest });
      this.#next++;
    }
  }
}
