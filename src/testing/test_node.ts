import process from 'node:process';
import type { Broker } from '../broker/broker.ts';
import type { ApiHandler } from '../handlers/api_handler.ts';
import { NodeRandom } from '../io/node_random.ts';
import { providerHost } from '../io/provider_host.ts';
import type { TopicsImage } from '../metadata/image/topics_image.ts';
import type { Failure } from '../model/failure.ts';
import { Loggers } from '../model/loggers.ts';
import type { Disk, Logger } from '../model/ports.ts';
import { wait } from '../model/wait.ts';
import { LastingNode } from '../node/lasting_node.ts';
import type { OdradekNode } from '../node/odradek_node.ts';
import type { SchemaJudge } from '../registry/schema_judge.ts';
import type { HttpAddress } from '../settings/address.ts';
import { type Configuration, loadConfiguration } from '../settings/configuration.ts';
import { IDLE_PROCESS } from '../simulation/idle_process.ts';
import { NO_ALERT_RECEIVERS } from '../simulation/no_alert_receivers.ts';
import { SimulatedBatchThread } from '../simulation/simulated_batch_thread.ts';
import type { SimulatedNetwork } from '../simulation/simulated_network.ts';
import { LiveClock, type WallShift } from './live_clock.ts';
import { LiveNetwork } from './live_network.ts';
import { liveStores } from './live_stores.ts';
import type { LiveTime } from './live_time.ts';
import { CLIENT_LISTENER, hostOf } from './node_settings.ts';

/** The disk for one run of a node. */
export interface NodeMount extends Disk {
  /** Ends the run. Later operations have no effect. */
  kill(): void;
}

interface TestNodeOptions {
  readonly id: number;
  /** The port for clients; 0 for any free one. */
  readonly port: number;
  readonly time: LiveTime;
  readonly wallShift: WallShift;
  /** The network between the nodes. */
  readonly network: SimulatedNetwork;
  readonly mount: (clock: LiveClock) => NodeMount;
  readonly logger: Logger;
  /** Shared by all nodes, and closed with the cluster. */
  readonly judge: SchemaJudge;
  /** The settings as `key=value`. @param port the port for clients; 0 for any free one */
  readonly settings: (port: number) => readonly string[];
  readonly handlers: (clock: LiveClock) => readonly ApiHandler[];
  /** Where the cluster serves the registry of all nodes. */
  readonly registryAddresses: () => readonly HttpAddress[];
  /** Called before a kill or a stop closes the connections. */
  readonly beforeEnd: (node: TestNode) => void;
}

interface NodeProcess {
  readonly clock: LiveClock;
  readonly mount: NodeMount;
  readonly network: LiveNetwork;
  readonly node: LastingNode;
  isStarted?: true;
  isStopping?: true;
  /** Callbacks for a kill, after which a pending start or stop of the node never settles. */
  readonly onKill: (() => void)[];
}

/**
 * A node in this process, which can be killed and started again like a process.
 *
 * - down → up: start
 * - up → down: kill, stop, or a fatal error of the node
 */
export class TestNode {
  readonly id: number;
  readonly #options: TestNodeOptions;
  readonly #random = new NodeRandom();
  #process: NodeProcess | undefined;
  /** The port for clients, which a restart keeps. */
  #port: number;
  /** The topics that the node knew when it last ended. */
  lastTopics: TopicsImage | undefined;

  constructor(options: TestNodeOptions) {
    this.id = options.id;
    this.#port = options.port;
    this.#options = options;
  }

  get port(): number {
    return this.#port;
  }

  /** False as well while the node waits for room on its disk. */
  get isRunning(): boolean {
    const process = this.#process;
    return process !== undefined && (process.isStarted !== true || process.node.isServing);
  }

  /** The running node, unless it is starting or waits for room on its disk. */
  get broker(): Broker | undefined {
    const node = this.#process?.node;
    return node?.isServing === true ? node.current.broker : undefined;
  }

  httpApp(): ReturnType<OdradekNode['httpApp']> | undefined {
    return this.#process?.node.current.httpApp();
  }

  registryApp(): ReturnType<OdradekNode['registryApp']> | undefined {
    return this.#process?.node.current.registryApp();
  }

