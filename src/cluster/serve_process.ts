import { type ChildProcess, spawn } from 'node:child_process';
import process from 'node:process';

/** The end of a process. */
export interface End {
  /** For the log: `ended with code 1`. */
  readonly how: string;
  readonly isClean: boolean;
}

interface ServeOptions {
  readonly stderr: 'pipe' | 'inherit';
  readonly env?: NodeJS.ProcessEnv;
}

/**
 * Runs `odradek serve` in a process of its own, which ends when this process ends, even by SIGKILL: its standard input
 * ends then.
 * @param args the arguments for Node up to the options of `serve`
 */
export function startServing(
  args: readonly string[],
  { env = process.env, stderr }: ServeOptions,
): { readonly child: ChildProcess; readonly ended: Promise<End> } {
  const child = spawn(process.execPath, [...args, '--until-stdin-ends'], {
    stdio: ['pipe', 'pipe', stderr],
    // In a separate process group, so that Ctrl-C reaches only this process, which then stops the brokers.
    detached: true,
    windowsHide: true,
    env,
  });
  child.stdin!.on('error', () => {});
  const ended = new Promise<End>(resolve => {
    child.on('close', (code, signal) =>
      resolve({
        how: signal === null ? `ended with code ${code}` : `was ended by ${signal}`,
        // The signal ends a process that has not begun its start.
        isClean: code === 0 || signal === 'SIGTERM',
      }),
    );
    child.on('error', error => resolve({ how: `could not be started: ${error.message}`, isClean: false }));
  });
  return { child, ended };
}

/** Signals a process of {@link startServing}. On Windows every signal kills, so the end of stdin stands for SIGTERM. */
export function signalServing(child: ChildProcess, signal: NodeJS.Signals): void {
  if (signal === 'SIGTERM' && process.platform === 'win32') child.stdin!.destroy();
  else child.kill(signal);
}
