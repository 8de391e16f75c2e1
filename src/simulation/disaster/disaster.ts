import type { DisasterRecoveryReport } from '../../disaster_recovery/plan_disaster_recovery.ts';
import { decodeInput, encodeInput, type Survivor } from '../../disaster_recovery/survivor.ts';
import {
  DISASTER_RECOVERY_STATE,
  FORMER_MIN_ISR,
  WANTED_REPLICAS,
} from '../../metadata/disaster_recovery_state.ts';
import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { shuffled } from '../../model/shuffled.ts';
import { metadataLogDirectory } from '../../raft/replication/partition_metadata_log.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import type { SeededRandom } from '../seeded_random.ts';
import { SimulatedProcess } from '../simulated_process.ts';
import type { World } from '../world/world.ts';
import type { WorldNode } from '../world/world_node.ts';
import { Operator } from './operator.ts';
import { type Receipt, WITNESS_HOST, WITNESS_TOPIC, Witness } from './witness.ts';

interface DisasterOptions {
  readonly world: World;
  readonly random: SeededRandom;
  /** `clean` strikes a healthy cluster, so nothing may be lost. `anytime` strikes amid faults, and may hit the metadata. */
  readonly kind: 'clean' | 'anytime';
  readonly clientHosts: readonly string[];
  /** Ends all faults, and starts these nodes. */
  readonly heal: (nodes: readonly WorldNode[]) => void;
}

const BEHIND_MS = 10_000;
const WITHIN_MS = 180_000;

/**
 * The loss of a majority of the controllers under load. An operator recovers the survivors and is interrupted, the lost
 * nodes return and must stop, and then they join with empty disks or with their logs.
 */
export class Disaster {
  readonly witness: Witness;
  hasStruck = false;
  readonly #options: DisasterOptions;
  readonly #operator: Operator;
  /** The last image of every node. */
  readonly #images = new Map<WorldNode, MetadataImage>();
  /** The nodes that belong to the recovered cluster, and must not end. */
  readonly #members = new Set<WorldNode>();

  constructor(options: DisasterOptions) {
    this.#options = options;
    this.witness = new Witness(options.world);
    this.#operator = new Operator(options.world, options.random.fork());
  }

  /** Called after each event. */
  observe(): void {
    this.witness.observe();
    for (const node of this.#options.world.nodes)
      if (node.isServing) this.#images.set(node, node.services!.metadata.image);
  }

  /** Whether the node belongs to the recovered cluster. */
  isMember(node: WorldNode): boolean {
    return this.#members.has(node);
  }

  /** Called when a node ends by itself after the disaster. */
  ended(node: WorldNode, { code, message }: Failure): void {
    const isTold = code === Errors.INCONSISTENT_CLUSTER_ID && message.includes('cluster recover');
    if (!isTold || this.#members.has(node)) this.#options.world.fail(`${node.name} ended: ${message}`);
  }

  async run(): Promise<void> {
    const { kind, random, world } = this.#options;
    const lost = this.#drawLost();
    const survivors = world.nodes.filter(node => !lost.includes(node));
    if (kind === 'clean') await this.#tryTooEarly(survivors);
    else if (random.chance(0.4)) await this.#leaveBehind(lost, survivors);
    await this.#strike(lost, survivors);
    const before = this.witness.receipts.splice(0);
    const report = await this.#recover(survivors);
    const oldImages = [...this.#images.values()];
    for (const node of survivors) this.#startMember(node);
    await this.#demand('the survivors serve', () => survivors.every(node => node.isServing));
    const image = () => survivors[0]!.services!.metadata.image;
    for (const old of oldImages) checkCounters(old, image());
    const partitions = image().topics.byName(WITNESS_TOPIC)?.partitions ?? [];
    await this.#demand('the survivors acknowledge records', () =>
      partitions.every((_, index) => this.witness.receipts.some(({ partition }) => partition === index)),
    );
    await this.#bringBack(lost);
    await this.#demand(
      'the cluster has its full strength',
      () => this.#isWhole() && hasFullStrength(image()),
    );
    const promised = [...(kind === 'clean' ? before : vouchedFor(before, report)), ...this.witness.receipts];
    await world.time.run(this.witness.check(promised), { limitMs: WITHIN_MS });
  }

  /** A majority of the controllers, and some of the other brokers. One of each role survives. */
  #drawLost(): WorldNode[] {
    const { random, world } = this.#options;
    const controllers = shuffled(world.controllers, random);
    const others = shuffled(
      world.brokers.filter(({ id }) => !world.isController(id)),
      random,
    );
    return [
      ...controllers.slice(0, Math.floor(controllers.length / 2) + 1),
      ...others.slice(1).filter(() => random.chance(0.5)),
    ];
  }

