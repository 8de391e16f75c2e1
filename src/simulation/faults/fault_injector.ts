import { asNodeId } from '../../model/ids.ts';
import type { DiskFault, DiskOperation } from '../disk_faults.ts';
import type { FaultKind, Profile } from '../run/profiles.ts';
import type { SeededRandom } from '../seeded_random.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { BitFlips } from './bit_flips.ts';
import { mayLoseDisk } from './last_copy.ts';
import { LostDisks, type LostDisksOptions } from './lost_disks.ts';
import { MetadataFlips } from './metadata_flips.ts';

interface FaultInjectorOptions extends LostDisksOptions {
  readonly random: SeededRandom;
  readonly profile: Profile;
  /** The hosts of clients, which partitions may cut off as well. */
  readonly clientHosts: readonly string[];
  /** Called after a bit of a replica was flipped. */
  readonly diskDamaged: (node: WorldNode, topicId: string, index: number) => void;
  /** Draws lines of server.properties for a node that restarts. */
  readonly rollingProperties: (random: SeededRandom) => readonly string[];
}

/** A node that ended by itself is started again within this time. */
const RESTART_MS = 3_000;
const DOWN_MS = 8_000;
const PAUSE_MS = 6_000;
const NETWORK_MS = 10_000;
const LATE_MS = 200;
const DISK_MS = 5_000;
/** For how long a disk fault may still end the process. */
const DISK_AFTERMATH_MS = 30_000;
/** How far back the state of an old disk is, at most. */
const DISK_AGE_MS = 10_000;
const MAX_JUMP_MS = 600_000;

/** Injects faults into a world, as the seed decides: starts one now and then, and ends it after a while. */
export class FaultInjector {
  readonly #options: FaultInjectorOptions;
  readonly #lostDisks: LostDisks;
  readonly #everyMs: number;
  readonly #weights: readonly (readonly [kind: FaultKind, weight: number])[];
  readonly #bitFlips: BitFlips;
  readonly #metadataFlips: MetadataFlips;
  /** How often each fault happened. */
  readonly counts = new Map<FaultKind, number>();
  /** By node: until when a disk fault may end its process; Infinity while the fault lasts. */
  readonly #diskFaults = new Map<number, number>();
  /** By node: the sum of the jumps of its clock. */
  readonly #jumpedMs = new Map<WorldNode, number>();
  #leftBroken: ReadonlySet<WorldNode> = new Set();
  #isOver = false;

  constructor(options: FaultInjectorOptions) {
    this.#options = options;
    this.#lostDisks = new LostDisks(options);
    const ofBitFlips = options.random.fork();
    const { faultEveryMs, weights } = options.profile;
    this.#everyMs = this.#pick(faultEveryMs);
    this.#weights = Object.entries(this.#pick(weights)) as [FaultKind, number][];
    const withCrashes = this.#weights.some(([kind]) => kind === 'kill' || kind === 'power cut');
    this.#bitFlips = new BitFlips(options.world, ofBitFlips, { withCrashes });
    this.#metadataFlips = new MetadataFlips(options.world, ofBitFlips);
  }

