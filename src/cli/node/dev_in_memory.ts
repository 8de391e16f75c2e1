import process from 'node:process';
import { errorCode } from '../../io/disk_errors.ts';
import { startCluster } from '../../testing/start_cluster.ts';
import { ExitCode } from '../exit_codes.ts';
import type { DevOptions } from './dev.ts';

/** How often to check whether the parent process is still running. */
const PARENT_INTERVAL_MS = 250;

/**
 * Runs a cluster in this process with all data in memory, for tests in other languages. Prints a line of JSON when the
 * cluster is ready, and ends with the parent process.
 * @returns the exit code
 */
export async function devInMemory({ brokers, override, port }: DevOptions): Promise<ExitCode> {
  const ended = endOfParent();
  try {
    const cluster = await startCluster({
      brokers: Number(brokers),
      port: Number(port),
      schemaRegistry: true,
      settings: Object.fromEntries(override.map(setting => pair(setting))),
    });
    const { bootstrap, bootstrapServers, schemaRegistryUrl } = cluster;
    process.stdout.write(
      `${JSON.stringify({ event: 'ready', bootstrapServers, brokers: bootstrap, schemaRegistryUrl })}\n`,
    );
    await ended;
    await cluster.stop();
    return ExitCode.ok;
  } catch (error) {
    process.stderr.write(`odradek: ${(error as Error).message}\n`);
    return ExitCode.failed;
  }
}

function pair(setting: string): readonly [key: string, value: string] {
  const at = setting.indexOf('=');
  return at < 0 ? [setting, ''] : [setting.slice(0, at), setting.slice(at + 1)];
}

function hasEnded(parent: number): boolean {
  if (process.platform !== 'win32') return process.ppid !== parent;
  // Windows gives an orphan no new parent.
  try {
    process.kill(parent, 0);
    return false;
  } catch (error) {
    return errorCode(error) === 'ESRCH';
  }
}

/** Resolves when the parent process has ended, or after SIGTERM or SIGINT. */
function endOfParent(): Promise<void> {
  const parent = process.ppid;
  return new Promise(resolve => {
    const timer = setInterval(() => {
      if (hasEnded(parent)) end();
    }, PARENT_INTERVAL_MS);
    const end = () => {
      clearInterval(timer);
      resolve();
    };
    for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, end);
  });
}
