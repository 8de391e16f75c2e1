import { asNodeId } from '../../model/ids.ts';
import type { DiskOperation } from '../disk_faults.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { SimulatedFile } from '../simulated_file.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { BitFlips } from './bit_flips.ts';
import { type DiskTrouble, DiskTroubles, isDiskTrouble, needsRestart } from './disk_troubles.ts';
import type { Fault } from './fault_context.ts';
import type { FaultKind, FaultPlan } from './fault_kinds.ts';
import { JOURNAL_STEPS } from './journal_steps.ts';
import { mayLoseDisk } from './last_copy.ts';
import { LostDisks, type LostDisksOptions } from './lost_disks.ts';
import { MetadataFlips } from './metadata_flips.ts';
import { networkFaults } from './network_faults.ts';

interface FaultInjectorOptions extends LostDisksOptions {
  readonly random: SeededRandom;
  readonly plan: FaultPlan;
  /** Whether one disk is lost, whatever the state of the cluster. */
  readonly losesDiskAnytime: boolean;
  /** The hosts of clients and of other sites, which partitions may cut off as well. */
  readonly otherHosts: readonly string[];
  /** Called after a bit of a replica was flipped. */
  readonly diskDamaged: (node: WorldNode, topicId: string, index: number) => void;
  /** Draws lines of server.properties for a node that restarts. */
  readonly rollingProperties: (random: SeededRandom) => readonly string[];
}

/** A node that ended by itself is started again within this time. */
/** The share of the aimed power cuts that hit all machines. */
const BLACKOUT_SHARE = 0.25;
const RESTART_MS = 3_000;
const DOWN_MS = 8_000;
const PAUSE_MS = 6_000;
const DISK_MS = 5_000;
/** How far back the state of an old disk is, at most. */
const DISK_AGE_MS = 10_000;
const MAX_JUMP_MS = 600_000;
/** Faults after which every log is closed cleanly, or stays open. */
const WITHOUT_CRASH: readonly FaultKind[] = [
  'bit flips',
  'pause',
  'restart',
  'partition',
  'slow disk',
  'resets',
];

/** Injects faults into a world, as the seed decides: starts one now and then, and ends it after a while. */
export class FaultInjector {
  readonly #options: FaultInjectorOptions;
  readonly #lostDisks: LostDisks;
  readonly #troubles: DiskTroubles;
  readonly #weights: readonly (readonly [kind: FaultKind, weight: number])[];
  readonly #faults: Readonly<Record<Exclude<FaultKind, DiskTrouble>, Fault>>;
  readonly #bitFlips: BitFlips;
  readonly #metadataFlips: MetadataFlips;
  /** How often each fault happened. */
  readonly counts = new Map<FaultKind, number>();
  /** By node: the sum of the jumps of its clock. */
  readonly #jumpedMs = new Map<WorldNode, number>();
  #leftBroken: ReadonlySet<WorldNode> = new Set();
  #isOver = false;

  constructor(options: FaultInjectorOptions) {
    const { otherHosts, plan, random, world } = options;
    this.#options = options;
    this.#lostDisks = new LostDisks(options);
    this.#troubles = new DiskTroubles(world);
    this.#weights = Object.entries(plan.weights) as [FaultKind, number][];
    const ofBitFlips = random.fork();
    const withCrashes = this.#weights.some(([kind]) => !WITHOUT_CRASH.includes(kind));
    this.#bitFlips = new BitFlips(world, ofBitFlips, { withCrashes });
    this.#metadataFlips = new MetadataFlips(world, ofBitFlips);
    this.#faults = {
      ...networkFaults(
        { world, random, note: this.#note.bind(this), later: this.#later.bind(this) },
        otherHosts,
      ),
      kill: node => this.#takeDown('kill', node),
      'power cut': node => this.#takeDown('power cut', node),
      ambush: node => this.#ambush(world.brokers.find(({ isUp }) => !isUp) ?? node),
      'aimed power cut': node => this.#aimPowerCut(node),
      blackout: () => this.#blackOut(),
      pause: node => this.#pause(node),
      restart: node => this.#restart(node),
      'clock jump': node => this.#jump(node),
      'empty disk': node => this.#loseDisk(node),
      'last disk': node => this.#loseLastDisk(node),
      'old disk': node => this.#makeDiskStale(node),
      'bit flips': node => this.#flipBits(node),
      'metadata flips': node => this.#flipMetadata(node),
      'header flips': node => this.#flipBits(node, { inLastHeader: true }) && this.#takeDown('kill', node),
    };
  }

