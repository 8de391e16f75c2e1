import path from 'node:path';
import process from 'node:process';
import { firstTaken } from '../../cluster/free_ports.ts';
import { LocalBroker, serveArguments } from '../../cluster/local_broker.ts';
import {
  folderProblem,
  HTTP_BELOW,
  HTTP_STEP,
  LOCAL_HOST,
  type LocalNode,
  layOut,
  writeSettings,
} from '../../cluster/local_layout.ts';
import { findRunning, takeFolder } from '../../cluster/running_cluster.ts';
import { counted } from '../../model/counted.ts';
import type { DirectoryLock } from '../../model/ports.ts';
import { printableLines } from '../../model/printable.ts';
import { ExitCode } from '../exit_codes.ts';
import { asCalled } from '../program_name.ts';
import { readSecuredFolder } from '../secure/secured_folder.ts';
import { shownPath } from '../shown_path.ts';
import { processTerminal } from '../terminal.ts';
import { type Fencing, whoLeadsNow } from './who_leads_now.ts';

export interface DevOptions {
  readonly brokers: string;
  readonly port: string;
  readonly data: string;
  readonly override: readonly string[];
}

const MOST_BROKERS = 9;
/** The schema registry has its usual port, 8081, beside 9092. */
const REGISTRY_BELOW = 1_011;
const KILL = process.platform === 'win32' ? 'taskkill /f /pid' : 'kill -9';

/**
 * Runs a cluster on this machine until Ctrl-C, with one process per broker.
 * @returns the exit code
 */
export async function dev(options: DevOptions): Promise<ExitCode> {
  const brokers = wholeNumber(options.brokers, 1, MOST_BROKERS);
  const port = wholeNumber(options.port, 1, 65_000);
  if (brokers === undefined)
    return complain(`--brokers must be a number from 1 to ${MOST_BROKERS}`, ExitCode.misused);
  if (port === undefined) return complain('--port must be a number from 1 to 65000', ExitCode.misused);
  const folder = path.resolve(options.data);
  const running = await findRunning(folder);
  if (running !== undefined) return complain(inUse(folder, running), ExitCode.failed);
  const secured = readSecuredFolder(folder);
  if (secured?.isLocal === false) {
    const text = `${shownPath(folder)} has the files of a cluster on several machines: start each broker there with "odradek serve -c FILE"`;
    return complain(text, ExitCode.failed);
  }
  if (secured !== undefined && options.override.length > 0) {
    const text = `--override has no effect on the cluster in ${shownPath(folder)}: change its files, such as ${shownPath(secured.nodes[0]!.configFile)}`;
    return complain(text, ExitCode.misused);
  }
  const httpPorts = secured === undefined ? await freePorts(port - HTTP_BELOW, brokers) : [];
  const hasRegistry =
    secured === undefined && !options.override.some(each => each.startsWith('schema.registry.listeners='));
  const registryPorts = hasRegistry ? await freePorts(port - REGISTRY_BELOW, brokers) : [];
  const layout = { brokers, port, folder, overrides: options.override, httpPorts, registryPorts };
  const problem = secured === undefined ? folderProblem(layout) : undefined;
  if (problem !== undefined) return complain(problem, ExitCode.failed);
  const nodes =
    secured === undefined ? layOut(layout) : await Promise.all(secured.nodes.map(withFreeHttpPort));
  const taken = await firstTaken(
    LOCAL_HOST,
    nodes.flatMap(node => [node.port, node.controllerPort]),
  );
  if (taken !== undefined) {
    const text = `another process already listens on ${LOCAL_HOST}:${taken}. Stop it, or choose other ports with --port`;
    return complain(text, ExitCode.failed);
  }
  let lock: DirectoryLock | undefined;
  try {
    lock = await takeFolder(folder);
    if (lock === undefined) return complain(inUse(folder, 'another process'), ExitCode.failed);
    if (secured === undefined) writeSettings(nodes, layout);
  } catch (error) {
    lock?.release();
    return complain(`cannot write the settings into ${folder}: ${(error as Error).message}`, ExitCode.failed);
  }
  say(`Odradek starts ${counted(nodes.length, 'broker')}, with everything in ${shownPath(folder)}`);
  const code = await new LocalCluster(nodes, secured?.clientFile, registryPorts).run();
  lock.release();
  return code;
}

