import type { IPty } from '@lydell/node-pty';
import { until } from './until.ts';

const TERMINAL = { name: 'xterm-256color', cols: 120, rows: 40 };

const terminals = await import('@lydell/node-pty').catch(() => undefined);

/** Why tests that need a terminal are skipped; false where there are terminals. */
export const withoutTerminals =
  terminals === undefined && 'there is no prebuilt pseudo-terminal for this system';

interface TerminalOptions {
  readonly cwd: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** A program on a terminal of its own, which has all three of its streams. */
export class PseudoTerminal {
  readonly #pty: IPty;
  #printed = '';
  #ended: number | undefined;

  constructor(command: readonly string[], { cwd, env = {} }: TerminalOptions) {
    const [file, ...args] = command;
    this.#pty = terminals!.spawn(file!, args, { ...TERMINAL, cwd, env: { ...process.env, ...env } });
    this.#pty.onData(text => {
      this.#printed += text;
    });
    this.#pty.onExit(({ exitCode, signal = 0 }) => {
      this.#ended = signal === 0 ? exitCode : -signal;
    });
  }

  /** The output without colours and cursor movements. */
  get printed(): string {
    // biome-ignore lint/suspicious/noControlCharactersInRegex: terminals are told what to do by these
    return this.#printed.replaceAll(/\x1b\[[\d;?]*[A-Za-z]/g, '').replaceAll('\r\n', '\n');
  }

  /** Waits until the output has a match, and returns it. */
  async prints(pattern: RegExp): Promise<RegExpExecArray> {
    const isOver = () => pattern.test(this.printed) || this.#ended !== undefined;
    await until(isOver, { what: () => `${pattern} on the terminal, which has:\n${this.printed}\n` });
    const match = pattern.exec(this.printed);
    if (match === null) throw new Error(`The program ended without printing ${pattern}:\n${this.printed}`);
    return match;
  }

  type(text: string): void {
    this.#pty.write(text);
  }

  async kill(): Promise<void> {
    if (this.#ended === undefined) this.#pty.kill('SIGKILL');
    await this.ended();
  }

  /** The exit code; negative for a signal. */
  async ended(): Promise<number> {
    await until(() => this.#ended !== undefined, {
      what: () => `the end of the program that printed\n${this.printed}\n`,
    });
    return this.#ended!;
  }
}

export const CTRL_C = '\x03';
export const CTRL_D = '\x04';