  start(): void {
    if (this.#weights.length > 0) this.#scheduleNext();
  }

  /** Starts no more faults. Those that last stay until {@link heal}. */
  stop(): void {
    this.#isOver = true;
  }

  /** Whether a fault explains that the node has ended by itself. */
  excusesEnd(node: WorldNode): boolean {
    const { coverage } = this.#options.world;
    if (this.#metadataFlips.damagedNode === node) return coverage.exempts('damaged metadata');
    return node.endedAfterErrors && coverage.exempts('disk error');
  }

  /** Whether the node waits for a lost disk, which {@link heal} has not dealt with. */
  hasLostLastCopy(node: WorldNode): boolean {
    return this.#lostDisks.hadLastCopy(node);
  }

  /** Restarts a node that ended by itself, as an operator would. */
  restartSoon(node: WorldNode): void {
    const { world, random } = this.#options;
    world.time.schedule(RESTART_MS * random.fraction(), () => {
      if (!this.#leftBroken.has(node)) node.start();
    });
  }

  /**
   * Ends the faults of these nodes and of the network, and starts those that are down. The other nodes stay as they
   * are.
   */
  heal(nodes: readonly WorldNode[]): void {
    const { world } = this.#options;
    this.#leftBroken = new Set(world.nodes.filter(node => !nodes.includes(node)));
    world.network.heal();
    world.trace.note('world', 'heals', { nodes: nodes.map(({ id }) => id) });
    for (const node of nodes) {
      this.#lostDisks.resolve(node);
      this.#troubles.end(node);
      // Plots and scenarios trouble disks too.
      node.disk.faults = undefined;
      node.disk.capacityBytes = node.disk.initialCapacityBytes;
      node.jumpWall(-(this.#jumpedMs.get(node) ?? 0));
      this.#jumpedMs.delete(node);
      node.resume();
      if (needsRestart(node)) node.kill();
      node.start();
    }
  }

  #scheduleNext(): void {
    const { plan, random, world } = this.#options;
    world.time.schedule(2 * plan.everyMs * random.fraction(), () => {
      if (this.#isOver) return;
      const kind = this.#draw();
      const node = random.pick(world.nodes);
      const hasBegun = isDiskTrouble(kind) ? this.#troubleDisk(kind, node) : this.#faults[kind](node);
      if (hasBegun) this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
      this.#scheduleNext();
    });
  }

  /** Calls `act` within this time, stretched as the plan says, unless the faults are over by then. */
  #later(withinMs: number, act: () => void): void {
    const { plan, random, world } = this.#options;
    world.time.schedule(plan.stretch * withinMs * random.fraction(), () => {
      if (!this.#isOver) act();
    });
  }

  #draw(): FaultKind {
    const weights = this.#weights;
    let rest = this.#options.random.fraction() * weights.reduce((sum, [, weight]) => sum + weight, 0);
    for (const [kind, weight] of weights) {
      rest -= weight;
      if (rest < 0) return kind;
    }
    return weights[0]![0];
  }

  #note(what: string, fields: Readonly<Record<string, unknown>> = {}): true {
    this.#options.world.trace.note('world', what, fields);
    return true;
  }

  #takeDown(kind: 'kill' | 'power cut', node: WorldNode): boolean {
    if (!node.isUp) return false;
    this.#note(kind, { node: node.id });
    const all = kind === 'kill' ? [node] : this.#options.world.onMachineOf(node);
    for (const each of all) {
      if (kind === 'kill') each.kill();
      else each.powerOff();
      this.#later(DOWN_MS, () => each.start());
    }
    return true;
  }

  /** A node that is down has the most to delete when it returns. */
  #ambush(node: WorldNode): boolean {
    const deletes = ({ kind, path }: DiskOperation) =>
      ['remove', 'rename', 'truncate'].includes(kind) && path.endsWith('.log') && node.isServing;
    return (
      this.#lieInWait(node, deletes, () => this.#takeDown('kill', node)) &&
      this.#note('ambush', { node: node.id })
    );
  }

  #aimPowerCut(node: WorldNode): boolean {
    const { random } = this.#options;
    const [step, { isReplay, kind, path }] = random.pick(Object.entries(JOURNAL_STEPS));
    const cut = random.chance(BLACKOUT_SHARE)
      ? () => this.#blackOut()
      : () => this.#takeDown('power cut', node);
    if (!this.#lieInWait(node, each => each.kind === kind && path.test(each.path), cut)) return false;
    if (isReplay === true) this.#takeDown(random.pick(['kill', 'power cut'] as const), node);
    return this.#note('aimed power cut', { node: node.id, step });
  }

  /** Strikes soon after the first of some operations of a node's disk. @returns false if the disk has another fault */
  #lieInWait(
    { disk }: WorldNode,
    isAwaited: (operation: DiskOperation) => boolean,
    strike: () => void,
  ): boolean {
    if (disk.faults !== undefined) return false;
    const { random, world } = this.#options;
    const disarm = () => {
      if (disk.faults === watch) disk.faults = undefined;
    };
    const watch = (operation: DiskOperation): undefined => {
      if (!isAwaited(operation)) return;
      disarm();
      world.time.schedule(disk.syncMs * random.fraction(), () => this.#isOver || strike());
    };
    disk.faults = watch;
    this.#later(2 * DOWN_MS, disarm);
    return true;
  }

  #blackOut(): boolean {
    const { world } = this.#options;
    this.#note('blackout');
    for (const node of world.nodes) {
      node.powerOff();
      this.#later(DOWN_MS, () => node.start());
    }
    return true;
  }

