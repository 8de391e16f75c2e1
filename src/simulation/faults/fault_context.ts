import type { SeededRandom } from '../seeded_random.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';

/** The world of a fault, and its means. */
export interface FaultContext {
  readonly world: World;
  readonly random: SeededRandom;
  /** Writes to the trace. */
  note(what: string, fields?: Readonly<Record<string, unknown>>): true;
  /** Ends a fault within this time, stretched as the plan says. A fault that lasts when the faults stop stays until it is healed. */
  later(withinMs: number, act: () => void): void;
}

/** Begins a fault at a node. @returns whether it was possible */
export type Fault = (node: WorldNode) => boolean;
