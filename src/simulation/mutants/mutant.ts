/** A deliberate bug: a text in a source file, and what replaces it. */
export interface Mutant {
  readonly name: string;
  /** The effect of the bug. */
  readonly bug: string;
  /** The path below `src/`. */
  readonly file: string;
  /** Must be in the file exactly once. */
  readonly find: string;
  readonly replace: string;
  /** The profile that finds the bug; `mixed` when undefined. */
  readonly profile?: string;
}
