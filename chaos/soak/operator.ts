/* The administrator of the soak: commands and HTTP requests that are repeated while a fault is in their way. */
import { commandOptions, type Login } from '../../conformance/security/logins.ts';
import { DONE_BEFORE, persist, runCommand } from '../../harness/commands.ts';
import { HOST } from '../../harness/place.ts';
import type { SoakCluster } from './soak_cluster.ts';

const REQUEST_TIMEOUT_MS = 15_000;

interface RequestOptions {
  readonly method?: 'GET' | 'POST' | 'DELETE';
  readonly body?: unknown;
}

export class Operator {
  readonly #cluster: SoakCluster;
  readonly login: Login;
  readonly #profile: string;
  /** The number of HTTP requests, which go to the nodes in turn. */
  #requests = 0;

  constructor(cluster: SoakCluster) {
    this.#cluster = cluster;
    this.login = cluster.security.adminLogin;
    this.#profile = commandOptions(this.login)['command-config'] as string;
  }

  /** Runs `odradek LINE`, which changes something. */
  async command(line: string, input = ''): Promise<void> {
    await runCommand(this.#argumentsOf(line), { input, isChange: true });
  }

  /** Runs `odradek LINE`, which only reads, and must end with 0. @returns its output */
  query(line: string): Promise<string> {
    return runCommand(this.#argumentsOf(line));
  }

  #argumentsOf(line: string): string[] {
    return [...line.split(' '), '--profile', this.#profile, '-B', this.#cluster.address];
  }

  /** Asks the console or the schema registry. @returns the body of the answer */
  request(port: 'httpPort' | 'registryPort', path: string, options: RequestOptions = {}): Promise<string> {
    const { method = 'GET', body } = options;
    const { nodes, security } = this.#cluster;
    const authorization = `Basic ${btoa(`${security.admin.user}:${security.admin.password}`)}`;
    return persist(`${method} ${path}`, async isRepeated => {
      const { place } = nodes[this.#requests++ % nodes.length]!;
      const response = await fetch(`http://${HOST}:${place[port]}${path}`, {
        method,
        headers: { authorization, 'content-type': 'application/json' },
        body: body === undefined ? null : JSON.stringify(body),
        signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
      });
      const text = await response.text();
      if (response.ok || (isRepeated && method === 'DELETE' && DONE_BEFORE.test(text))) return text;
      throw new Error(`${response.status} ${text}`);
    });
  }

  /** The id of the active controller. */
  async controller(): Promise<number> {
    return (JSON.parse(await this.query('cluster quorum -o json')) as { leaderId: number }).leaderId;
  }

  /** Waits until every node has caught up, as a rolling restart does. */
  async untilCaughtUp(): Promise<void> {
    for (const { id, place } of this.#cluster.nodes) {
      await persist(`The catch-up of node ${id}`, async () => {
        const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS);
        const response = await fetch(`http://${HOST}:${place.httpPort}/health/caught-up`, { signal });
        const text = await response.text();
        if (!response.ok) throw new Error(text);
      });
    }
  }
}
