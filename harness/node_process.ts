/*
 * One node of a cluster: its files, and the processes that run it one after the other.
 *
 *     down → running       launch, start
 *     running ⇄ hung       SIGSTOP, SIGCONT
 *     running, hung → down SIGTERM, SIGKILL, or an exit that nobody asked for: a surprise
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, createWriteStream, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type Command, hasEnded, signalGroup, start } from './children.ts';
import type { Admin, Engine } from './engines.ts';
import type { Place } from './place.ts';

/** Time for a node to start: on a busy machine Apache Kafka takes over a minute. */
export const READY_TIMEOUT_MS = 180_000;
const STOP_TIMEOUT_MS = 20_000;
/** Time for the last lines of a process to reach its log. */
const LOG_TIMEOUT_MS = 1_000;

export interface NodeOptions<P extends Place> {
  /** It gets `ID.properties`, `ID.log` and `dataID`. */
  readonly folder: string;
  readonly engine: Engine;
  /** Changes the command of each start, for example to run it in a network namespace. */
  readonly around?: (command: Command, place: P) => Command;
  /** Whether the node stays in the process group of this program, so that a SIGKILL for that group ends it too. */
  readonly sharesGroup?: boolean;
}

/** One process of the node. */
interface Life {
  readonly child: ChildProcess;
  readonly ready: Promise<'ready'>;
  /** Resolves to how it ended. */
  readonly ended: Promise<string>;
  readonly logged: Promise<unknown>;
  isEndWanted: boolean;
  isHung: boolean;
}

export class NodeProcess<P extends Place = Place> {
  readonly id: number;
  readonly place: P;
  readonly settingsFile: string;
  readonly logPath: string;
  readonly dataFolder: string;
  /** Runs the node from its next start on. */
  engine: Engine;
  /** The exits that nobody asked for. */
  readonly surprises: string[] = [];
  onSurprise: ((what: string) => void) | undefined;
  readonly #options: NodeOptions<P>;
  /** The lines of the settings, by key. */
  readonly #settings = new Map<string, string>();
  /** The latest process, also after its end. */
  #life: Life | undefined;

  constructor(place: P, options: NodeOptions<P>) {
    this.id = place.id;
    this.place = place;
    this.engine = options.engine;
    this.#options = options;
    this.settingsFile = join(options.folder, `${place.id}.properties`);
    this.logPath = join(options.folder, `${place.id}.log`);
    this.dataFolder = join(options.folder, `data${place.id}`);
    this.configure([`log.dirs=${this.dataFolder}`]);
  }

  get pid(): number | undefined {
    return this.#life?.child.pid;
  }

  get isRunning(): boolean {
    return this.#life !== undefined && !hasEnded(this.#life.child);
  }

  /** Adds lines of `key=value` for the next start. Each replaces an earlier one with its key. */
  configure(settings: readonly string[]): void {
    for (const line of settings) this.#settings.set(line.slice(0, line.indexOf('=')), line);
  }

  /** Formats the data folder, if the engine needs that. */
  async format(admin?: Admin): Promise<void> {
    const { engine } = this;
    if (engine.format === undefined) return;
    this.#writeSettings();
    const log = openSync(this.logPath, 'a');
    const child = start(engine.format(this.settingsFile, admin), ['ignore', log, log]);
    closeSync(log);
    const [code, signal] = await once(child, 'exit');
    if (code !== 0)
      throw new Error(this.describe(`can't be formatted: the tool ended with ${signal ?? code}`));
  }

