import fs from 'node:fs';
import readline from 'node:readline';
import { Writable } from 'node:stream';
import { failed } from '../../model/failure.ts';
import { firstLineOf } from '../../model/file_text.ts';
import { Misuse } from '../exit_codes.ts';
import type { Terminal } from '../terminal.ts';

interface PasswordOptions {
  /** The first line of this file is the password. Without it, the first line of stdin is. */
  readonly file?: string | undefined;
}

/**
 * Reads a new password. On a terminal it asks twice, and does not show what is typed. There is no option for the
 * password itself: every user of the machine sees the arguments of a command.
 */
export async function readPassword(
  terminal: Terminal,
  user: string,
  { file }: PasswordOptions = {},
): Promise<string | Misuse> {
  const isTyped = terminal.stdin.isTTY === true;
  const fromInput = () => (isTyped ? ask(terminal, user) : fromPipe(terminal));
  const password = file === undefined ? await fromInput() : fromFile(file);
  if (failed(password) || password !== '') return password;
  return new Misuse('The password is empty');
}

function fromFile(file: string): string | Misuse {
  try {
    return firstLineOf(fs.readFileSync(file));
  } catch (error) {
    return new Misuse(`Cannot read the password in ${file}: ${(error as Error).message}`);
  }
}

async function fromPipe({ stdin }: Terminal): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of stdin) {
    chunks.push(Buffer.from(chunk));
    if (chunks.at(-1)!.includes('\n')) break;
  }
  return firstLineOf(Buffer.concat(chunks));
}

async function ask({ stderr, stdin }: Terminal, user: string): Promise<string | Misuse> {
  const unseen = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = readline.createInterface({ input: stdin, output: unseen, terminal: true });
  try {
    stderr.write(`Password of ${user}: `);
    let first: string | undefined;
    for await (const line of lines) {
      stderr.write('\n');
      if (first !== undefined) return line === first ? line : new Misuse('The two passwords differ');
      if (line === '') return line;
      first = line;
      stderr.write('The same again: ');
    }
    return '';
  } finally {
    lines.close();
  }
}
