import type { MetadataImage } from '../../metadata/image/metadata_image.ts';
import type { Failure } from '../../model/failure.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';
import type { BrokerProcess } from '../broker_process.ts';
import { RightfulStarts } from '../invariants/log_start/rightful_starts.ts';
import { SeededRandom } from '../seeded_random.ts';
import { SimulatedClock } from '../simulated_clock.ts';
import { SimulatedNetwork } from '../simulated_network.ts';
import { SimulatedTime } from '../simulated_time.ts';
import { SimulatedStore } from '../store/simulated_store.ts';
import { Coverage } from './coverage.ts';
import { WorldNode } from './world_node.ts';
import { WorldTrace } from './world_trace.ts';

export const BROKER_PORT = 9092;
const CONTROLLER_PORT = 9093;
/** The second log directory of a broker that has two. The metadata is in the first. */
export const SECOND_DIRECTORY = '/second';

export interface WorldOptions {
  readonly seed: number;
  /** Nodes that are both broker and controller. */
  readonly combined: number;
  /** Nodes that are only controllers. */
  readonly controllers: number;
  /** Nodes that are only brokers. */
  readonly brokers: number;
  /** The number of machines that the nodes share; undefined if each has its own. */
  readonly machines?: number | undefined;
  /** Lines of server.properties for every node. */
  readonly properties: readonly string[];
  /** The lines for nodes that are only controllers, if they have others. */
  readonly controllerProperties?: readonly string[] | undefined;
  /** Whether brokers have two log directories. */
  readonly hasSecondDirectories?: boolean;
  readonly latencyMs: number;
  readonly diskSyncMs: number;
  readonly diskReadMs: number;
  readonly parallelSyncs?: number | undefined;
  readonly diskCapacityBytes: number;
}

/** The changes of options for a site with one node and default settings. */
export const ONE_NODE = { combined: 1, controllers: 0, brokers: 0, machines: undefined, properties: [] };

/** Receives the events of nodes. */
interface WorldWatcher {
  /** The services of a node's process exist, and have done nothing yet. */
  processOpened(node: WorldNode, process: BrokerProcess): void;
  /** A node ended by itself. */
  processEnded(node: WorldNode, failure: Failure): void;
}

/** A cluster of whole nodes on simulated machines, with one network and one time. */
export class World {
  readonly time: SimulatedTime;
  readonly trace: WorldTrace;
  readonly coverage: Coverage;
  /** The bits that faults have flipped in records. Other replicas have to keep these records while a flip remains. */
  readonly flips: { readonly topicId: string; readonly remains: () => boolean }[] = [];
  readonly random: SeededRandom;
  readonly network: SimulatedNetwork;
  readonly store: SimulatedStore;
  /** Learns from the clients of this cluster what they want deleted. */
  readonly starts: RightfulStarts = new RightfulStarts(this);
  /** The first violation of an invariant. It ends the run. */
  violation: Error | undefined;
  /** By node: settings from its last rolling restart. */
  readonly #extraProperties = new Map<number, readonly string[]>();
  readonly #options: WorldOptions;
  readonly #watcher: WorldWatcher;
  /** The names of the nodes begin with this. */
  readonly #name: string;
  readonly #nodes: WorldNode[] = [];
  /** The world that keeps the violation for all sites. */
  readonly #first: World;

