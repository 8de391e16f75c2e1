import { assert } from '../../model/assert.ts';

/** A part that a later stage of the start makes, and that callbacks of an earlier stage need. It is set once. */
export class Late<Part> {
  readonly #name: string;
  #part: Part | undefined;

  constructor(name: string) {
    this.#name = name;
  }

  set(part: Part): void {
    assert(this.#part === undefined, `${this.#name} set twice`);
    this.#part = part;
  }

  /** The part, for code that can't run before it exists. */
  get value(): Part {
    if (this.#part === undefined) assert(false, `${this.#name} used too early in the start of the node`);
    return this.#part;
  }

  /** The part, for code that may run before it exists, or on a node without the role for it. */
  get ifSet(): Part | undefined {
    return this.#part;
  }
}
