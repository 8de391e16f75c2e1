import type { Sickness, SicknessInvariants } from '../invariants/sickness_invariants.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { DiskTroubles, delayedSyncs, needsRestart } from './disk_troubles.ts';
import { LINK_TROUBLES } from './network_faults.ts';

const SICK_MS = 22_000;
const SHORT_STALL_MS = 2_900;
/** The pause between two faults lets replicas catch up. It may end before or after a probation. */
const CALM_MS = [12_000, 12_000, 35_000];
const SLOW_SYNC_MS = 800;
/** The time from the first hung disk to the second. */
const SECOND_AFTER_MS = 8_000;
/** Less than the reserve of a tenth is free. */
const FEW_INODES = 1.1;
const RESTART_MS = 60_000;

/** Makes one machine after another sick, without ending its process. Half of the faults hit the quorum's leader. */
export class SickMachines {
  /** How often each fault happened. */
  readonly counts = new Map<Sickness, number>();
  readonly #world: World;
  readonly #random: SeededRandom;
  readonly #invariants: SicknessInvariants;
  readonly #troubles: DiskTroubles;

  constructor(world: World, random: SeededRandom, invariants: SicknessInvariants) {
    this.#world = world;
    this.#random = random;
    this.#invariants = invariants;
    this.#troubles = new DiskTroubles(world);
  }

  /** Runs the world for at least this time, to the end of a fault. */
  async run(durationMs: number, sicknesses: readonly Sickness[]): Promise<void> {
    const world = this.#world;
    const possible = sicknesses.filter(each => this.#isPossible(each));
    const endMs = world.time.nowMs + durationMs;
    for (let calmMs = 3_000; world.time.nowMs + calmMs < endMs; calmMs = this.#random.pick(CALM_MS)) {
      await this.#wait(calmMs + this.#random.below(1_000));
      const sickness = this.#random.pick(possible);
      const candidates = sickness === 'failed directory' ? world.brokers : world.nodes;
      const leader = candidates.find(node => node.services?.quorum.status.role === 'leader');
      const node = this.#random.pick([leader, undefined]) ?? this.#random.pick(candidates);
      world.trace.note('world', `sickness: ${sickness}`, { node: node.id });
      this.counts.set(sickness, (this.counts.get(sickness) ?? 0) + 1);
      await this.#inflict(sickness, node);
      await this.#wait(sickness === 'short stall' ? SHORT_STALL_MS : SICK_MS);
      await this.#cure(node);
    }
    await this.#wait(Math.max(0, endMs - world.time.nowMs));
  }

  #isPossible(sickness: Sickness): boolean {
    const { brokers } = this.#world;
    if (sickness === 'failed directory') return this.#world.hasSecondDirectory(brokers[0]!.id);
    return sickness !== 'two hung disks' || brokers.length >= 5;
  }

  async #inflict(sickness: Sickness, node: WorldNode): Promise<void> {
    const world = this.#world;
    this.#invariants.sick(node, sickness);
    switch (sickness) {
      case 'all disks slow':
        for (const { disk } of world.nodes) disk.faults = delayedSyncs(SLOW_SYNC_MS);
        break;
      case 'short stall':
        this.#troubles.begin('hung disk', node, this.#random);
        break;
      case 'two hung disks': {
        this.#troubles.begin('hung disk', node, this.#random);
        await this.#wait(SECOND_AFTER_MS);
        const second = this.#random.pick(world.nodes.filter(other => other !== node));
        this.#invariants.sick(second, sickness);
        this.#troubles.begin('hung disk', second, this.#random);
        break;
      }
      case 'hung disk':
      case 'crawling disk':
      case 'failed directory':
        this.#troubles.begin(sickness, node, this.#random);
        break;
      case 'few inodes':
        node.disk.maxInodes = Math.ceil(FEW_INODES * node.disk.usedInodes);
        break;
      case 'names fail':
        LINK_TROUBLES[sickness](world);
        node.process!.sockets.resetConnections();
        break;
      default:
        LINK_TROUBLES[sickness](world, node);
    }
  }

  async #cure(node: WorldNode): Promise<void> {
    const world = this.#world;
    world.trace.note('world', 'sickness ends');
    for (const each of world.nodes) {
      this.#troubles.end(each);
      each.disk.faults = undefined;
      each.disk.maxInodes = Infinity;
    }
    world.network.heal();
    this.#invariants.cured();
    if (!needsRestart(node)) return;
    await this.#invariants.restart(node, async () => {
      void node.stop().then(() => node.start());
      if (!(await world.runUntil(() => node.isServing && !node.isStopping, RESTART_MS)))
        throw new Error(`${node.name} does not serve again with its repaired disk`);
    });
  }

  async #wait(ms: number): Promise<void> {
    await this.#world.runUntil(() => false, ms);
  }
}
