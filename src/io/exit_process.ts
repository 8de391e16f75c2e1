import fs from 'node:fs';
import process from 'node:process';

/** The types are those of Node 20. */
interface Replaceable {
  execve?(file: string, args: readonly string[], env: Record<string, string>): never;
}

/**
 * Ends this process without waiting for the name server. `process.exit` waits for the threads of the pool, and a DNS
 * lookup can't be cancelled: that of a stopped container's name may outlast the 10 s after which Docker kills a node.
 * Only another program in this process ends the thread and keeps the exit code. Before Node 22.15 the exit waits.
 */
export function exitProcess(code: number): never {
  // This listener is the last one, so the others have run.
  process.once('exit', () => {
    if (!process.getActiveResourcesInfo().includes('GetAddrInfoReqWrap') || !canReplaceProgram()) return;
    (process as Replaceable).execve?.(
      process.execPath,
      [process.execPath, '--eval', `process.exit(${code})`],
      {},
    );
  });
  process.exit(code);
}

/** A failed `execve` aborts the process, and an upgrade of Node may have removed its file. */
const canReplaceProgram = () => process.platform !== 'win32' && fs.existsSync(process.execPath);
