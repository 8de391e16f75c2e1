/* The node under test: started, killed with SIGKILL and started again on the same directory and ports, stopped. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream, mkdirSync, type WriteStream, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Command, end, hasEnded, signalGroup, start } from '../../harness/children.ts';
import { freePorts } from '../../harness/free_ports.ts';
import { expectReady, untilReady } from './ready.ts';

/**
 * A product that can run as the node: its command for a server.properties, and the line of its stdout that says it is
 * ready.
 */
export interface Engine {
  readonly name: string;
  /** Runs once, before the first start. */
  prepare?(file: string, admin?: Admin): Promise<void>;
  command(file: string): Command;
  isReady(line: string): boolean;
}

/** A user whom the cluster has from its beginning. */
interface Admin {
  readonly user: string;
  readonly password: string;
}

/** How the node is reached instead of by PLAINTEXT. */
export interface Security {
  readonly admin: Admin;
  /** Lines of server.properties: the listeners, and all that they need. */
  settings(ports: Ports): string;
}

export const HOST = '127.0.0.1';
const STOP_PATIENCE_MS = 20_000;

/** The node that the clients are run against. */
export interface NodeUnderTest {
  readonly bootstrap: string;
  /** Where clients with certificates connect to, if the node has security. */
  readonly certificateBootstrap: string;
  /** Called when a process that was ready ends though nobody asked it to. */
  onDeath: ((what: string) => void) | undefined;
  ensureRunning(): Promise<void>;
  killAndRestart(): Promise<void>;
  stop(): Promise<void>;
}

export class Node implements NodeUnderTest {
  readonly #engine: Engine;
  readonly #file: string;
  readonly #log: WriteStream;
  readonly bootstrap: string;
  readonly certificateBootstrap: string;
  readonly logPath: string;
  #child: ChildProcess | undefined;
  /** The end of the process is wanted: it is being killed or stopped. */
  #ending = false;
  /** Called when a node that was ready ends though nobody asked it to. */
  onDeath: ((what: string) => void) | undefined;

  private constructor(engine: Engine, folder: string, { port, certificatePort }: Ports) {
    this.#engine = engine;
    this.#file = join(folder, 'server.properties');
    this.bootstrap = `${HOST}:${port}`;
    this.certificateBootstrap = `${HOST}:${certificatePort}`;
    this.logPath = join(folder, 'node.log');
    this.#log = createWriteStream(this.logPath, { flags: 'a' });
  }

  /** Lays out `folder` and starts a node in it, the only one of its cluster unless told which place it has. */
  static async start(
    engine: Engine,
    folder: string,
    { place, security }: { place?: Place; security?: Security | undefined } = {},
  ): Promise<Node> {
    const { id, nodes } = place ?? { id: 1, nodes: await freePlaces(1) };
    mkdirSync(folder, { recursive: true });
    const node = new Node(engine, folder, nodes[id - 1]!);
    writeFileSync(node.#file, properties({ id, nodes }, folder, security));
    await engine.prepare?.(node.#file, security?.admin);
    await node.#launch();
    return node;
  }

  async #launch(): Promise<void> {
    this.#ending = false;
    const child = start(this.#engine.command(this.#file), ['ignore', 'pipe', 'pipe']);
    this.#child = child;
    const { isReady } = this.#engine;
    const started = await untilReady(child, { log: this.#log, isReady });
    // A late one would run on, and the suite wait for its end.
    if (started !== 'ready') await end(child, { patienceMs: 0 });
    expectReady(started, { who: 'The node', logPath: this.logPath });
    child.once('exit', (code, signal) => {
      if (!this.#ending) this.onDeath?.(`The node ended with ${signal ?? code}; its log: ${this.logPath}`);
    });
  }

  /** Starts the node again if it is not there any more. */
  async ensureRunning(): Promise<void> {
    if (this.#child === undefined || hasEnded(this.#child)) await this.#launch();
  }

  /** SIGKILL, and at once a new start. */
  async killAndRestart(): Promise<void> {
    await this.kill();
    await this.#launch();
  }

  /** SIGKILL. */
  async kill(): Promise<void> {
    const child = this.#child!;
    this.#ending = true;
    if (hasEnded(child)) return;
    const ended = once(child, 'exit');
    signalGroup(child, 'SIGKILL');
    await ended;
  }

  async stop(): Promise<void> {
    this.#ending = true;
    if (this.#child !== undefined) await end(this.#child, { patienceMs: STOP_PATIENCE_MS });
    await new Promise(resolve => this.#log.end(resolve));
  }
}

/** The ports of a node: of its clients, of those with certificates, and of its controller. */
export interface Ports {
  readonly port: number;
  readonly certificatePort: number;
  readonly controllerPort: number;
}

/** Which node of which cluster it is; ids begin with 1. */
interface Place {
  readonly id: number;
  readonly nodes: readonly Ports[];
}

/** Ports that are free for so many nodes. */
export async function freePlaces(count: number): Promise<Ports[]> {
  const ports = await freePorts(3 * count);
  return Array.from({ length: count }, (_, at) => ({
    port: ports[3 * at]!,
    certificatePort: ports[3 * at + 1]!,
    controllerPort: ports[3 * at + 2]!,
  }));
}

function openSettings({ port, controllerPort }: Ports): string {
  return `listeners=PLAINTEXT://${HOST}:${port},CONTROLLER://${HOST}:${controllerPort}
advertised.listeners=PLAINTEXT://${HOST}:${port}
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
`;
}

function properties({ id, nodes }: Place, folder: string, security: Security | undefined): string {
  const ports = nodes[id - 1]!;
  const voters = nodes.map((node, at) => `${at + 1}@${HOST}:${node.controllerPort}`);
  const replicas = Math.min(3, nodes.length);
  const inSync = Math.min(2, replicas);
  // The records are years old, and must be there until they were read: old ones are deleted after that delay.
  return `process.roles=broker,controller
log.initial.task.delay.ms=3600000
node.id=${id}
controller.quorum.voters=${voters}
${security === undefined ? openSettings(ports) : security.settings(ports)}controller.listener.names=CONTROLLER
log.dirs=${join(folder, 'data')}
auto.create.topics.enable=false
default.replication.factor=${replicas}
min.insync.replicas=${inSync}
offsets.topic.replication.factor=${replicas}
transaction.state.log.replication.factor=${replicas}
transaction.state.log.min.isr=${inSync}
transaction.abort.timed.out.transaction.cleanup.interval.ms=500
share.coordinator.state.topic.replication.factor=${replicas}
share.coordinator.state.topic.min.isr=${inSync}
group.initial.rebalance.delay.ms=0
group.consumer.min.session.timeout.ms=6000
group.share.min.session.timeout.ms=6000
group.streams.min.session.timeout.ms=6000
`;
}
