import { impairmentsIn } from '../../metadata/impairments.ts';
import { STALL_MS } from '../../model/stalls.ts';
import type { ClusterHealth } from '../../monitor/health.ts';
import { hasSoundDisk, hasSoundReplica, isHealthy, reachEachOther } from '../world/soundness.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { CANARY_TOPIC, type Canary, type CanaryInvariant, type CanaryPartition } from './canary.ts';
import { Suspicions } from './suspicions.ts';

const OUTAGE_MS = 10_000;
const CONFIRM_MS = 2_000;
/** The time after which reports must have caught up with the end of a fault. */
const ENDED_MS = 20_000;
const ENDED_CONFIRM_MS = 4_000;
const ENDED_EVERY_MS = 2_000;
/** The reasons with which a node admits that it can't know. */
const IGNORANCE: ReadonlySet<string> = new Set(['MetadataStale', 'NodeStateUnknown']);

const healthOf = (node: WorldNode): ClusterHealth | undefined =>
  node.isServing && !node.isStopping ? node.process!.node.monitor.clusterHealth() : undefined;

/**
 * Truth: health names what clients suffer. When a partition has acknowledged no write for 10 s, no node says green. If the
 * cause has stayed the same for that long, each node says red, or that it can't know.
 */
export class SufferingIsNamed implements CanaryInvariant {
  readonly #world: World;
  readonly #canary: Canary;
  readonly #suspicions: Suspicions;
  /** A node that said green too late. It was right if the outage had just ended, which the next writes show. */
  readonly #saidGreen = new Map<CanaryPartition, string>();
  /** The leader of each partition, and when it first changed under the present cause. */
  readonly #leaders = new Map<
    CanaryPartition,
    { readonly id: number | undefined; readonly changedMs: number }
  >();

  constructor(world: World, canary: Canary) {
    this.#world = world;
    this.#canary = canary;
    this.#suspicions = new Suspicions(world, CONFIRM_MS);
  }

  check(steadyMs: number): void {
    for (const partition of this.#canary.partitions)
      this.#suspicions.note(partition, this.#problem(partition, steadyMs));
  }

  #problem(partition: CanaryPartition, steadyMs: number): string | undefined {
    const outageMs = this.#isForgotten(partition) ? 0 : this.#canary.outageMs(partition);
    const hasNewLeader = this.#hasNewLeader(partition, steadyMs);
    if (outageMs < OUTAGE_MS) this.#saidGreen.delete(partition);
    if (outageMs < OUTAGE_MS || this.#saidGreen.has(partition)) return this.#saidGreen.get(partition);
    const outage = `${CANARY_TOPIC}-${partition.index} had taken no write for ${(outageMs / 1000).toFixed(1)} s`;
    let problem: string | undefined;
    for (const node of this.#world.nodes) {
      const health = healthOf(node);
      if (health === undefined || health.status === 'red') continue;
      const names = health.reasons.map(({ what }) => what);
      if (health.status === 'green')
        this.#saidGreen.set(partition, `Truth: ${node.name} said green when ${outage}`);
      else if (
        steadyMs >= OUTAGE_MS &&
        !names.some(name => IGNORANCE.has(name)) &&
        !(hasNewLeader && this.#world.coverage.exempts('new leader'))
      )
        problem = `Truth: ${node.name} named only ${names.join(', ')} when ${outage}`;
    }
    return this.#saidGreen.get(partition) ?? problem;
  }

  #isForgotten({ index }: CanaryPartition): boolean {
    const { image, coverage } = this.#world;
    return (
      coverage.exemptions.has('lost metadata') &&
      image !== undefined &&
      image.topics.byName(CANARY_TOPIC)?.partitions[index] === undefined
    );
  }

  /** Only the first change of the leader counts, and only one after the cause has stayed the same for some time. */
  #hasNewLeader(partition: CanaryPartition, steadyMs: number): boolean {
    const { image, time } = this.#world;
    const id = image?.topics.byName(CANARY_TOPIC)?.partitions[partition.index]?.leader;
    const last = this.#leaders.get(partition);
    let changedMs = last === undefined || steadyMs < OUTAGE_MS - STALL_MS ? -Infinity : last.changedMs;
    if (last !== undefined && last.id !== id && changedMs === -Infinity) changedMs = time.nowMs;
    this.#leaders.set(partition, { id, changedMs });
    return time.nowMs - changedMs < STALL_MS;
  }
}

