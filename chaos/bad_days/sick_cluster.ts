/* Three nodes on loopback, of Odradek or Apache Kafka, with default timeouts, on machines that can get sick. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '../../harness/cluster.ts';
import type { Engine } from '../../harness/engines.ts';
import type { NodeProcess } from '../../harness/node_process.ts';
import { HOST, type Place } from '../../harness/place.ts';
import { Sickness } from '../../harness/sickness.ts';

const IDS = [1, 2, 3];

export interface Machines {
  readonly settings?: readonly string[];
  /** The size of each node's own file system. Without it, they share the disk. */
  readonly diskMb?: number;
  readonly heapMb?: number;
}

interface SickClusterOptions extends Machines {
  readonly engine: Engine;
  readonly folder: string;
  readonly firstPort: number;
  readonly webhook: string;
}

interface SickPlace extends Place {
  readonly tlsPort: number;
  readonly httpPort: number;
  readonly sickness: Sickness;
}

export type SickNode = NodeProcess<SickPlace>;

export class SickCluster extends Cluster<SickPlace> {
  readonly #mounted: string[] = [];

  constructor({ engine, folder, firstPort, webhook, settings = [], diskMb, heapMb }: SickClusterOptions) {
    mkdirSync(folder, { recursive: true });
    const keyStore = makeKeyStore(folder);
    const env =
      heapMb === undefined
        ? {}
        : { NODE_OPTIONS: `--max-old-space-size=${heapMb}`, _JAVA_OPTIONS: `-Xmx${heapMb}m` };
    super({
      engine,
      folder,
      places: IDS.map(id => {
        const port = firstPort + 4 * (id - 1);
        const ports = { port, tlsPort: port + 1, controllerPort: port + 2, httpPort: port + 3 };
        return { id, host: HOST, ...ports, sickness: new Sickness(folder, id) };
      }),
      settings: place => [...settingsOf(place, keyStore), `alerts.webhook.urls=${webhook}`, ...settings],
      around: (command, { sickness }) => sickness.around({ ...command, env }),
    });
    if (diskMb !== undefined) process.once('exit', () => this.unmount());
    for (const { dataFolder } of this.nodes) {
      mkdirSync(dataFolder);
      if (diskMb === undefined) continue;
      execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${diskMb}m`, 'tmpfs', dataFolder]);
      this.#mounted.push(dataFolder);
    }
  }

  unmount(): void {
    for (const folder of this.#mounted.splice(0)) spawnSync('umount', ['--lazy', folder]);
  }
}

/** @returns a file with a key and its certificate */
function makeKeyStore(folder: string): string {
  const request =
    'req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out certificate.pem -subj /CN=localhost -days 900';
  execFileSync('openssl', request.split(' '), { cwd: folder, stdio: 'ignore' });
  const file = join(folder, 'node.pem');
  writeFileSync(file, ['key.pem', 'certificate.pem'].map(name => readFileSync(join(folder, name))).join(''));
  return file;
}

function settingsOf({ port, tlsPort, controllerPort, httpPort }: SickPlace, keyStore: string): string[] {
  const forClients = `PLAINTEXT://${HOST}:${port},SSL://${HOST}:${tlsPort}`;
  return [
    `listeners=${forClients},CONTROLLER://${HOST}:${controllerPort}`,
    `advertised.listeners=${forClients}`,
    'listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL',
    'ssl.keystore.type=PEM',
    `ssl.keystore.location=${keyStore}`,
    `http.listeners=http://${HOST}:${httpPort}`,
    'auto.create.topics.enable=false',
  ];
}
