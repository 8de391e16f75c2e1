/* The administrator of the soak: commands and HTTP requests that are repeated while a fault is in their way. */
import { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { commandOptions, type Login } from '../../conformance/security/logins.ts';
import { HOST } from '../../harness/place.ts';
import { runCommandLine } from '../../src/cli/main.ts';
import type { SoakCluster } from './soak_cluster.ts';

const PATIENCE_MS = 120_000;
const RETRY_MS = 500;
const REQUEST_TIMEOUT_MS = 15_000;
/** The answers to a change that was made already, by an attempt whose answer was lost. */
const DONE_BEFORE = /already|not exist|not found|there is no|was soft deleted/i;

/** Repeats an attempt until it does not throw. */
async function persist<T>(what: string, attempt: (isRepeated: boolean) => Promise<T>): Promise<T> {
  const deadlineMs = performance.now() + PATIENCE_MS;
  for (let isRepeated = false; ; isRepeated = true) {
    try {
      return await attempt(isRepeated);
    } catch (error) {
      if (performance.now() > deadlineMs)
        throw new Error(`${what} has failed for ${PATIENCE_MS / 1000} s: ${(error as Error).message}`);
      await sleep(RETRY_MS);
    }
  }
}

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
    await this.#run(line, { input, isChange: true });
  }

  /** Runs `odradek LINE`, which only reads, and must end with 0. @returns its output */
  query(line: string): Promise<string> {
    return this.#run(line, { input: '', isChange: false });
  }

  /** Runs a command in this process, which is much cheaper than a new one. */
  #run(
    line: string,
    { input, isChange }: { readonly input: string; readonly isChange: boolean },
  ): Promise<string> {
    const args = [...line.split(' '), '--profile', this.#profile, '-B', this.#cluster.address];
    return persist(`odradek ${line}`, async isRepeated => {
      const [stdout, stderr] = [new Text(), new Text()];
      const stdin = Readable.from([Buffer.from(input)]);
      const terminal = { stdin, stdout, stderr, environment: {}, program: 'odradek', onInterrupt() {} };
      const code = await runCommandLine(args, terminal);
      const said = `${stdout.text}${stderr.text}`;
      if (code === 0 || (isChange && isRepeated && DONE_BEFORE.test(said))) return stdout.text;
      throw new Error(said);
    });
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

class Text {
  text = '';

  write(part: string | Uint8Array, done?: () => void): void {
    this.text += Buffer.from(part).toString();
    done?.();
  }
}
