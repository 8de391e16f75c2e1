import type { ChildProcess } from 'node:child_process';
import fs from 'node:fs';
import process from 'node:process';
import readline from 'node:readline';
import type { LocalNode } from './local_layout.ts';
import { signalServing, startServing } from './serve_process.ts';

interface LocalBrokerEvents {
  /** The broker has written a line to its log. */
  logged(message: string, fields: Readonly<Record<string, unknown>>): void;
  /** The process of the broker has ended. */
  ended(how: string): void;
}

/** The address for HTTP, or why the broker did not start. */
type StartOutcome = { readonly http: string } | { readonly error: string };

/** Number of errors that are kept to explain a failed start. */
const LAST_LINES = 5;

/** The arguments of the command line that run the broker. */
export function serveArguments({ configFile, overrides = [] }: LocalNode): string[] {
  return ['serve', '-c', configFile, ...overrides.flatMap(each => ['--override', each])];
}

/** A broker in its own process, which ends when this process ends. */
export class LocalBroker {
  readonly node: LocalNode;
  readonly #child: ChildProcess;
  readonly #log: fs.WriteStream;
  readonly #lastLines: string[] = [];
  /** Resolves when the broker serves clients or has ended. */
  readonly started: Promise<StartOutcome>;
  /** Resolves when the process has ended, with the reason: `ended with code 1`. */
  readonly ended: Promise<string>;
  #isStopping = false;

  /** @param program the arguments for Node that run the command line */
  constructor(node: LocalNode, program: readonly string[], events: LocalBrokerEvents) {
    this.node = node;
    this.#log = fs.createWriteStream(node.logFile, { flags: 'a' });
    const { child, ended } = startServing([...program, ...serveArguments(node)], {
      stderr: 'pipe',
      // Without a note about its data, the broker starts again after its folder was emptied.
      env: { ...(node.environment ?? process.env), ODRADEK_STATE_DIRECTORY: '' },
    });
    this.#child = child;
    child.on('close', () => this.#log.end());
    this.ended = ended.then(({ how }) => how);
    void this.ended.then(how => events.ended(how));
    readline.createInterface({ input: this.#child.stderr! }).on('line', line => this.#note(line, events));
    this.started = new Promise(resolve => {
      readline.createInterface({ input: this.#child.stdout! }).on('line', line => {
        this.#log.write(`${line}\n`);
        const fields = parsed(line);
        if (fields?.['event'] !== 'ready') return;
        const http = fields['http'];
        resolve({ http: Array.isArray(http) ? String(http[0] ?? '') : '' });
      });
      void this.ended.then(how => resolve({ error: this.#lastLines.join('\n') || `it ${how}` }));
    });
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  #note(line: string, events: LocalBrokerEvents): void {
    this.#log.write(`${line}\n`);
    const fields = parsed(line);
    const message = fields?.['message'];
    if (fields === undefined || typeof message !== 'string') return;
    const level = fields['level'];
    if (level === 'error') {
      this.#lastLines.push(message);
      if (this.#lastLines.length > LAST_LINES) this.#lastLines.shift();
    }
    events.logged(message, fields);
  }

  signal(signal: NodeJS.Signals): void {
    if (this.isRunning) signalServing(this.#child, signal);
  }

  /** Shuts the broker down cleanly; a second call kills it. */
  stop(): void {
    this.signal(this.#isStopping ? 'SIGKILL' : 'SIGTERM');
    this.#isStopping = true;
  }
}

function parsed(line: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(line);
    return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}
