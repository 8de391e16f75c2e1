import type { ProgressInvariants } from '../invariants/progress_invariants.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';

const SICK_MS = 22_000;
const SHORT_STALL_MS = 2_900;
/** The pause between two faults lets replicas catch up. It may end before or after a probation. */
const CALM_MS = [12_000, 12_000, 35_000];
const SLOW_SYNC_MS = [800, 3_000];
/** A round trip takes twice as long, which is too short to lose a session. */
const SLOW_LINK_MS = 400;

const SICKNESSES = [
  'hung disk',
  'hung disk',
  'crawling disk',
  'crawling link',
  'short stall',
  'all disks slow',
] as const;
type Sickness = (typeof SICKNESSES)[number];

/** Makes one machine after another sick, without ending its process. Half of the faults hit the quorum's leader. */
export class SickMachines {
  /** How often each fault happened. */
  readonly counts = new Map<Sickness, number>();
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #progress: ProgressInvariants | undefined;

  /** @param progress undefined if other faults happen as well */
  constructor(world: World, random: SeededRandom, progress: ProgressInvariants | undefined) {
    this.#world = world;
    this.#random = random;
    this.#progress = progress;
  }

  /** Runs the world for at least this time, to the end of a fault. */
  async run(durationMs: number): Promise<void> {
    const world = this.#world;
    const endMs = world.time.nowMs + durationMs;
    for (let calmMs = 3_000; world.time.nowMs + calmMs < endMs; calmMs = this.#pick(CALM_MS)) {
      await world.runUntil(() => false, calmMs + this.#random.below(1_000));
      const sickness = this.#pick(SICKNESSES);
      const leader = world.nodes.find(node => node.services?.quorum.status.role === 'leader');
      const node = this.#pick([leader, undefined]) ?? this.#pick(world.nodes);
      const sickMs = sickness === 'short stall' ? SHORT_STALL_MS : SICK_MS;
      world.trace.note('world', sickness, { node: node.id });
      this.counts.set(sickness, (this.counts.get(sickness) ?? 0) + 1);
      this.#inflict(sickness, node, sickMs);
      await world.runUntil(() => false, sickMs);
      world.trace.note('world', `${sickness} ends`, {});
      for (const each of world.nodes) each.disk.faults = undefined;
      world.network.heal();
      this.#progress?.cured();
    }
    await world.runUntil(() => false, Math.max(0, endMs - world.time.nowMs));
  }

  #inflict(sickness: Sickness, node: WorldNode, sickMs: number): void {
    const { network, nodes, time } = this.#world;
    const untilMs = time.nowMs + sickMs;
    const syncMs = this.#pick(SLOW_SYNC_MS);
    if (sickness === 'all disks slow') for (const each of nodes) delaySyncs(each, () => SLOW_SYNC_MS[0]!);
    else if (sickness === 'crawling disk') delaySyncs(node, () => syncMs);
    else if (sickness !== 'crawling link') delaySyncs(node, () => Math.max(0, untilMs - time.nowMs));
    else {
      for (const { name } of nodes.filter(other => other !== node)) {
        for (const link of [network.link(name, node.name), network.link(node.name, name)]) {
          link.quality = { ...link.quality, latencyMs: SLOW_LINK_MS };
        }
      }
    }
    if (sickness === 'hung disk') this.#progress?.sick(node, 'stalled');
    else if (sickness === 'crawling disk') this.#progress?.sick(node, 'slow');
    else if (sickness === 'crawling link') this.#progress?.sick(node, 'link');
  }

  #pick<T>(from: readonly T[]): T {
    return from[this.#random.below(from.length)]!;
  }
}

function delaySyncs({ disk }: WorldNode, delayMs: () => number): void {
  disk.faults = ({ kind }) =>
    kind === 'sync' || kind === 'sync-directory' ? { delayMs: delayMs() } : undefined;
}
