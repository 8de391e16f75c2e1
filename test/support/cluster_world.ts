import assert from 'node:assert/strict';
import type { Broker } from '../../src/broker/broker.ts';
import type { BrokerServices } from '../../src/handlers/broker_services.ts';
import { Metadata } from '../../src/messages/03_metadata.ts';
import { CreateTopics } from '../../src/messages/19_create_topics.ts';
import type { Failure } from '../../src/model/failure.ts';
import { failed } from '../../src/model/failure.ts';
import { PeerClient } from '../../src/peers/peer_client.ts';
import type { Api, MessageInput, MessageOf } from '../../src/protocol/schema.ts';
import { BrokerProcess } from '../../src/simulation/broker_process.ts';
import { SeededRandom } from '../../src/simulation/seeded_random.ts';
import { SimulatedClock, WORLD_START_MS } from '../../src/simulation/simulated_clock.ts';
import { SimulatedDisk } from '../../src/simulation/simulated_disk.ts';
import { SimulatedLogger } from '../../src/simulation/simulated_logger.ts';
import { SimulatedNetwork } from '../../src/simulation/simulated_network.ts';
import { SimulatedTime } from '../../src/simulation/simulated_time.ts';
import { SimulatedStore } from '../../src/simulation/store/simulated_store.ts';

export const BROKER_PORT = 9092;
export const CONTROLLER_PORT = 9093;
const REQUEST_TIMEOUT_MS = 60_000;

interface TopicOptions {
  readonly partitions?: number;
  readonly replicas?: number;
  readonly configs?: Readonly<Record<string, string>>;
  /** The version of the request. */
  readonly version?: number;
}
type TopicResult = MessageOf<(typeof CreateTopics)['response']>['topics'][number];
type Role = 'broker' | 'controller';

interface ClusterWorldOptions {
  readonly seed?: number;
  /** Nodes that are both broker and controller, with ids from 1. */
  readonly combined?: number;
  /** Nodes that are only controllers. Their ids follow. */
  readonly controllers?: number;
  /** Nodes that are only brokers. Their ids follow. */
  readonly brokers?: number;
  /** Settings of every node, `key=value`. */
  readonly settings?: readonly string[];
  readonly syncMs?: number;
}

/** Whole nodes on machines of a simulated world, and a client on a machine of its own. */
export class ClusterWorld {
  readonly time = new SimulatedTime();
  readonly store = new SimulatedStore(new SimulatedClock(this.time), new SeededRandom(1));
  readonly random: SeededRandom;
  readonly network: SimulatedNetwork;
  readonly options: ClusterWorldOptions;
  readonly machines = new Map<number, Machine>();
  readonly client: PeerClient;

  constructor(options: ClusterWorldOptions) {
    this.options = options;
    this.random = new SeededRandom(options.seed ?? 1);
    this.network = new SimulatedNetwork({ time: this.time, random: this.random.fork() });
    const { combined = 0, controllers = 0, brokers = 0 } = options;
    const roles: Role[][] = [
      ...Array<Role[]>(combined).fill(['broker', 'controller']),
      ...Array<Role[]>(controllers).fill(['controller']),
      ...Array<Role[]>(brokers).fill(['broker']),
    ];
    for (const [index, role] of roles.entries())
      this.machines.set(index + 1, new Machine(this, index + 1, role));
    const clock = new SimulatedClock(this.time);
    const network = this.network.host('client').open(clock);
    this.client = new PeerClient({ network, clock, clientId: 'test' });
  }

  get all(): readonly Machine[] {
    return [...this.machines.values()];
  }

  machine(id: number): Machine {
    const machine = this.machines.get(id);
    assert.ok(machine !== undefined, `machine ${id}`);
    return machine;
  }

  get voters(): string {
    return this.all
      .filter(machine => machine.roles.includes('controller'))
      .map(({ id, host }) => `${id}@${host}:${CONTROLLER_PORT}`)
      .join(',');
  }

  /** Starts every machine that is not running, and waits until all nodes serve. */
  async start(): Promise<void> {
    const starting = this.all.filter(machine => !machine.isRunning).map(machine => machine.start());
    await this.time.run(Promise.all(starting), { limitMs: 60_000 });
  }

  /** Sends a request to a node's listener, from the client's machine. */
  async ask<A extends Api>(
    id: number,
    api: A,
    request: MessageInput<A['request']>,
    options: { readonly port?: number; readonly maxVersion?: number } = {},
  ): Promise<MessageOf<A['response']>> {
    const answer = await this.time.run(this.tryToAsk(id, api, request, options));
    assert.ok(!failed(answer), String(answer));
    return answer;
  }

  tryToAsk<A extends Api>(
    id: number,
    api: A,
    request: MessageInput<A['request']>,
    options: { readonly port?: number; readonly maxVersion?: number } = {},
  ): Promise<MessageOf<A['response']> | Failure> {
    const { port = BROKER_PORT, maxVersion } = options;
    const endpoint = { host: this.machine(id).host, port };
    return this.client.send(endpoint, api, request, {
      timeoutMs: REQUEST_TIMEOUT_MS,
      ...(maxVersion === undefined ? {} : { maxVersion }),
    });
  }