  #pause(node: WorldNode): boolean {
    const { process } = node;
    if (process === undefined || node.isPaused) return false;
    this.#note('pause', { node: node.id });
    node.pause();
    this.#later(PAUSE_MS, () => process.clock.resume());
    return true;
  }

  #restart(node: WorldNode): boolean {
    if (!node.isServing || node.isStopping) return false;
    const { world, random, rollingProperties } = this.#options;
    const properties = rollingProperties(random);
    this.#note('restart', { node: node.id, properties });
    void node.stop().then(() => {
      world.setProperties(node.id, properties);
      this.restartSoon(node);
    });
    return true;
  }

  #jump(node: WorldNode): boolean {
    const byMs = Math.round((this.#options.random.fraction() - 0.5) * 2 * MAX_JUMP_MS);
    this.#note('clock jump', { node: node.id, byMs });
    node.jumpWall(byMs);
    this.#jumpedMs.set(node, (this.#jumpedMs.get(node) ?? 0) + byMs);
    return true;
  }

  #troubleDisk(kind: DiskTrouble, node: WorldNode): boolean {
    if (!this.#troubles.begin(kind, node, this.#options.random)) return false;
    this.#later(DISK_MS, () => {
      this.#troubles.end(node);
      if (needsRestart(node)) this.#restart(node);
    });
    return true;
  }

  #flipBits(node: WorldNode, options = { inLastHeader: false }): boolean {
    const flipped = this.#bitFlips.flip(node, options);
    if (flipped === undefined) return false;
    node.diskTroubleEndMs = Infinity;
    this.#options.diskDamaged(node, flipped.topicId, flipped.index);
    return this.#note('bit flips', { node: node.id, path: flipped.path, position: flipped.position });
  }

  /** A node reads its old metadata at a start, so the process ends after the flip, in one of three ways. */
  #flipMetadata(node: WorldNode): boolean {
    const flipped = this.#metadataFlips.flip(node);
    if (flipped === undefined) return false;
    this.#note('metadata flips', { node: node.id, path: flipped.path, position: flipped.position });
    this.#faults[this.#options.random.pick(['kill', 'power cut', 'restart'] as const)](node);
    return true;
  }

  get unrepairedFiles(): ReadonlySet<SimulatedFile> {
    return this.#bitFlips.unrepairedFiles;
  }

  /** The nodes on whose disks a flipped bit is neither repaired nor deleted with its file. */
  get damagedNodes(): ReadonlySet<WorldNode> {
    const { damagedNode } = this.#metadataFlips;
    return new Set([...this.#bitFlips.damagedNodes, ...(damagedNode === undefined ? [] : [damagedNode])]);
  }

  /**
   * Copies the disk, and puts the copy back later, when all other nodes have everything. This never happens to a
   * controller, because a quorum does not survive a voter that forgets its vote. Nor does it happen unless the
   * controllers know of a change since the copy, because nothing else shows how old the disk is.
   */
  #makeDiskStale(node: WorldNode): boolean {
    const { world, diskLost } = this.#options;
    if (world.isController(node.id) || !node.isServing) return false;
    const { disk } = node;
    const copy = disk.copy();
    const known = lastChange(world, node);
    this.#later(DISK_AGE_MS, () => {
      if (node.disk !== disk || this.damagedNodes.size > 0 || !mayLoseDisk(world, node)) return;
      if (lastChange(world, node) <= known) return;
      this.#note('old disk', { node: node.id });
      diskLost(node);
      node.replaceDisk(copy);
      this.#later(DOWN_MS, () => node.start());
    });
    return true;
  }

  #loseLastDisk(node: WorldNode): boolean {
    const { world } = this.#options;
    if (!world.isBroker(node.id) || !this.#loseDisk(node)) return false;
    for (const other of world.brokers) this.#restart(other);
    return true;
  }

  #loseDisk(node: WorldNode): boolean {
    const { losesDiskAnytime, world } = this.#options;
    // This disk may have the only undamaged copy of what is damaged on the other one.
    if ([...this.damagedNodes].some(damaged => damaged !== node)) return false;
    const isAllowed = losesDiskAnytime ? this.#lostDisks.isEmpty : mayLoseDisk(world, node);
    if (!isAllowed) return false;
    this.#note('empty disk', { node: node.id });
    this.#lostDisks.lose(node);
    this.#later(DOWN_MS, () => node.start());
    return true;
  }
}

/** The last change of a node's disk that the controllers know of. */
function lastChange(world: World, { id }: WorldNode): bigint {
  let last = -1n;
  for (const { services } of world.controllers) {
    const changes = services?.metadata.image.cluster.brokers.get(asNodeId(id))?.lastChanges.values() ?? [];
    for (const offset of changes) if (offset > last) last = offset;
  }
  return last;
}
