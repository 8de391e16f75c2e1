import type { Operation, Value } from './history.ts';

/** A value at an offset, and an operation that shows it. */
interface Sighting {
  readonly value: Value;
  readonly operation: Operation;
}

/** The log of one key, as a history shows it: the writer and the offset of each value. */
export class KeyLog {
  readonly key: string;
  /** The operation that sent each value. */
  readonly writers = new Map<Value, Operation>();
  /** The first successful operation that polled each value. */
  readonly readers = new Map<Value, Operation>();
  /** By offset: the first value seen there. */
  readonly #first = new Map<number, Sighting>();
  /** By offset: other values seen there. */
  readonly #others = new Map<number, Sighting[]>();
  #offsets: readonly number[] | undefined;
  /**
   * By value: its lowest and its highest index. An index counts only the offsets that have a value, because markers
   * of transactions take offsets as well.
   */
  readonly #places = new Map<Value, { firstIndex: number; lastIndex: number }>();

  constructor(key: string) {
    this.key = key;
  }

  /** An operation shows `value` at `offset`. */
  see(offset: number, value: Value, operation: Operation): void {
    const first = this.#first.get(offset);
    if (first === undefined) {
      this.#first.set(offset, { value, operation });
      return;
    }
    if (first.value === value) return;
    const others = this.#others.get(offset);
    if (others === undefined) this.#others.set(offset, [{ value, operation }]);
    else if (others.every(other => other.value !== value)) others.push({ value, operation });
  }

  /** Gives each offset its index. Must be called once, after the last {@link see}. */
  arrange(): void {
    const offsets = Float64Array.from(this.#first.keys()).sort();
    this.#offsets = [...offsets];
    for (const [index, offset] of this.#offsets.entries()) {
      for (const { value } of this.sightings(offset)) {
        const place = this.#places.get(value);
        if (place === undefined) this.#places.set(value, { firstIndex: index, lastIndex: index });
        else place.lastIndex = index;
      }
    }
  }

  /** All offsets that have a value, ascending. */
  get offsets(): readonly number[] {
    return this.#offsets ?? [];
  }

  /** The values that were seen at an offset: one, unless there is an anomaly. */
  sightings(offset: number): readonly Sighting[] {
    const first = this.#first.get(offset);
    if (first === undefined) return [];
    const others = this.#others.get(offset);
    return others === undefined ? [first] : [first, ...others];
  }

  get inconsistentOffsets(): readonly number[] {
    return [...this.#others.keys()].sort((left, right) => left - right);
  }

  /** The index of a value; undefined when its offset is unknown. */
  firstIndexOf(value: Value): number | undefined {
    return this.#places.get(value)?.firstIndex;
  }

  lastIndexOf(value: Value): number | undefined {
    return this.#places.get(value)?.lastIndex;
  }

  /** Values that have several indexes. */
  *repeated(): Iterable<Value> {
    for (const [value, { firstIndex, lastIndex }] of this.#places) if (firstIndex < lastIndex) yield value;
  }

  /** The offsets of a value. */
  offsetsOf(value: Value): number[] {
    return this.offsets.filter(offset => this.sightings(offset).some(each => each.value === value));
  }
}