  /** Sends CreateTopics for one topic to a node. */
  async createTopic(id: number, name: string, options: TopicOptions = {}): Promise<TopicResult> {
    const { partitions = 1, replicas = 1, configs = {}, version } = options;
    const request = {
      topics: [
        {
          name,
          numPartitions: partitions,
          replicationFactor: replicas,
          assignments: [],
          configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
        },
      ],
      timeoutMs: REQUEST_TIMEOUT_MS,
    };
    const response = await this.ask(id, CreateTopics, request, {
      ...(version !== undefined && { maxVersion: version }),
    });
    return response.topics[0]!;
  }

  /** The metadata that a client gets from a node, with these topics. */
  async metadata(id: number, ...topics: string[]): Promise<MessageOf<(typeof Metadata)['response']>> {
    return await this.ask(id, Metadata, {
      topics: topics.map(name => ({ name })),
      allowAutoTopicCreation: false,
      includeClusterAuthorizedOperations: false,
      includeTopicAuthorizedOperations: false,
    });
  }

  /** The machine with the active controller; undefined when there is none. */
  get active(): Machine | undefined {
    return this.all.find(machine => machine.isRunning && machine.broker?.isActiveController === true);
  }

  /** Runs until the condition holds; returns how long that took. */
  async until(condition: () => boolean, limitMs = 30_000): Promise<number> {
    const startedMs = this.time.nowMs;
    await this.time.runUntil(condition, { limitMs });
    return this.time.nowMs - startedMs;
  }
}

/** A machine: its disk, and the node that runs on it at the moment. */
export class Machine {
  readonly id: number;
  readonly host: string;
  readonly roles: readonly Role[];
  disk: SimulatedDisk;
  logger!: SimulatedLogger;
  /** Settings of this machine only, `key=value`. */
  settings: readonly string[] = [];
  /** The time by which the clock of the next process is ahead. */
  wallSkewMs = 0;
  readonly failures: Failure[] = [];
  #process: BrokerProcess | undefined;
  readonly #world: ClusterWorld;

  constructor(world: ClusterWorld, id: number, roles: readonly Role[]) {
    this.#world = world;
    this.id = id;
    this.host = `node${id}`;
    this.roles = roles;
    this.disk = this.#newDisk();
  }

  /** The running node, ready or not. */
  get broker(): Broker | undefined {
    return this.#process?.broker;
  }

  get node(): BrokerProcess['node'] {
    assert.ok(this.#process !== undefined, `node ${this.id} doesn't run`);
    return this.#process.node;
  }

  get services(): BrokerServices | undefined {
    return this.#process?.services;
  }

  /** The clock of the running process. */
  get clock(): SimulatedClock {
    assert.ok(this.#process !== undefined, `node ${this.id} doesn't run`);
    return this.#process.clock;
  }

  /** Whether a process runs, ready or not. */
  get isRunning(): boolean {
    return this.#process !== undefined;
  }

  /** Starts a process; resolves when the node serves. */
  async start(): Promise<void> {
    const broker = await this.tryToStart();
    assert.ok(!failed(broker), String(broker));
  }

  async tryToStart(): Promise<Broker | Failure> {
    assert.ok(!this.isRunning, `node ${this.id} runs already`);
    const { network, random, options } = this.#world;
    const process = new BrokerProcess({
      host: network.host(this.host),
      disk: this.disk,
      store: this.#world.store,
      wallStartMs: WORLD_START_MS + this.wallSkewMs,
      properties: [...this.#ownSettings(), ...(options.settings ?? []), ...this.settings],
      random: random.fork(),
      logger: ({ clock }) => {
        this.logger = new SimulatedLogger(clock);
        return this.logger;
      },
      fatal: failure => this.failures.push(failure),
    });
    this.#process = process;
    const failure = await process.start();
    if (failure === undefined) return process.broker;
    this.kill();
    return failure;
  }

  #ownSettings(): string[] {
    const listeners = [
      ...(this.roles.includes('broker') ? [`PLAINTEXT://${this.host}:${BROKER_PORT}`] : []),
      ...(this.roles.includes('controller') ? [`CONTROLLER://${this.host}:${CONTROLLER_PORT}`] : []),
    ];
    return [
      `node.id=${this.id}`,
      `process.roles=${this.roles.join(',')}`,
      `controller.quorum.voters=${this.#world.voters}`,
      'controller.listener.names=CONTROLLER',
      'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT',
      `listeners=${listeners.join(',')}`,
      'log.dirs=/data',
    ];
  }

  /** SIGTERM; resolves when the process has ended. */
  async stop(): Promise<void> {
    await this.#process?.node.stop();
    this.kill();
  }

  /** SIGKILL. */
  kill(): void {
    this.#process?.kill();
    this.#process = undefined;
  }

  /** Breaks every connection of the process, which continues to run. */
  dropConnections(): void {
    this.#process?.sockets.resetConnections();
  }

  /** SIGSTOP, until {@link resume}. */
  pause(): void {
    this.#process?.clock.pause();
  }

  resume(): void {
    this.#process?.clock.resume();
  }

  /** Replaces the disk by an empty one. */
  loseDisk(): void {
    assert.ok(!this.isRunning);
    this.disk = this.#newDisk();
  }

  #newDisk(): SimulatedDisk {
    const { time, random, options } = this.#world;
    return new SimulatedDisk({ time, random: random.fork(), syncMs: options.syncMs ?? 1 });
  }
}