  /** Whether it serves clients, and is neither paused nor shutting down. */
  get isAnswering(): boolean {
    return isServing(this.#process) && this.#process.isStopping !== true;
  }

  /**
   * Runs retention, compaction and expiry.
   * @param isThorough also ends all segments, so that later records do not keep earlier ones, and compacts clean logs
   *   again, which removes their expired tombstones
   */
  async runDatedTasks(isThorough: boolean): Promise<void> {
    const process = this.#process;
    if (!isServing(process)) return;
    const { broker } = process.node.current;
    if (isThorough) broker.parts.directories.revisitLogs();
    await untilKilled(process, broker.runDatedTasks());
  }

  /** Lets each producer without an open transaction continue with any sequence number. */
  forgetProducers(): void {
    const process = this.#process;
    if (!isServing(process)) return;
    for (const { log } of process.node.current.broker.parts.replicas.partitions())
      log?.producerGate.forgetIdle();
  }

  /** Does nothing unless this node is the active controller. */
  async raiseLeaderEpochs(seen: readonly TopicsImage[]): Promise<void> {
    const process = this.#process;
    if (!isServing(process)) return;
    const { controller } = process.node.current.broker.parts;
    await untilKilled(process, controller?.raiseLeaderEpochs(seen));
  }

  /** Ends the session of a group member. @returns false if this node does not coordinate it, or is killed meanwhile */
  async endSession(group: string, member: string): Promise<boolean> {
    const process = this.#process;
    if (!isServing(process)) return false;
    return (await untilKilled(process, process.node.current.broker.endSession(group, member))) === true;
  }

  /** Waits for work inside this running node, which never settles after a kill. @returns undefined after a kill */
  unlessKilled<Answer>(work: Promise<Answer>): Promise<{ readonly answer: Answer } | undefined> {
    return untilKilled(
      this.#process!,
      work.then(answer => ({ answer })),
    );
  }

  /** Starts the node. Resolves when it serves clients. @throws if it cannot start */
  async start(): Promise<void> {
    if (this.isRunning) throw new Error(`Broker ${this.id} is already running`);
    this.kill();
    const { handlers, logger, mount: mountDisk, network: nodes, settings, time, wallShift } = this.#options;
    // Invalid settings throw here, before the mount holds descriptors.
    let configuration = configurationOf(settings(this.#port));
    const clock = new LiveClock(time, wallShift);
    const mount = mountDisk(clock);
    const sockets = nodes.host(hostOf(this.id)).open(clock);
    const isNode = (host: string) => nodes.find(host) !== undefined;
    const network = new LiveNetwork({ clock, logger, sockets, isNode });
    const onKill: (() => void)[] = [];
    let cause = 'it was killed';
    const node = new LastingNode({
      get configuration() {
        return configuration;
      },
      // The console's shared address is not told, because nodes would look for each other there.
      httpAddresses: service => (service === 'registry' ? this.#options.registryAddresses() : []),
      ports: {
        clock,
        isClockExact: true,
        random: this.#random,
        network,
        disk: mount,
        loggers: new Loggers(logger, 'TRACE'),
        stores: liveStores(clock, onKill),
        facts: IDLE_PROCESS,
        alertTransport: NO_ALERT_RECEIVERS,
        batchThread: new SimulatedBatchThread(clock),
        schemaJudge: () => ({
          // A node that is paused or killed gets no answer.
          ask: (name, asked) => this.#options.judge.ask(name, asked).finally(() => wait(clock, 0)),
          close: () => {},
        }),
      },
      handlers: handlers(clock),
      fatal: failure => {
        cause = failure.message;
        logger.error('This node cannot continue', { error: failure.message });
        if (this.#process?.node === node) this.kill();
      },
    });
    const process: NodeProcess = { clock, mount, network, node, onKill };
    this.#process = process;
    const ended = await untilKilled(
      process,
      node.start().then(failure => ({ failure })),
    );
    const failure = ended === undefined ? { message: cause } : ended.failure;
    if (failure !== undefined) {
      if (this.#process === process) this.kill();
      throw new Error(`Broker ${this.id} cannot start: ${failure.message}`);
    }
    process.isStarted = true;
    this.#port = node.current.broker.listeners.find(({ name }) => name === CLIENT_LISTENER)?.port ?? 0;
    // After a full disk the node starts again by itself, at this port.
    configuration = configurationOf(settings(this.#port));
  }

  /** Kills the node, as SIGKILL does. */
  kill(): void {
    const process = this.#process;
    if (process?.isStarted) this.#beforeEnd();
    this.#process = undefined;
    process?.clock.stop();
    process?.mount.kill();
    process?.network.kill();
    for (const callback of process?.onKill ?? []) callback();
  }

  /** Shuts the node down cleanly, as SIGTERM does. */
  async stop(): Promise<void> {
    const process = this.#process;
    if (process === undefined) return;
    if (process.isStarted) this.#beforeEnd();
    process.isStopping = true;
    process.clock.resume();
    await untilKilled(process, process.node.stop());
    if (this.#process === process) this.kill();
  }

  #beforeEnd(): void {
    this.#options.beforeEnd(this);
    this.lastTopics = this.broker?.image.topics ?? this.lastTopics;
  }

  pause(): void {
    this.#process?.clock.pause();
  }

  resume(): void {
    this.#process?.clock.resume();
  }
}

function isServing(process: NodeProcess | undefined): process is NodeProcess {
  return process?.node.isServing === true && process.clock.state === 'running';
}

/** Settles as the work does, or resolves with undefined when the process is killed. */
function untilKilled<Result>(
  { onKill }: NodeProcess,
  work: Promise<Result> | undefined,
): Promise<Result | undefined> {
  return new Promise((resolve, reject) => {
    const giveUp = () => resolve(undefined);
    onKill.push(giveUp);
    Promise.resolve(work)
      .then(resolve, reject)
      .finally(() => onKill.splice(onKill.indexOf(giveUp), 1));
  });
}

function configurationOf(settings: readonly string[]): Configuration {
  const configuration = loadConfiguration({
    overrides: settings,
    hostname: 'localhost',
    providerHost: providerHost(process.env),
  });
  if (!Array.isArray(configuration)) return configuration as Configuration;
  const problems = (configuration as readonly Failure[]).map(({ message }) => message);
  throw new TypeError(`The settings of the cluster are invalid: ${problems.join('; ')}`);
}
