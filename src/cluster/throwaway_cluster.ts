import { randomInt } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { pathToFileURL } from 'node:url';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { firstTaken } from './free_ports.ts';
import { LocalBroker } from './local_broker.ts';
import { dataOf, LOCAL_HOST, type LocalNode, layOut, writeSettings } from './local_layout.ts';

const BROKERS = 3;
/** Ports below those of outgoing connections, which could take the port of a killed broker. */
const PORTS = { from: 20_000, to: 32_000 } as const;
const MAX_PORT_ATTEMPTS = 20;

/** Three broker processes in a temporary folder, to which faults can be done. They end with this process. */
export class ThrowawayCluster {
  readonly folder: string;
  readonly nodes: readonly LocalNode[];
  readonly #brokers = new Map<number, LocalBroker>();
  /** Counts the clusters that have lived in the folder. Each has a backup of its own. */
  #generation = 1;
  #isRemoved = false;
  /** A paused broker would not notice that this process has ended. */
  readonly #killAll = () => {
    for (const id of this.#brokers.keys()) this.signal(id, 'SIGKILL');
  };

  private constructor(folder: string, nodes: readonly LocalNode[]) {
    this.folder = folder;
    this.nodes = nodes;
    process.once('exit', this.#killAll);
  }

  /** Chooses ports and writes the settings, without starting a broker. @param overrides settings as `key=value` */
  static async prepare(overrides: readonly string[]): Promise<ThrowawayCluster | Failure> {
    const refuse = (cause: string) =>
      new Failure(Errors.UNKNOWN_SERVER_ERROR, `Cannot make a temporary cluster: ${cause}`);
    try {
      const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-drill-'));
      for (let attempt = 0; attempt < MAX_PORT_ATTEMPTS; attempt++) {
        const port = randomInt(PORTS.from, PORTS.to);
        const httpPorts = Array.from({ length: BROKERS }, (_, index) => port + BROKERS + index);
        const layout = {
          brokers: BROKERS,
          port,
          folder,
          overrides: ['backup.interval.ms=1000', ...overrides],
          httpPorts,
        };
        const nodes = layOut(layout);
        const ports = nodes.flatMap(node => [node.port, node.controllerPort, node.httpPort]);
        if ((await firstTaken(LOCAL_HOST, ports)) !== undefined) continue;
        writeSettings(nodes, layout);
        return new ThrowawayCluster(folder, nodes);
      }
      fs.rmdirSync(folder);
      return refuse(`found no free ports between ${PORTS.from} and ${PORTS.to} on ${LOCAL_HOST}`);
    } catch (error) {
      return refuse(`${(error as Error).message}. Set TMPDIR to a folder that can be written`);
    }
  }

  get backupUrl(): string {
    return pathToFileURL(path.join(this.folder, `backup-${this.#generation}`)).href;
  }

  /** Starts all brokers. Returns with the first failure, since the other brokers would wait. */
  startAll(): Promise<Failure | undefined> {
    return new Promise(resolve => {
      const starts = this.nodes.map(async ({ id }) => {
        const failure = await this.start(id);
        if (failure !== undefined) resolve(failure);
      });
      void Promise.all(starts).then(() => resolve(undefined));
    });
  }

  async start(id: number): Promise<Failure | undefined> {
    if (this.#isRemoved) return new Failure(Errors.BROKER_NOT_AVAILABLE, 'The cluster was removed');
    const node = this.nodes.find(each => each.id === id)!;
    // On a machine of a real cluster, variables may name its disks, its quorum and the receivers of its alerts.
    const environment = Object.fromEntries(
      Object.entries(process.env).filter(
        ([name]) => !/^(KAFKA_|ODRADEK_|CLUSTER_ID$|NOTIFY_SOCKET$)/i.test(name),
      ),
    );
    const overrides = [`backup.url=${this.backupUrl}`];
    const broker = new LocalBroker({ environment, overrides, ...node }, [path.resolve(process.argv[1]!)], {
      logged() {},
      ended() {},
    });
    this.#brokers.set(id, broker);
    const outcome = await broker.started;
    if (!('error' in outcome)) return undefined;
    return new Failure(Errors.BROKER_NOT_AVAILABLE, `Broker ${id} does not start: ${outcome.error}`);
  }

  signal(id: number, signal: NodeJS.Signals): void {
    this.#brokers.get(id)?.signal(signal);
  }

  async kill(id: number): Promise<void> {
    this.signal(id, 'SIGKILL');
    await this.#brokers.get(id)?.ended;
  }

  /** Kills a broker and erases its data. */
  async wipe(id: number): Promise<void> {
    await this.kill(id);
    await fs.promises.rm(dataOf(this.folder, id), { recursive: true, force: true });
  }

  /** Kills all brokers and erases their data, but not their backup. The next start makes a new cluster. */
  async destroy(): Promise<void> {
    await Promise.all(this.nodes.map(({ id }) => this.wipe(id)));
    this.#generation++;
  }

  async remove({ keepsFiles }: { readonly keepsFiles: boolean }): Promise<void> {
    this.#isRemoved = true;
    await Promise.all(this.nodes.map(({ id }) => this.kill(id)));
    process.off('exit', this.#killAll);
    if (!keepsFiles) await fs.promises.rm(this.folder, { recursive: true, force: true, maxRetries: 3 });
  }
}
