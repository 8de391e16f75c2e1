/** A pair that occurs in many places would otherwise multiply its conflicts. */
const MAX_CONFLICTS = 20;

/**
 * The conflicts between parts of two schemas. Each pair is compared once. A pair that is met again during its own comparison
 * is taken for compatible, so that recursive schemas end.
 */
export class Verdicts {
  readonly #ids = new Map<object, number>();
  readonly #known = new Map<string, readonly string[]>();
  /** The pairs without conflicts, in order. Later ones may rest on an assumption about earlier ones. */
  readonly #assumed: string[] = [];

  of(
    ones: readonly object[],
    others: readonly object[],
    compare: () => readonly string[],
  ): readonly string[] {
    const key = `${this.#keyOf(ones)} ${this.#keyOf(others)}`;
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    const count = this.#assumed.length;
    this.#assumed.push(key);
    this.#known.set(key, []);
    const found = [...new Set(compare())].slice(0, MAX_CONFLICTS);
    if (found.length > 0) for (const each of this.#assumed.splice(count)) this.#known.delete(each);
    this.#known.set(key, found);
    return found;
  }

  #keyOf(parts: readonly object[]): string {
    for (const part of parts) if (!this.#ids.has(part)) this.#ids.set(part, this.#ids.size);
    return [...new Set(parts.map(part => this.#ids.get(part)))].sort().join();
  }
}