/**
 * The brokers find each other's HTTP addresses in their settings, so the ports must be chosen before they start. A taken
 * one is replaced in the same way at each start.
 */
async function freePorts(first: number, brokers: number): Promise<number[]> {
  return await Promise.all(Array.from({ length: brokers }, (_, index) => freeFrom(first + index)));
}

async function freeFrom(port: number): Promise<number> {
  let own = port;
  while (own <= 0 || (await firstTaken(LOCAL_HOST, [own])) !== undefined) own += HTTP_STEP;
  return own;
}

/** The settings of a secured cluster belong to the user, so another port is not written there. */
async function withFreeHttpPort(node: LocalNode): Promise<LocalNode> {
  const httpPort = node.httpPort === 0 ? 0 : await freeFrom(node.httpPort);
  if (httpPort === node.httpPort) return node;
  return { ...node, httpPort, overrides: [`http.listeners=http://${LOCAL_HOST}:${httpPort}`] };
}

const inUse = (folder: string, by: string): string =>
  `${shownPath(folder)} is in use by ${by}. Stop that first, or choose another folder and other ports with --data and --port`;

/** The reason that the controller logs for a broker whose listener refuses connections. */
const GONE = 'its process is gone';

/** The processes of the brokers, from their start to their end. */
class LocalCluster {
  readonly #brokers: readonly LocalBroker[];
  readonly #clientFile: string | undefined;
  readonly #registryPorts: readonly number[];
  #isStopping = false;
  /** Whether all brokers have started. */
  #isReady = false;
  /** The times at which the processes of brokers ended. */
  readonly #endedAtMs = new Map<number, number>();
  /** Log lines of the controller about brokers whose end this process has not noticed yet. */
  readonly #noticedFirst = new Map<number, Fencing>();
  #said: Promise<void> = Promise.resolve();