  start(): void {
    if (this.#weights.length > 0) this.#scheduleNext();
  }

  /** Starts no more faults. Those that last stay until {@link heal}. */
  stop(): void {
    this.#isOver = true;
  }

  /** Whether a disk fault explains that the node ends by itself. */
  hasDiskFault(node: WorldNode): boolean {
    if (this.#metadataFlips.damagedNode === node) return true;
    return (this.#diskFaults.get(node.id) ?? 0) >= this.#options.world.time.nowMs;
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
      this.#repairDisk(node);
      node.jumpWall(-(this.#jumpedMs.get(node) ?? 0));
      this.#jumpedMs.delete(node);
      node.resume();
      node.start();
    }
  }

  #scheduleNext(): void {
    this.#later(2 * this.#everyMs, () => {
      this.#begin(this.#draw());
      this.#scheduleNext();
    });
  }

  /** Calls `act` within this time, unless the faults are over by then. */
  #later(withinMs: number, act: () => void): void {
    const { world, random } = this.#options;
    world.time.schedule(withinMs * random.fraction(), () => {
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

  #pick<T>(from: readonly T[]): T {
    return from[this.#options.random.below(from.length)]!;
  }

  #begin(kind: FaultKind): void {
    const node = this.#pick(this.#options.world.nodes);
    if (!this.#inflict(kind, node)) return;
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1);
  }

  #note(what: string, fields: Readonly<Record<string, unknown>> = {}): true {
    this.#options.world.trace.note('world', what, fields);
    return true;
  }

  /** @returns whether the fault was possible */
  #inflict(kind: FaultKind, node: WorldNode): boolean {
    switch (kind) {
      case 'kill':
      case 'power cut':
        return this.#takeDown(kind, node);
      case 'blackout':
        return this.#blackOut();
      case 'pause':
        return this.#pause(node);
      case 'restart':
        return this.#restart(node);
      case 'partition':
        return this.#partition();
      case 'one-way partition':
        return this.#partitionOneWay(node);
      case 'loss':
      case 'slow links':
        return this.#degrade(kind);
      case 'resets':
        return this.#reset(node);
      case 'stalled connections':
        return this.#stall(kind, node, { withinMs: NETWORK_MS, share: 0.5 });
      case 'late packets':
        return this.#stall(kind, node, { withinMs: LATE_MS, share: 0.2 });
      case 'controllers cut off':
        return this.#cutControllersOff();
      case 'clock jump':
        return this.#jump(node);
      case 'slow disk':
      case 'disk errors':
      case 'failed syncs':
        return this.#faultDisk(kind, node);
      case 'full disk':
        return this.#fillDisk(node);
      case 'empty disk':
        return this.#loseDisk(node);
      case 'last disk':
        return this.#loseLastDisk(node);
      case 'old disk':
        return this.#restoreDisk(node);
      case 'metadata flips':
        return this.#flipMetadata(node);
      case 'header flips':
        return this.#flipBits(node, { inLastHeader: true }) && this.#inflict('kill', node);
      case 'bit flips':
        return this.#flipBits(node);
    }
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

  #partition(): boolean {
    const { world, random, clientHosts } = this.#options;
    const hosts = [...world.nodes.map(({ name }) => name), ...clientHosts];
    const left = hosts.filter(() => random.chance(0.5));
    const right = hosts.filter(host => !left.includes(host));
    if (left.length === 0 || right.length === 0) return false;
    this.#note('partition', { left, right });
    world.network.partition(left, right);
    this.#later(NETWORK_MS, () => this.#unblock(left, right));
    return true;
  }