  /** Demands a refusal while the quorum lives. */
  async #tryTooEarly(survivors: readonly WorldNode[]): Promise<void> {
    const { heal, world } = this.#options;
    heal(world.nodes);
    await this.#demand('the cluster is whole', () => this.#isWhole());
    const node = survivors[0]!;
    node.kill();
    const outcome = await this.#operator.run(node, { execute: true });
    if (!failed(outcome)) throw new Error(`${node.name} was recovered while the quorum answers`);
    node.start();
    await this.#demand('the cluster is whole again', () => this.#isWhole());
  }

  /** Lets the survivors miss records. Ends when one has the metadata that says so, and before it has caught up. */
  async #leaveBehind(lost: readonly WorldNode[], survivors: readonly WorldNode[]): Promise<void> {
    const { heal, world } = this.#options;
    heal(lost);
    for (const node of survivors) node.powerOff();
    await world.runUntil(() => false, BEHIND_MS);
    const offset = this.witness.receipts.at(-1)?.metadataOffset ?? 0n;
    heal(world.nodes);
    await this.#demand('a survivor has the latest metadata', () =>
      survivors.some(
        ({ services }) => services !== undefined && services.quorum.status.logEndOffset > offset,
      ),
    );
  }

  async #strike(lost: readonly WorldNode[], survivors: readonly WorldNode[]): Promise<void> {
    const { clientHosts, heal, kind, random, world } = this.#options;
    this.hasStruck = true;
    // The lost machines may also run on where nobody reaches them.
    const runsOn = random.chance(0.3);
    world.trace.note('world', 'disaster', { lost: lost.map(({ id }) => id), runsOn });
    heal([]);
    for (const node of world.nodes) node.resume();
    if (!runsOn) for (const node of lost) node.powerOff();
    const names = (nodes: readonly WorldNode[]) => nodes.map(({ name }) => name);
    world.network.partition(names(lost), [...names(survivors), ...clientHosts, WITNESS_HOST]);
    await world.runUntil(() => false, 5_000 * random.fraction());
    for (const node of survivors) {
      if (random.chance(0.5)) void node.stop();
      else node.powerOff();
    }
    await this.#demand('the survivors have stopped', () => survivors.every(node => !node.isUp));
    // All answers of the lost nodes have timed out after this.
    await world.runUntil(() => false, 5_000);
    if (kind === 'anytime' && random.chance(0.4))
      for (const node of survivors) await this.#damageMetadata(node);
  }

  /** Removes a node's metadata, or flips a bit in the first half of one of its files. */
  async #damageMetadata(node: WorldNode): Promise<void> {
    const { random, world } = this.#options;
    const process = new SimulatedProcess(node.host, node.disk);
    const { mount } = process;
    const folder = metadataLogDirectory('/data');
    const paths = mount.list(folder).map(name => `${folder}/${name}`);
    const files = paths.filter(path => /\.(log|checkpoint)$/.test(path) && mount.fileSizeBytes(path) > 1_000);
    const path = random.chance(0.5) ? shuffled(files, random)[0] : undefined;
    if (path === undefined) mount.removeDirectory(folder);
    else node.disk.flipBit(path, random.below(mount.fileSizeBytes(path) >> 1), random.below(8));
    world.trace.note(node.name, 'loses metadata', { path });
    world.coverage.exempts('lost metadata');
    await world.time.run(mount.syncDirectory('/data'));
    process.kill();
  }

  async #recover(survivors: readonly WorldNode[]): Promise<DisasterRecoveryReport> {
    const saved: Survivor[] = [];
    for (const node of survivors.length > 1 ? survivors : []) {
      const outcome = await this.#operator.run(node, { task: 'survey' });
      if (failed(outcome) || outcome?.kind !== 'surveyed')
        throw new Error(`Cannot survey ${node.name}: ${outcome}`);
      const copied = decodeInput(
        encodeInput({ survivors: outcome.survivors, emptiesLost: false }),
        node.name,
      );
      if (failed(copied)) throw new Error(copied.message);
      saved.push(...copied.survivors);
    }
    const shown = await this.#operator.run(survivors[0]!, { saved });
    if (failed(shown) || shown?.kind !== 'recovery') throw new Error(`No recovery is planned: ${shown}`);
    for (const node of survivors) await this.#operator.execute(node, { saved });
    return shown.report;
  }

  async #bringBack(lost: readonly WorldNode[]): Promise<void> {
    const { clientHosts, random, world } = this.#options;
    world.network.heal();
    // The manual says to keep clients away from an old majority that may still run.
    if (lost.some(({ isUp }) => isUp) && world.coverage.exempts('disaster'))
      world.network.partition(
        lost.map(({ name }) => name),
        [...clientHosts, WITNESS_HOST],
      );
    for (const node of lost) node.start();
    await this.#demand('the old nodes stop', () => lost.every(node => !node.isUp));
    world.network.heal();
    for (const node of lost) {
      if (random.chance(0.6)) node.wipe();
      else await this.#operator.execute(node, { task: 'join' });
      this.#startMember(node);
    }
  }

  #startMember(node: WorldNode): void {
    this.#members.add(node);
    node.start();
  }

  /** Whether all nodes serve, all controllers vote, and every node sees all replicas in sync. */
  #isWhole(): boolean {
    const { controllers, nodes } = this.#options.world;
    return nodes.every(({ isServing, isStopping, services }) => {
      if (!isServing || isStopping || services!.quorum.status.voters.size < controllers.length) return false;
      const topics = [...services!.metadata.image.topics.all()];
      return topics.every(({ partitions }) =>
        partitions.every(({ isr, replicas }) => isr.length === replicas.length),
      );
    });
  }

  async #demand(what: string, condition: () => boolean): Promise<void> {
    if (await this.#options.world.runUntil(condition, WITHIN_MS)) return;
    throw new Error(`Not within ${WITHIN_MS / 1000} simulated seconds: ${what}`);
  }
}