  /** Starts a process, unless one runs, and does not wait for it. */
  launch(): void {
    if (this.isRunning) return;
    const { engine } = this;
    const { around = command => command, sharesGroup = false } = this.#options;
    this.#writeSettings();
    const log = createWriteStream(this.logPath, { fd: openSync(this.logPath, 'a') });
    // Pipes, because a node with a frozen file system could not write to a file.
    const child = start(around(engine.serve(this.settingsFile), this.place), ['ignore', 'pipe', 'pipe'], {
      sharesGroup,
    });
    child.stderr!.pipe(log, { end: false });
    const life: Life = {
      child,
      ready: new Promise(resolve => {
        createInterface({ input: child.stdout! }).on('line', line => {
          log.write(`${line}\n`);
          if (engine.isReady(line)) resolve('ready');
        });
      }),
      ended: once(child, 'exit')
        .then(
          ([code, signal]) => `ended with ${signal ?? code}`,
          (error: Error) => `can't be started: ${error.message}`,
        )
        .then(how => this.#noteEnd(life, how)),
      logged: new Promise(resolve => child.once('close', () => log.end(resolve))),
      isEndWanted: false,
      isHung: false,
    };
    this.#life = life;
  }

  /**
   * Starts a process, unless one runs, and waits until it says that it is ready. It need not say so if it is ended or
   * hung on purpose meanwhile.
   * @throws if it exits by itself, or is late. A late one is killed
   */
  async start(timeoutMs = READY_TIMEOUT_MS): Promise<void> {
    this.launch();
    const life = this.#life!;
    const outcome = await within(timeoutMs, Promise.race([life.ready, life.ended]));
    if (outcome === 'ready' || life.isEndWanted) return;
    if (outcome !== undefined) {
      await this.ended();
      throw new Error(this.describe(`was never ready: it ${outcome}`));
    }
    if (life.isHung) return;
    await this.end('SIGKILL');
    throw new Error(this.describe(`was not ready after ${timeoutMs / 1000} s`));
  }

  /** Signals the process, if one runs, and does not wait. */
  signal(signal: 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void {
    if (!this.isRunning) return;
    const life = this.#life!;
    if (signal === 'SIGSTOP' || signal === 'SIGCONT') life.isHung = signal === 'SIGSTOP';
    else life.isEndWanted = true;
    if (this.#options.sharesGroup) life.child.kill(signal);
    else signalGroup(life.child, signal);
    if (signal === 'SIGTERM' && life.isHung) this.signal('SIGCONT');
  }

  /** Waits until the latest process is gone, and its log is written. */
  async ended(): Promise<void> {
    const life = this.#life;
    if (life === undefined) return;
    await life.ended;
    await within(LOG_TIMEOUT_MS, life.logged);
  }

  /** Ends the process. SIGKILL follows if that takes longer than `timeoutMs`. */
  async end(signal: 'SIGTERM' | 'SIGKILL', timeoutMs = STOP_TIMEOUT_MS): Promise<void> {
    this.signal(signal);
    const timer = setTimeout(() => this.signal('SIGKILL'), timeoutMs);
    await this.ended();
    clearTimeout(timer);
  }

  async restart(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    await this.end(signal);
    await this.start();
  }

  /** A message about the node, which names its log. */
  describe(what: string): string {
    return `Node ${this.id} ${what}; its log: ${this.logPath}`;
  }

  #writeSettings(): void {
    const { refuses = [] } = this.engine;
    const lines = [...this.#settings]
      .filter(([key]) => !refuses.includes(key))
      .map(([, line]) => `${line}\n`);
    writeFileSync(this.settingsFile, lines.join(''));
  }

  #noteEnd({ child, isEndWanted }: Life, how: string): string {
    // The node may have left processes in its group.
    if (!this.#options.sharesGroup) signalGroup(child, 'SIGKILL');
    if (!isEndWanted) {
      this.surprises.push(this.describe(how));
      this.onSurprise?.(this.describe(how));
    }
    return how;
  }
}

/** @returns undefined if the time is over first */
async function within<T>(timeoutMs: number, promise: Promise<T>): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>(resolve => {
    timer = setTimeout(() => resolve(undefined), timeoutMs);
  });
  return await Promise.race([promise, late]).finally(() => clearTimeout(timer));
}
