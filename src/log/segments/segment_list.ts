import { assert } from '../../model/assert.ts';
import type { Offset } from '../../model/ids.ts';
import type { Segment } from './segment.ts';
import { AbortSummary, TimeSummary } from './segment_summary.ts';

/**
 * The segments of a log, ordered by base offset. There is at least one once the log is open. The last one is active.
 */
export class SegmentList {
  #segments: Segment[] = [];
  #removalCount = 0;
  /** The size of all segments but the active one, which alone can grow or shrink. */
  #closedBytes = 0;
  #aborts: AbortSummary | undefined;
  #times: TimeSummary | undefined;

  constructor(segments: readonly Segment[]) {
    this.#set(segments);
  }

  /** Starts a new array: lookups that are under way keep the old one. */
  #set(segments: readonly Segment[]): void {
    this.#segments = [];
    this.#closedBytes = 0;
    this.#dropSummaries();
    for (const segment of segments) this.#add(segment);
  }

  #add(segment: Segment): void {
    this.#closedBytes += this.#segments.at(-1)?.sizeBytes ?? 0;
    segment.onReindexed = this.#dropSummaries;
    this.#segments.push(segment);
  }

  readonly #dropSummaries = (): void => {
    this.#aborts = undefined;
    this.#times = undefined;
  };

  get all(): readonly Segment[] {
    return this.#segments;
  }

  get count(): number {
    return this.#segments.length;
  }

  /** The number of times that segments were removed or replaced. */
  get removalCount(): number {
    return this.#removalCount;
  }

  get first(): Segment {
    return this.#segments[0]!;
  }

  get active(): Segment {
    return this.#segments.at(-1)!;
  }

  get sizeBytes(): number {
    return this.#closedBytes + (this.#segments.at(-1)?.sizeBytes ?? 0);
  }

  /** The segment that contains `offset`, if any does: the last one whose base offset is not above it. */
  floor(offset: Offset): Segment | undefined {
    return this.#segments[this.#floorIndex(offset)];
  }

  /** The next segment; undefined after the active one, or if `segment` is no longer in the log. */
  after(segment: Segment): Segment | undefined {
    const index = this.#floorIndex(segment.baseOffset);
    return this.#segments[index] === segment ? this.#segments[index + 1] : undefined;
  }

  /** The segments that may have an abort marker at `offset` or later. */
  withAbortsFrom(offset: Offset): Iterable<Segment> {
    this.#aborts ??= new AbortSummary(this.#segments);
    return this.#aborts.from(offset);
  }

  /** The summary for lookups by time in a log that starts at `startOffset`. */
  timesFrom(startOffset: Offset): TimeSummary {
    const first = Math.max(0, this.#floorIndex(startOffset));
    if (this.#times?.first !== first) this.#times = new TimeSummary(this.#segments, first);
    return this.#times;
  }

  #floorIndex(offset: Offset): number {
    let low = -1;
    let high = this.#segments.length - 1;
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if (this.#segments[middle]!.baseOffset <= offset) low = middle;
      else high = middle - 1;
    }
    return low;
  }

  /** Adds a new active segment. */
  push(segment: Segment): void {
    assert(
      this.#segments.length === 0 || segment.baseOffset > this.active.baseOffset,
      `segment ${segment.baseOffset} does not follow the others`,
    );
    this.#add(segment);
  }

  remove(segments: ReadonlySet<Segment>): void {
    this.#removalCount++;
    this.#set(this.#segments.filter(segment => !segments.has(segment)));
  }

  /** Replaces segments with others. */
  replace(old: ReadonlySet<Segment>, cleaned: readonly Segment[]): void {
    this.#removalCount++;
    const left = this.#segments.filter(segment => !old.has(segment));
    this.#set([...left, ...cleaned].sort((a, b) => (a.baseOffset < b.baseOffset ? -1 : 1)));
  }
}
