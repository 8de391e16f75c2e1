import type { World } from '../world/world.ts';

/** Fails a run when something stays wrong for a while. A single look may come just before the cluster catches up. */
export class Suspicions {
  readonly #world: World;
  readonly #confirmMs: number;
  readonly #sinceMs = new Map<unknown, number>();

  constructor(world: World, confirmMs: number) {
    this.#world = world;
    this.#confirmMs = confirmMs;
  }

  /** @param problem undefined if nothing is wrong with the subject now */
  note(subject: unknown, problem: string | undefined): void {
    const { nowMs } = this.#world.time;
    if (problem === undefined) this.#sinceMs.delete(subject);
    else if (!this.#sinceMs.has(subject)) this.#sinceMs.set(subject, nowMs);
    else if (nowMs - this.#sinceMs.get(subject)! >= this.#confirmMs) this.#world.fail(problem);
  }
}
