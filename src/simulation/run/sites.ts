import { Invariants } from '../invariants/invariants.ts';
import type { World, WorldOptions } from '../world/world.ts';

/** The further clusters of a world, each with its own invariants. */
export class Sites {
  readonly #world: World;
  readonly #invariants: Invariants[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  add(name: string, defaultMinIsr: number, changes: Partial<WorldOptions> = {}): World {
    const site = this.#world.addSite(name, (node, process) => invariants.opened(node, process), changes);
    const invariants: Invariants = new Invariants(site, { defaultMinIsr });
    this.#invariants.push(invariants);
    return site;
  }

  check(): void {
    for (const invariants of this.#invariants) invariants.check();
  }

  checkTables(): void {
    for (const invariants of this.#invariants) invariants.checkTables();
  }
}
