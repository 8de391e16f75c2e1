import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { signalGroup } from '../../harness/children.ts';

export interface Step {
  readonly name: string;
  readonly command: readonly [file: string, ...args: string[]];
}

interface StepOptions {
  readonly cwd: string;
  /** The output goes to the end of this file, and to the terminal. */
  readonly logPath: string;
  readonly interrupt: AbortSignal;
}

/** The time that the processes of a step get to stop their nodes, and to remove mounts and networks. */
const CLEAN_UP_MS = 30_000;

/** Runs a step in a process group of its own, and leaves nothing in that group. @returns whether it exited with 0 */
export async function runStep({ command }: Step, { cwd, logPath, interrupt }: StepOptions): Promise<boolean> {
  const log = fs.openSync(logPath, 'a');
  const print = (text: Buffer | string) => {
    fs.appendFileSync(log, text);
    process.stdout.write(text);
  };
  print(`$ ${command.join(' ')}  # ${new Date().toISOString()}\n`);
  const [file, ...args] = command;
  const child = spawn(file, args, { cwd, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  const outputs = [child.stdout, child.stderr].map(output => output.on('data', print));
  const closed = new Promise(resolve => child.once('close', resolve));
  const ended = once(child, 'exit').then(
    ([code, signal]) => (code === 0 ? undefined : `ended with ${signal ?? code}`),
    (error: Error) => `can't be started: ${error.message}`,
  );
  const kill = () => signalGroup(child, 'SIGKILL');
  process.once('exit', kill);

  const done = new AbortController();
  const interrupted = once(interrupt, 'abort', { signal: done.signal }).then(() =>
    signalGroup(child, 'SIGINT'),
  );
  await Promise.race([ended, interrupted]);
  // npm may exit before the program that it started. The output closes when both have.
  await Promise.race([closed, sleep(CLEAN_UP_MS, undefined, { signal: done.signal })]);
  done.abort();
  kill();
  process.off('exit', kill);

  const problem = await ended;
  for (const output of outputs) output.off('data', print).destroy();
  if (problem !== undefined) print(`${command.join(' ')} ${problem}\n`);
  fs.closeSync(log);
  return problem === undefined;
}
