/*
 * A client's program is a producer or a consumer, as plain as its documentation shows one. Its arguments are
 *
 *     ROLE BOOTSTRAP TOPIC GROUP [SETTINGS_FILE]
 *
 * A producer reads lines of `PARTITION VALUE`, and answers each with `acknowledged VALUE` or `failed VALUE REASON`. A
 * consumer writes `processed VALUE`, and `crashed REASON` if its client gives up and starts again by itself. An error
 * that the client leaves to the application ends the program.
 */
import type { ChildProcess } from 'node:child_process';
import { appendFileSync, closeSync, openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { type Command, signalGroup, start } from '../../../harness/children.ts';

/** The pause of a supervisor, such as systemd, before it starts a failed program again. */
const RESTART_MS = 1_000;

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
    closeSync(log);
    this.#child = child;
    child.stdin!.on('error', () => {});
    createInterface({ input: child.stdout! }).on('line', line => {
      const [, event = '', text = ''] = /^(\S*) ?(.*)/.exec(line)!;
      if (event !== 'acknowledged' && event !== 'processed') appendFileSync(this.#logPath, `${line}\n`);
      this.#heard(event, text);
    });
    child.once('close', (code, signal) => {
      if (this.#child !== child) return;
      this.#child = undefined;
      this.#restart = setTimeout(() => this.start(), RESTART_MS);
      this.#heard('exited', `the program ended with ${signal ?? code}`);
    });
  }

  /** @returns false if the program is down */
  tell(line: string): boolean {
    this.#child?.stdin?.write(`${line}\n`);
    return this.#child !== undefined;
  }

  kill(): void {
    clearTimeout(this.#restart);
    if (this.#child !== undefined) signalGroup(this.#child, 'SIGKILL');
    this.#child = undefined;
  }
}
