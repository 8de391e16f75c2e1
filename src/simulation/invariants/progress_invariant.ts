import { lacksCatalog } from '../tier/lost_catalog.ts';
import { hasMajority } from '../world/majority.ts';
import { hasSoundReplica, isHealthy, reachEachOther } from '../world/soundness.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { CANARY_TOPIC, type Canary, type CanaryInvariant, type CanaryPartition } from './canary.ts';
import { Suspicions } from './suspicions.ts';

interface ProgressOptions {
  /** The value of `replica.lag.time.max.ms`, if the operator has set one. */
  readonly lagLimitMs: number | undefined;
  /** The nodes with flipped bits. */
  readonly damagedNodes: () => ReadonlySet<WorldNode>;
}

const WITHIN_MS = 15_000;
const CONFIRM_MS = 2_000;
/** A leader looks for lagging followers twice within the limit. */
const LAG_LIMITS = 1.5;

/**
 * Progress: a partition takes writes within 15 s of the last change of machines and links, without a repair, if a majority of the
 * controllers and `min.insync.replicas` healthy replicas reach each other, and one of these is in sync or eligible.
 */
export class ProgressInvariant implements CanaryInvariant {
  /** The time after which a violation has shown. */
  readonly limitMs: number;
  readonly #world: World;
  readonly #canary: Canary;
  readonly #options: ProgressOptions;
  readonly #suspicions: Suspicions;

  constructor(world: World, canary: Canary, options: ProgressOptions) {
    this.#world = world;
    this.#canary = canary;
    this.#options = options;
    this.#suspicions = new Suspicions(world, CONFIRM_MS);
    this.limitMs = WITHIN_MS + LAG_LIMITS * (options.lagLimitMs ?? 0) + 2 * CONFIRM_MS;
  }

  check(steadyMs: number): void {
    for (const partition of this.#canary.partitions)
      this.#suspicions.note(
        partition,
        this.#problem(partition, Math.min(steadyMs, this.#canary.outageMs(partition))),
      );
  }

  #problem({ index }: CanaryPartition, waitedMs: number): string | undefined {
    if (waitedMs < WITHIN_MS) return undefined;
    const world = this.#world;
    const groups = this.#ableGroups(index);
    if (groups.length === 0) return undefined;
    if (
      waitedMs < WITHIN_MS + LAG_LIMITS * (this.#options.lagLimitMs ?? 0) &&
      world.coverage.exempts('lag limit')
    )
      return undefined;
    const active = world.controllers.filter(
      node => node.isServing && node.process!.broker.isActiveController,
    );
    const isDistant = (controller: WorldNode) =>
      !groups.some(group => reachEachOther(world, [...group, controller]));
    if (
      active.some(node => isDistant(node) && this.#isFollowed(node)) &&
      world.coverage.exempts('distant controller')
    )
      return undefined;
    if (
      groups.every(group => this.#waitsForTier(index, group)) &&
      world.coverage.exempts('tier without catalog')
    )
      return undefined;
    const ids = groups.at(-1)!.map(({ id }) => id);
    return `Progress: ${CANARY_TOPIC}-${index} has taken no write for ${(waitedMs / 1000).toFixed(1)} s, although nodes [${ids}] are healthy and reach each other`;
  }

  /** Whether the group needs a replica to catch up, which may have to start from the tier. */
  #waitsForTier(index: number, group: readonly WorldNode[]): boolean {
    const image = this.#world.image!;
    const ids = group.map(({ id }) => id);
    const { isr } = image.topics.byName(CANARY_TOPIC)!.partitions[index]!;
    const inSync = isr.filter(id => ids.includes(id));
    return inSync.length < this.#canary.minIsr && lacksCatalog(image, CANARY_TOPIC, ids);
  }

  /** Whether a majority has sound links to the controller. */
  #isFollowed(controller: WorldNode): boolean {
    const { controllers } = this.#world;
    return hasMajority(
      controllers.filter(node => reachEachOther(this.#world, [node, controller])),
      controllers,
    );
  }

  /** The groups of healthy nodes that reach each other, and have all that the partition needs. */
  #ableGroups(index: number): WorldNode[][] {
    const world = this.#world;
    const partition = world.image?.topics.byName(CANARY_TOPIC)?.partitions[index];
    if (partition === undefined) return [];
    const damaged = this.#options.damagedNodes();
    const groups: WorldNode[][] = [[]];
    for (const node of world.nodes.filter(each => isHealthy(world, each) && !damaged.has(each)))
      groups.push(...groups.map(group => [...group, node]).filter(group => reachEachOther(world, group)));
    return groups.filter(group => {
      const replicas = partition.replicas.filter(
        id => group.includes(world.node(id)) && hasSoundReplica(world.node(id), CANARY_TOPIC, index),
      );
      const hasWholeLog = replicas.some(id => partition.isr.includes(id) || partition.elr.includes(id));
      return replicas.length >= this.#canary.minIsr && hasWholeLog && hasMajority(group, world.controllers);
    });
  }
}