  /** @param clientFile the settings that clients need to log in; undefined if they need none */
  constructor(nodes: readonly LocalNode[], clientFile: string | undefined, registryPorts: readonly number[]) {
    this.#clientFile = clientFile;
    this.#registryPorts = registryPorts;
    const program = [path.resolve(process.argv[1]!)];
    this.#brokers = nodes.map(node => {
      const broker: LocalBroker = new LocalBroker(node, program, {
        logged: (message, fields) => this.#logged(node, message, fields),
        ended: how => this.#ended(broker, how),
      });
      return broker;
    });
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => this.#stop());
  }

  async run(): Promise<ExitCode> {
    const failed = new Promise<string>(resolve => {
      for (const { node, started } of this.#brokers)
        void started.then(outcome => {
          if ('error' in outcome) resolve(`broker ${node.id} does not start: ${outcome.error}`);
        });
    });
    const all = Promise.all(this.#brokers.map(broker => broker.started));
    // If one broker fails to start, the others would wait for it.
    const outcome = await Promise.race([failed, all]);
    const isFailure = typeof outcome === 'string' && !this.#isStopping;
    if (isFailure) {
      process.stderr.write(`odradek: ${printableLines(outcome)}\n`);
      this.#stop();
    } else if (typeof outcome !== 'string' && !this.#isStopping) {
      this.#tell(outcome.map(started => ('http' in started ? started.http : '')));
    }
    await Promise.all(this.#brokers.map(broker => broker.ended));
    await this.#said;
    if (this.#isReady && !this.#isStopping)
      say('all brokers that this process has started have ended, so it ends too');
    return isFailure ? ExitCode.failed : ExitCode.ok;
  }

  #tell(http: readonly string[]): void {
    this.#isReady = true;
    const rows = this.#brokers.map(({ node, pid }, at) => [
      String(node.id),
      `${LOCAL_HOST}:${node.port}`,
      `http://${http[at]}`,
      String(pid),
      shownPath(node.logFile),
    ]);
    // Not the first broker, because commands connect to that by default.
    const victim = this.#brokers[1];
    const all = this.#brokers.map(({ node }) => `${LOCAL_HOST}:${node.port}`).join(',');
    say(`\n${table(['broker', 'listens on', 'console, metrics', 'pid', 'log'], rows)}\n
${this.#clientFile === undefined ? `Connect clients with bootstrap.servers=${all}` : `Connect clients with the settings in ${shownPath(this.#clientFile)}`}
The console shows the whole cluster: http://${http[0]}/console/`);
    const registries = this.#registryPorts.map(port => `http://${LOCAL_HOST}:${port}`);
    if (registries.length > 0)
      say(`The schema registry has the address schema.registry.url=${registries.join(',')}`);
    if (victim !== undefined) {
      say(`
Watch a failover, from another terminal:

  ${KILL} ${victim.pid}     ends broker ${victim.node.id}: its partitions get new leaders in a fraction of a second, and clients continue
  ${restart(victim.node)}     starts it again`);
    }
    say('\nCtrl-C stops all.');
  }

  #logged(node: LocalNode, message: string, fields: Readonly<Record<string, unknown>>): void {
    if (this.#isStopping) return;
    if (message === 'this node is the active controller') say(`broker ${node.id} is the active controller`);
    if (message === 'fencing brokers') this.#fenced(fields as unknown as Fencing);
  }

  /** Prints who leads the partitions now, but not before the end of the broker's process was printed. */
  #fenced(fencing: Fencing): void {
    const [id] = fencing.brokers;
    const isEndUnknown = this.#brokers.some(({ node, isRunning }) => node.id === id && isRunning);
    if (fencing.why === GONE && id !== undefined && isEndUnknown) this.#noticedFirst.set(id, fencing);
    else this.#sayWhoLeads(fencing);
  }

  /** Says something after everything that is still being said. */
  #sayLater(text: () => string | Promise<string>): void {
    this.#said = this.#said.then(async () => say(await text()));
  }

  #sayWhoLeads(fencing: Fencing): void {
    const [id] = fencing.brokers as [number];
    const endedAtMs = this.#endedAtMs.get(id);
    this.#endedAtMs.delete(id);
    const took = endedAtMs === undefined ? undefined : performance.now() - endedAtMs;
    this.#sayLater(() => whoLeadsNow(fencing, took));
  }

  #ended(broker: LocalBroker, how: string): void {
    if (this.#isStopping || !this.#isReady) return;
    this.#sayLater(async () => {
      const left = await countListening(this.#brokers.filter(each => each !== broker));
      const again = `Start it again: ${restart(broker.node)}`;
      return `broker ${broker.node.id} (pid ${broker.pid}) ${how}; ${left === 0 ? 'no broker is' : left} left. ${again}`;
    });
    const noticed = this.#noticedFirst.get(broker.node.id);
    this.#noticedFirst.delete(broker.node.id);
    if (noticed === undefined) this.#endedAtMs.set(broker.node.id, performance.now());
    else this.#sayWhoLeads(noticed);
  }

  #stop(): void {
    if (!this.#isStopping) say('\nstopping all brokers; Ctrl-C again ends them at once');
    this.#isStopping = true;
    for (const broker of this.#brokers) broker.stop();
  }
}

/** Counts the brokers that run: as processes of this one, or started again by somebody. */
async function countListening(brokers: readonly LocalBroker[]): Promise<number> {
  const listening = await Promise.all(
    brokers.map(
      async ({ isRunning, node }) => isRunning || (await firstTaken(LOCAL_HOST, [node.port])) !== undefined,
    ),
  );
  return listening.filter(Boolean).length;
}

const restart = (node: LocalNode) =>
  [processTerminal().program, ...serveArguments({ ...node, configFile: shownPath(node.configFile) })].join(
    ' ',
  );

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const widths = head.map((title, at) => Math.max(title.length, ...rows.map(row => row[at]!.length)));
  const line = (cells: readonly string[]) =>
    `  ${cells.map((cell, at) => cell.padEnd(widths[at]!)).join('  ')}`;
  return [head, ...rows].map(cells => line(cells).trimEnd()).join('\n');
}

function wholeNumber(text: string, least: number, most: number): number | undefined {
  const value = Number(text);
  return /^\d+$/.test(text) && value >= least && value <= most ? value : undefined;
}

function say(text: string): void {
  process.stdout.write(`${printableLines(text)}\n`);
}

function complain(text: string, code: ExitCode): ExitCode {
  process.stderr.write(`odradek: ${asCalled(text, processTerminal().program)}\n`);
  return code;
}
