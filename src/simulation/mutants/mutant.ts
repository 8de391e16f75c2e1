import type { Profile } from '../run/plan.ts';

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
  /** Narrows the worlds to those in which the bug shows. */
  readonly profile?: Profile;
}
