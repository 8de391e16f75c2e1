/*
 * A client's program is a producer or a consumer, as plain as its documentation shows one. Its arguments are
 *
 *     ROLE BOOTSTRAP TOPIC[,TOPIC…] GROUP [SETTINGS_FILE]
 *
 * and the variable HABITS lists its habits (clients.ts). In its lines, `-` stands for no partition, key or value.
 *
 *     a producer reads    TOPIC PARTITION KEY VALUE[;…]    records for one call; it does not wait for earlier calls
 *                writes   acknowledged VALUE PLACE
 *                         failed VALUE REASON
 *                         retried REASON                   if its client tells of that
 *                         waits TOPIC-PARTITION BROKER     likewise: records have waited for seconds for that leader
 *     a consumer reads    seek TOPIC PARTITION OFFSET
 *                         stop
 *                writes   processed VALUE TOPIC PARTITION OFFSET
 *                         dropped VALUE TOPIC PARTITION OFFSET   its client has failed with this record in its buffer
 *                         crashed REASON                   its client gives up, and can start again by itself
 *     both write          error REASON                     an error has reached the application; the program may end
 */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, writeSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { type Command, signalGroup, start } from '../../harness/children.ts';

/** The pause of a supervisor, such as systemd, before it starts a failed program again. */
const RESTART_MS = 1_000;
/** The time that a supervisor, such as Kubernetes, gives a program to stop. */
const STOP_MS = 30_000;

/** A program under a supervisor. An exit that nobody asked for is the event `exited`. */
export class Program {
  readonly #command: Command;
  readonly #logPath: string;
  readonly #heard: (event: string, text: string) => void;
  #child: ChildProcess | undefined;
  #restart: NodeJS.Timeout | undefined;

  constructor(command: Command, logPath: string, heard: (event: string, text: string) => void) {
    this.#command = command;
    this.#logPath = logPath;
    this.#heard = heard;
  }

  start(): void {
    const log = openSync(this.#logPath, 'a');
    const child = start(this.#command, ['pipe', 'pipe', log]);
    this.#child = child;
    child.stdin!.on('error', () => {});
    let cause = '';
    createInterface({ input: child.stdout! }).on('line', line => {
      const [, event = '', text = ''] = /^(\S*) ?(.*)/.exec(line)!;
      writeSync(log, `${new Date().toISOString()} ${line}\n`);
      if (event === 'error') cause = ` after the error: ${text}`;
      if (event === 'processed' || event === 'acknowledged') cause = '';
      this.#heard(event, text);
    });
    child.once('close', (code, signal) => {
      closeSync(log);
      if (this.#child !== child) return;
      this.#child = undefined;
      this.#restart = setTimeout(() => this.start(), RESTART_MS);
      this.#heard('exited', `the program ended with ${signal ?? code}${cause}`);
    });
  }

  /** @returns false if the program is down */
  tell(line: string): boolean {
    this.#child?.stdin?.write(`${line}\n`);
    return this.#child !== undefined;
  }

  /** Asks a consumer to stop. @returns false if it had to be killed */
  async stop(): Promise<boolean> {
    clearTimeout(this.#restart);
    const child = this.#child;
    if (child === undefined) return true;
    this.tell('stop');
    this.#child = undefined;
    const timer = setTimeout(() => signalGroup(child, 'SIGKILL'), STOP_MS);
    const [, signal] = await once(child, 'close');
    clearTimeout(timer);
    return signal !== 'SIGKILL';
  }

  kill(): void {
    clearTimeout(this.#restart);
    if (this.#child !== undefined) signalGroup(this.#child, 'SIGKILL');
    this.#child = undefined;
  }
}