  /** @param site set for a further cluster, which shares the time, the network and the trace of the first */
  constructor(
    options: WorldOptions,
    watcher: WorldWatcher,
    site?: { readonly name: string; readonly first: World },
  ) {
    this.time = site?.first.time ?? new SimulatedTime();
    this.coverage = site?.first.coverage ?? new Coverage();
    this.trace = site?.first.trace ?? new WorldTrace(this.time, what => this.coverage.saw(what));
    this.#options = options;
    this.#watcher = watcher;
    this.#name = site?.name ?? 'node';
    this.#first = site?.first ?? this;
    this.random = site?.first.random.fork() ?? new SeededRandom(options.seed);
    this.store = new SimulatedStore(new SimulatedClock(this.time), new SeededRandom(options.seed));
    this.network =
      site?.first.network ??
      new SimulatedNetwork({
        sendsFiles: true,
        time: this.time,
        random: this.random.fork(),
        quality: { latencyMs: options.latencyMs, jitterMs: options.latencyMs },
      });
    this.time.onEvent = sequence => this.trace.event(sequence);
    this.network.onSend = (_from, _to, bytes) => this.trace.sent(bytes);
    const count = options.combined + options.controllers + options.brokers;
    while (this.#nodes.length < count) this.addNode();
  }

  get nodes(): readonly WorldNode[] {
    return this.#nodes;
  }

  /** Adds a node that is not started yet. Those beyond the options are only brokers. */
  addNode(): WorldNode {
    const options = this.#options;
    const id = this.#nodes.length + 1;
    const node = new WorldNode({
      id,
      name: `${this.#name}-${id}`,
      network: this.network,
      store: this.store,
      random: this.random.fork(),
      trace: this.trace,
      properties: () => this.propertiesOf(id),
      diskSyncMs: options.diskSyncMs,
      diskReadMs: options.diskReadMs,
      parallelSyncs: options.parallelSyncs,
      diskCapacityBytes: options.diskCapacityBytes,
      watch: (node, process) => this.#watcher.processOpened(node, process),
      ended: (node, failure) => this.#watcher.processEnded(node, failure),
      broken: (node, error) => this.fail(`${node.name} threw`, error),
    });
    this.#nodes.push(node);
    return node;
  }

  /** Adds a cluster whose nodes must not end by themselves. It is like this one, except for `changes`. */
  addSite(
    name: string,
    processOpened: WorldWatcher['processOpened'],
    changes: Partial<WorldOptions> = {},
  ): World {
    const watcher: WorldWatcher = {
      processOpened,
      processEnded: (node, failure) => this.fail(`${node.name} ended by itself: ${failure}`),
    };
    return new World({ ...this.#options, ...changes }, watcher, { name, first: this });
  }

  /** Reports a violation. The run ends after the current event. */
  fail(text: string, cause?: unknown): void {
    this.#first.violation ??= new Error(cause instanceof Error ? `${text}: ${cause.stack}` : text, { cause });
  }

  get controllers(): readonly WorldNode[] {
    return this.nodes.filter(({ id }) => this.isController(id));
  }

  get brokers(): readonly WorldNode[] {
    return this.nodes.filter(({ id }) => this.isBroker(id));
  }

  isController(id: number): boolean {
    return id <= this.#options.combined + this.#options.controllers;
  }

  isBroker(id: number): boolean {
    return id <= this.#options.combined || id > this.#options.combined + this.#options.controllers;
  }

  hasSecondDirectory(id: number): boolean {
    return this.#options.hasSecondDirectories === true && this.isBroker(id);
  }

  /** The latest metadata of any running node. */
  get image(): MetadataImage | undefined {
    const images = this.nodes.flatMap(({ services }) => services?.metadata.image ?? []);
    return images.sort((one, other) => Number(other.lastOffset - one.lastOffset))[0];
  }

  /** The nodes that lose their power together with this one, which is among them. */
  onMachineOf(node: WorldNode): readonly WorldNode[] {
    const { machines } = this.#options;
    return machines === undefined ? [node] : this.nodes.filter(({ id }) => (id - node.id) % machines === 0);
  }

  node(id: number): WorldNode {
    return this.nodes[id - 1]!;
  }

  /** The addresses with which clients start. */
  get bootstrapServers(): readonly Endpoint[] {
    return this.brokers.map(({ name }) => ({ host: name, port: BROKER_PORT }));
  }

  /** Sets further lines of server.properties, which apply from the node's next start on. */
  setProperties(id: number, properties: readonly string[]): void {
    this.#extraProperties.set(id, properties);
  }

  /** The lines of a node's server.properties. */
  propertiesOf(id: number): readonly string[] {
    const { name, rack } = this.node(id);
    const { machines, properties, controllerProperties = properties } = this.#options;
    const voters = this.nodes
      .filter(node => this.isController(node.id))
      .map(node => `${node.id}@${node.name}:${CONTROLLER_PORT}`);
    const roles = [
      ...(this.isBroker(id) ? ['broker'] : []),
      ...(this.isController(id) ? ['controller'] : []),
    ];
    const listeners = [
      ...(this.isBroker(id) ? [`PLAINTEXT://${name}:${BROKER_PORT}`] : []),
      ...(this.isController(id) ? [`CONTROLLER://${name}:${CONTROLLER_PORT}`] : []),
    ];
    return [
      `node.id=${id}`,
      `process.roles=${roles.join(',')}`,
      `listeners=${listeners.join(',')}`,
      'controller.listener.names=CONTROLLER',
      'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT',
      `controller.quorum.voters=${voters.join(',')}`,
      `log.dirs=/data${this.hasSecondDirectory(id) ? `,${SECOND_DIRECTORY}` : ''}`,
      'auto.create.topics.enable=false',
      ...(machines === undefined ? [] : [`broker.machine=machine-${id % machines}`]),
      ...(rack === undefined ? [] : [`broker.rack=${rack}`]),
      ...(this.isBroker(id) ? properties : controllerProperties),
      ...(this.#extraProperties.get(id) ?? []),
    ];
  }

  /**
   * Runs the world until `condition` holds, the time is over or something is wrong.
   * @returns whether the condition holds
   */
  async runUntil(condition: () => boolean, limitMs: number): Promise<boolean> {
    const endMs = this.time.nowMs + limitMs;
    let isOver = false;
    const timer = this.time.schedule(limitMs, () => {
      isOver = true;
    });
    await this.time.runUntil(() => isOver || this.violation !== undefined || condition(), {
      limitMs: limitMs + 1,
    });
    timer.cancel();
    if (this.violation !== undefined) throw this.violation;
    return condition() && this.time.nowMs <= endMs;
  }
}