/**
 * Truth: health stops naming what has ended. After 20 s without a change, no node that reaches the active controller blames a
 * broker, a disk or a leader that works. `run/reported_health.ts` demands the same of alerts when everything is repaired.
 */
export class EndsAreNoticed implements CanaryInvariant {
  readonly #world: World;
  readonly #canary: Canary;
  readonly #suspicions: Suspicions;
  #checkedMs = 0;

  constructor(world: World, canary: Canary) {
    this.#world = world;
    this.#canary = canary;
    this.#suspicions = new Suspicions(world, ENDED_CONFIRM_MS);
  }

  check(steadyMs: number): void {
    const world = this.#world;
    if (world.time.nowMs - this.#checkedMs < ENDED_EVERY_MS) return;
    this.#checkedMs = world.time.nowMs;
    const healthy = steadyMs < ENDED_MS ? [] : world.nodes.filter(node => isHealthy(world, node));
    const active = healthy.find(({ process }) => process!.broker.isActiveController);
    const informed =
      active === undefined ? [] : healthy.filter(node => reachEachOther(world, [node, active]));
    for (const node of world.nodes) {
      const reasons = informed.includes(node) ? healthOf(node)!.reasons : [];
      const stale = reasons.find(({ subjects, what }) =>
        subjects.some(subject => this.#hasEnded(what, subject, informed)),
      );
      this.#suspicions.note(
        node,
        stale && `Truth: ${node.name} names what has ended: ${stale.what}: ${stale.text}`,
      );
    }
  }

  #hasEnded(what: string, subject: string, informed: readonly WorldNode[]): boolean {
    const node = informed.find(({ id }) => String(id) === subject);
    switch (what) {
      case 'BrokerDown':
      case 'NodeStateUnknown':
        return node !== undefined;
      case 'DiskFull':
      case 'DiskSlow':
      case 'DiskStalled':
        return node !== undefined && hasSoundDisk(node);
      case 'WritesStalled':
        return node !== undefined && this.#leadsSoundly(node);
      case 'OfflinePartitions':
      case 'UnderMinIsr':
        // A deposed leader that is cut off together with its followers takes writes too, but only from their side.
        return this.#canary.partitions.some(
          ({ failingSinceMs, index }) =>
            subject === `${CANARY_TOPIC}-${index}` &&
            failingSinceMs === undefined &&
            this.#canary.claimants(CANARY_TOPIC, index).some(leader => informed.includes(leader)),
        );
      default:
        return false;
    }
  }

  /** Whether all replicas work, of each partition that the node leads. */
  #leadsSoundly(node: WorldNode): boolean {
    const world = this.#world;
    let isSound = true;
    world.image!.topics.forEachPartition(({ isr, leader }, index, { name }) => {
      if (leader !== node.id) return;
      isSound &&= isr.every(id => {
        const replica = world.node(id);
        return (
          isHealthy(world, replica) &&
          hasSoundReplica(replica, name, index) &&
          reachEachOther(world, [node, replica])
        );
      });
    });
    return isSound;
  }
}

/** Truth: a broker is demoted as unreachable only if a link or a machine has had trouble since its process began. */
export class DemotionsAreDeserved implements CanaryInvariant {
  readonly #world: World;
  /** The processes that have seen trouble, by their incarnation. */
  readonly #troubled = new Set<string>();
  #checkedMs = 0;

  constructor(world: World) {
    this.#world = world;
  }

  check(): void {
    const world = this.#world;
    const isCalm =
      reachEachOther(world, world.nodes) &&
      world.nodes.every(
        node =>
          !node.isPaused &&
          hasSoundDisk(node) &&
          (node.process?.sockets.disturbedUntilMs ?? -1) < this.#checkedMs,
      );
    this.#checkedMs = world.time.nowMs;
    for (const { id, name, services } of world.brokers) {
      if (services === undefined) continue;
      const { incarnationId, metadata } = services;
      if (!isCalm) this.#troubled.add(incarnationId);
      const isDemoted = impairmentsIn(metadata.image).some(
        each => each.brokerId === id && each.incarnationId === incarnationId && each.reason === 'unreachable',
      );
      if (isDemoted && !this.#troubled.has(incarnationId))
        world.fail(`Truth: ${name} is demoted as unreachable, but its links have always worked`);
    }
  }
}