  #unblock(left: readonly string[], right: readonly string[]): void {
    const { network } = this.#options.world;
    this.#note('partition ends', { left, right });
    for (const one of left) {
      for (const other of right) {
        network.link(one, other).isBlocked = false;
        network.link(other, one).isBlocked = false;
      }
    }
  }

  #partitionOneWay(node: WorldNode): boolean {
    const { world, random } = this.#options;
    const others = world.nodes.filter(other => other !== node && random.chance(0.7)).map(({ name }) => name);
    if (others.length === 0) return false;
    const isDeaf = random.chance(0.5);
    this.#note('one-way partition', { node: node.id, [isDeaf ? 'deafTo' : 'unheardBy']: others });
    if (isDeaf) world.network.block(others, [node.name]);
    else world.network.block([node.name], others);
    this.#later(NETWORK_MS, () => this.#unblock([node.name], others));
    return true;
  }

  #degrade(kind: 'loss' | 'slow links'): boolean {
    const { world, random, clientHosts } = this.#options;
    const hosts = [...world.nodes.map(({ name }) => name), ...clientHosts];
    const host = this.#pick(hosts);
    const links = hosts
      .filter(other => other !== host)
      .flatMap(other => [world.network.link(host, other), world.network.link(other, host)]);
    const before = links.map(({ quality }) => quality);
    const change =
      kind === 'loss'
        ? { loss: 0.3 * random.fraction() }
        : {
            latencyMs: 200 * random.fraction(),
            jitterMs: 100 * random.fraction(),
            bytesPerMs: 10 + 1_000 * random.fraction(),
          };
    this.#note(kind, { host, ...change });
    for (const link of links) link.quality = { ...link.quality, ...change };
    this.#later(NETWORK_MS, () => {
      this.#note(`${kind} ends`, { host });
      for (const [index, link] of links.entries()) link.quality = before[index]!;
    });
    return true;
  }

  #reset(node: WorldNode): boolean {
    const { process } = node;
    if (process === undefined) return false;
    this.#note('resets', { node: node.id });
    process.sockets.resetConnections();
    return true;
  }

  #stall(
    kind: FaultKind,
    node: WorldNode,
    { share, withinMs }: { share: number; withinMs: number },
  ): boolean {
    const { process } = node;
    if (process === undefined) return false;
    const { world, random } = this.#options;
    const forMs = withinMs * random.fraction();
    this.#note(kind, { node: node.id, forMs });
    process.sockets.stallConnections(world.time.nowMs + forMs, () => random.chance(share));
    return true;
  }

  #cutControllersOff(): boolean {
    const { world } = this.#options;
    const controllers = world.controllers.map(({ name }) => name);
    const brokers = world.nodes.map(({ name }) => name).filter(name => !controllers.includes(name));
    if (brokers.length === 0) return false;
    this.#note('controllers cut off', { brokers });
    world.network.partition(controllers, brokers);
    this.#later(NETWORK_MS, () => this.#unblock(controllers, brokers));
    return true;
  }

  #jump(node: WorldNode): boolean {
    const byMs = Math.round((this.#options.random.fraction() - 0.5) * 2 * MAX_JUMP_MS);
    this.#note('clock jump', { node: node.id, byMs });
    node.jumpWall(byMs);
    this.#jumpedMs.set(node, (this.#jumpedMs.get(node) ?? 0) + byMs);
    return true;
  }

  #faultDisk(kind: 'slow disk' | 'disk errors' | 'failed syncs', node: WorldNode): boolean {
    const { random } = this.#options;
    if (!node.isUp || this.#diskFaults.get(node.id) === Infinity) return false;
    const own = random.fork();
    const probability = own.fraction() ** 2;
    this.#note(kind, { node: node.id, probability });
    if (kind !== 'slow disk') this.#diskFaults.set(node.id, Infinity);
    node.disk.faults = operation => faultOf(kind, operation, () => own.chance(probability), own);
    this.#later(DISK_MS, () => this.#repairDisk(node));
    return true;
  }

  #fillDisk(node: WorldNode): boolean {
    if (!node.isUp || this.#diskFaults.get(node.id) === Infinity) return false;
    this.#note('full disk', { node: node.id });
    this.#diskFaults.set(node.id, Infinity);
    node.disk.capacityBytes = node.disk.usedBytes + this.#options.random.below(100_000);
    this.#later(DISK_MS, () => this.#repairDisk(node));
    return true;
  }

  #repairDisk(node: WorldNode): void {
    const isAtFault = this.#diskFaults.get(node.id) === Infinity;
    if (node.disk.faults !== undefined || isAtFault) this.#note('disk mended', { node: node.id });
    node.disk.faults = undefined;
    node.disk.capacityBytes = node.disk.initialCapacityBytes;
    // The fault may still end the current process.
    if (isAtFault) this.#diskFaults.set(node.id, this.#options.world.time.nowMs + DISK_AFTERMATH_MS);
  }

  #flipBits(node: WorldNode, options = { inLastHeader: false }): boolean {
    const flipped = this.#bitFlips.flip(node, options);
    if (flipped === undefined) return false;
    this.#options.diskDamaged(node, flipped.topicId, flipped.index);
    return this.#note('bit flips', { node: node.id, path: flipped.path, position: flipped.position });
  }

  /** A node reads its old metadata at a start, so the process ends after the flip, in one of three ways. */
  #flipMetadata(node: WorldNode): boolean {
    const flipped = this.#metadataFlips.flip(node);
    if (flipped === undefined) return false;
    this.#note('metadata flips', { node: node.id, path: flipped.path, position: flipped.position });
    this.#inflict(this.#pick(['kill', 'power cut', 'restart'] as const), node);
    return true;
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
  #restoreDisk(node: WorldNode): boolean {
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
    const { world, profile } = this.#options;
    // This disk may have the only undamaged copy of what is damaged on the other one.
    if ([...this.damagedNodes].some(damaged => damaged !== node)) return false;
    const isAllowed = profile.losesDiskAnytime === true ? this.#lostDisks.isEmpty : mayLoseDisk(world, node);
    if (!isAllowed) return false;
    this.#note('empty disk', { node: node.id });
    this.#lostDisks.lose(node);
    this.#later(DOWN_MS, () => node.start());
    return true;
  }
}

function faultOf(
  kind: 'slow disk' | 'disk errors' | 'failed syncs',
  operation: DiskOperation,
  happens: () => boolean,
  random: SeededRandom,
): DiskFault | undefined {
  const isSync = operation.kind === 'sync' || operation.kind === 'sync-directory';
  switch (kind) {
    case 'slow disk':
      return isSync || operation.kind === 'read' ? { delayMs: 300 * random.fraction() } : undefined;
    case 'failed syncs':
      return isSync && happens() ? { code: 'EIO' } : undefined;
    case 'disk errors': {
      const mayFail =
        operation.kind === 'read' || operation.kind === 'write' || operation.kind === 'truncate';
      return mayFail && happens() ? { code: 'EIO' } : undefined;
    }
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