/** The records that the report promises: those of unnamed partitions, up to the end of the best metadata. */
function vouchedFor(
  receipts: readonly Receipt[],
  { copies, partitionsAtRisk }: DisasterRecoveryReport,
): Receipt[] {
  const end = copies.find(({ isBest }) => isBest)?.endOffset ?? 0;
  const named = partitionsAtRisk
    .filter(({ topic }) => topic === WITNESS_TOPIC)
    .map(({ partition }) => partition);
  return receipts.filter(
    ({ metadataOffset, partition }) => metadataOffset < end && !named.includes(partition),
  );
}

/** No number that a lost node has used may be used again. */
function checkCounters(old: MetadataImage, now: MetadataImage): void {
  if (now.nextProducerId < old.nextProducerId) throw new Error('Producer ids are handed out again');
  if (now.lastOffset <= old.lastOffset) throw new Error('Broker epochs are handed out again');
  old.topics.forEachPartition(({ leaderEpoch }, index, { id, name }) => {
    const epoch = now.topics.byId(id)?.partitions[index]?.leaderEpoch ?? Infinity;
    if (epoch <= leaderEpoch) throw new Error(`Leader epoch ${epoch} of ${name}-${index} is used again`);
  });
}

/** Whether the temporary measures have ended, and the witness's topic is as safe as before. */
function hasFullStrength({ configs, topics }: MetadataImage): boolean {
  const own = (name: string) => configs.of({ type: ConfigResourceType.TOPIC, name });
  return (
    DISASTER_RECOVERY_STATE.read(configs).voterCount === 0 &&
    [...topics.all()].every(
      ({ name }) => !own(name).has(FORMER_MIN_ISR) && !own(name).has(WANTED_REPLICAS),
    ) &&
    own(WITNESS_TOPIC).get('min.insync.replicas') !== '1' &&
    (topics.byName(WITNESS_TOPIC)?.partitions ?? []).every(({ isr }) => isr.length >= 3)
  );
}
