import { type ChildProcess, execFileSync, spawnSync } from 'node:child_process';
import { createWriteStream, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { READY_TIMEOUT_MS } from '../../conformance/runner/ready.ts';
import { end, hasEnded, signalGroup, start } from '../../harness/children.ts';
import { metadataOf } from '../../harness/own_client.ts';
import { Sickness } from '../../harness/sickness.ts';
import type { BenchEngine } from '../../scripts/bench/clusters/bench_cluster.ts';

export const HOST = '127.0.0.1';
const IDS = [1, 2, 3];

export interface Machines {
  readonly settings?: readonly string[];
  /** The size of each node's own file system. Without it, they share the disk. */
  readonly diskMb?: number;
  readonly heapMb?: number;
}

interface Place extends Machines {
  readonly engine: BenchEngine;
  readonly folder: string;
  readonly firstPort: number;
  readonly webhook: string;
}

/** A broker and controller on loopback, of Odradek or Apache Kafka, with default timeouts. */
export class SickNode {
  readonly id: number;
  readonly ports: ReturnType<typeof portsOf>;
  readonly dataFolder: string;
  readonly sickness: Sickness;
  readonly #place: Place;
  readonly #settingsFile: string;
  /** Undefined while the node is down on purpose. */
  #child: ChildProcess | undefined;
  #exits = 0;

  constructor(id: number, place: Place) {
    this.id = id;
    this.#place = place;
    this.ports = portsOf(place, id);
    this.dataFolder = join(place.folder, `data${id}`);
    this.#settingsFile = join(place.folder, `${id}.properties`);
    this.sickness = new Sickness(place.folder, id);
    mkdirSync(this.dataFolder);
    if (place.diskMb !== undefined) {
      execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${place.diskMb}m`, 'tmpfs', this.dataFolder]);
      process.once('exit', () => this.unmount());
    }
    writeFileSync(this.#settingsFile, settingsOf(this, place).join('\n'));
    const format = place.engine.format?.(this.#settingsFile);
    if (format !== undefined) execFileSync(format.file, format.args);
  }

  get hasExitedByItself(): boolean {
    return this.#exits > 0;
  }

  /** Starts the process, unless it runs. */
  start(): void {
    if (this.#child !== undefined && !hasEnded(this.#child)) return;
    const { engine, folder, heapMb } = this.#place;
    const env =
      heapMb === undefined
        ? {}
        : { NODE_OPTIONS: `--max-old-space-size=${heapMb}`, _JAVA_OPTIONS: `-Xmx${heapMb}m` };
    const child = start(this.sickness.around({ ...engine.serve(this.#settingsFile), env }), [
      'ignore',
      'ignore',
      'pipe',
    ]);
    child.stderr!.pipe(createWriteStream(join(folder, `${this.id}.log`), { flags: 'a' }));
    child.once('exit', () => {
      if (this.#child === child) this.#exits++;
    });
    this.#child = child;
  }

  async stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child === undefined) return;
    if (signal === 'SIGKILL') signalGroup(child, signal);
    await end(child, { patienceMs: 30_000 });
  }

  /** Waits until the node names all brokers. */
  async untilReady(): Promise<void> {
    const endMs = Date.now() + READY_TIMEOUT_MS;
    while ((await metadataOf({ host: HOST, port: this.ports.plain }).catch(() => [])).length < IDS.length) {
      if (this.hasExitedByItself || Date.now() > endMs)
        throw new Error(`Node ${this.id} does not start: see its log`);
      await sleep(200);
    }
  }

  unmount(): void {
    if (this.#place.diskMb !== undefined) spawnSync('umount', ['--lazy', this.dataFolder]);
  }
}

export function makeNodes(place: Place): SickNode[] {
  const { folder } = place;
  mkdirSync(folder, { recursive: true });
  const request =
    'req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out certificate.pem -subj /CN=localhost -days 900';
  execFileSync('openssl', request.split(' '), { cwd: folder, stdio: 'ignore' });
  writeFileSync(
    join(folder, 'node.pem'),
    ['key.pem', 'certificate.pem'].map(name => readFileSync(join(folder, name))).join(''),
  );
  return IDS.map(id => new SickNode(id, place));
}

function portsOf({ firstPort }: Place, id: number) {
  const plain = firstPort + 4 * (id - 1);
  return { plain, tls: plain + 1, controller: plain + 2, http: plain + 3 };
}

function settingsOf({ id, ports, dataFolder }: SickNode, place: Place): string[] {
  const forClients = `PLAINTEXT://${HOST}:${ports.plain},SSL://${HOST}:${ports.tls}`;
  return [
    'process.roles=broker,controller',
    `node.id=${id}`,
    `controller.quorum.voters=${IDS.map(each => `${each}@${HOST}:${portsOf(place, each).controller}`).join()}`,
    `listeners=${forClients},CONTROLLER://${HOST}:${ports.controller}`,
    `advertised.listeners=${forClients}`,
    'controller.listener.names=CONTROLLER',
    'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL',
    'ssl.keystore.type=PEM',
    `ssl.keystore.location=${join(place.folder, 'node.pem')}`,
    `http.listeners=http://${HOST}:${ports.http}`,
    `alerts.webhook.urls=${place.webhook}`,
    `log.dirs=${dataFolder}`,
    'auto.create.topics.enable=false',
    ...(place.settings ?? []),
  ];
}
