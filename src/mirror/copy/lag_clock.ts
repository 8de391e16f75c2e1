const MAX_SIGHTINGS = 64;

/** Measures lag in time: since when does the source have a record that the copy lacks? It ignores record timestamps. */
export class LagClock {
  /** The source's ends that the copy has not reached, oldest first. */
  #sightings: { readonly offset: bigint; atMs: number }[] = [];
  /** The copy has all that the source had at this time. */
  #completeMs: number;

  constructor(completeMs: number) {
    this.#completeMs = completeMs;
  }

  sourceEndedAt(offset: bigint, atMs: number): void {
    const last = this.#sightings.at(-1);
    if (last?.offset === offset) last.atMs = atMs;
    // The longer the lag, the further apart are the sightings that are worth keeping.
    else if (
      this.#sightings.length < 2 ||
      atMs - last!.atMs >= (atMs - this.#sightings[0]!.atMs) / MAX_SIGHTINGS
    )
      this.#sightings.push({ offset, atMs });
    if (this.#sightings.length > MAX_SIGHTINGS)
      this.#sightings = this.#sightings.filter((_, index) => index % 2 === 0);
  }

  wasCompleteAt(atMs: number): void {
    this.#completeMs = Math.max(this.#completeMs, atMs);
  }

  lagMs(copiedOffset: bigint, nowMs: number): number {
    while (this.#sightings.length > 0 && this.#sightings[0]!.offset <= copiedOffset)
      this.wasCompleteAt(this.#sightings.shift()!.atMs);
    return Math.max(0, nowMs - this.#completeMs);
  }
}
