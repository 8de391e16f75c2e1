/* A process that a suite starts is in a group of its own, and is ended with that group; nothing else is touched. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';

export interface Command {
  readonly file: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
}

/** The environment of every process: nodes of tests keep no note of their data outside of their folders. */
const environment = (more: Command['env'] = {}): NodeJS.ProcessEnv => ({
  ...process.env,
  ODRADEK_STATE_DIRECTORY: '',
  ...more,
});

const running = new Set<ChildProcess>();

/** @param sharesGroup leaves the child in the group of this program; only `child.kill` reaches it alone */
export function start(
  { file, args, env, cwd }: Command,
  stdio: SpawnOptions['stdio'],
  { sharesGroup = false } = {},
): ChildProcess {
  const options: SpawnOptions = { stdio, detached: !sharesGroup, env: environment(env) };
  if (cwd !== undefined) options.cwd = cwd;
  const child = spawn(file, args, options);
  running.add(child);
  child.once('exit', () => running.delete(child));
  child.once('error', () => running.delete(child));
  return child;
}

export const hasEnded = (child: ChildProcess): boolean =>
  child.pid === undefined || child.exitCode !== null || child.signalCode !== null;

/** Signals the child with all that it started in turn. */
export function signalGroup(child: ChildProcess, signal: NodeJS.Signals): void {
  if (child.pid === undefined) return;
  try {
    process.kill(-child.pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/** Ends the child: politely first, with SIGKILL when it does not end in time. */
export async function end(child: ChildProcess, { patienceMs }: { patienceMs: number }): Promise<void> {
  if (!hasEnded(child)) {
    const ended = once(child, 'exit');
    signalGroup(child, 'SIGTERM');
    const timer = setTimeout(() => signalGroup(child, 'SIGKILL'), patienceMs);
    await ended;
    clearTimeout(timer);
  }
  // The child may have left processes in its group.
  signalGroup(child, 'SIGKILL');
}

export function killAll(): void {
  for (const child of running) {
    signalGroup(child, 'SIGKILL');
    if (!hasEnded(child)) child.kill('SIGKILL');
  }
}

/** Lets no child outlive this program, also after Ctrl-C. */
export function killAllAtExit(): void {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));
  process.once('exit', killAll);
}
