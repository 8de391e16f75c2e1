import { type Acl, PATTERN_TYPES, WILDCARD } from './acl.ts';

type Pattern = Pick<Acl, 'patternType' | 'resourceName'>;

/** Values by resource pattern, for resources of one type. */
export class PatternTable<Value> {
  readonly #literal = new Map<string, Value>();
  readonly #prefixed = new Map<string, Value>();
  /** The number of prefixes of each length, so that a search tries only lengths that exist. */
  readonly #lengths = new Map<number, number>();

  get isEmpty(): boolean {
    return this.#literal.size === 0 && this.#prefixed.size === 0;
  }

  get(pattern: Pattern): Value | undefined {
    return this.#mapOf(pattern).get(pattern.resourceName);
  }

  set(pattern: Pattern, value: Value): void {
    const map = this.#mapOf(pattern);
    if (map === this.#prefixed && !map.has(pattern.resourceName)) this.#count(pattern.resourceName, 1);
    map.set(pattern.resourceName, value);
  }

  delete(pattern: Pattern): void {
    const map = this.#mapOf(pattern);
    if (map.delete(pattern.resourceName) && map === this.#prefixed) this.#count(pattern.resourceName, -1);
  }

  /** The values of all patterns that cover the resource with this name. */
  covering(name: string): Value[] {
    const found: Value[] = [];
    const add = (value: Value | undefined) => {
      if (value !== undefined) found.push(value);
    };
    add(this.#literal.get(name));
    if (name !== WILDCARD) add(this.#literal.get(WILDCARD));
    for (const length of this.#lengths.keys()) {
      if (length <= name.length) add(this.#prefixed.get(name.slice(0, length)));
    }
    return found;
  }

  *values(): Iterable<Value> {
    yield* this.#literal.values();
    yield* this.#prefixed.values();
  }

  /** Patterns of a type that this release does not know cover only their own name. */
  #mapOf({ patternType }: Pattern): Map<string, Value> {
    return patternType === PATTERN_TYPES.PREFIXED ? this.#prefixed : this.#literal;
  }

  #count({ length }: string, difference: 1 | -1): void {
    const count = (this.#lengths.get(length) ?? 0) + difference;
    if (count === 0) this.#lengths.delete(length);
    else this.#lengths.set(length, count);
  }
}
