/* The programs with librdkafka's clients. Each ends with 0 and a line of counts, or with a line that says what is wrong. */
import { once } from 'node:events';
import { closeSync, openSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { signalGroup, start } from '../../harness/children.ts';
import type { SoakCluster } from './soak_cluster.ts';

interface RunningClients {
  /** Resolves to the output. Rejects if the program has found something wrong. */
  readonly ended: Promise<string>;
  /** Closes the program's input, and waits for its end. @returns false if it was late, and was killed */
  finish(timeoutMs: number): Promise<boolean>;
}

export class PythonClients {
  readonly #python: string;
  readonly #bootstrap: string;
  readonly #folder: string;

  constructor(python: string, { address, folder }: SoakCluster) {
    this.#python = python;
    this.#bootstrap = address;
    this.#folder = folder;
  }

  /** The log of a program has its `name`, and stays only if the program fails or hangs. */
  start(
    program: string,
    options: { readonly name: string; readonly [option: string]: unknown },
  ): RunningClients {
    const args = [
      join(import.meta.dirname, program),
      JSON.stringify({ ...options, bootstrap: this.#bootstrap }),
    ];
    const env = { PYTHONDONTWRITEBYTECODE: '1', PYTHONOPTIMIZE: '' };
    const logFile = join(this.#folder, `${options.name}.log`);
    const log = openSync(logFile, 'a');
    const child = start({ file: this.#python, args, env }, ['pipe', 'pipe', log]);
    closeSync(log);
    let isLate = false;
    const ended = Promise.all([text(child.stdout!), once(child, 'exit')]).then(([output, [code, signal]]) => {
      if (code === 0) rmSync(logFile);
      if (code === 0 || isLate) return output.trim();
      throw new Error(output.trim() || `${program} ended with ${signal ?? code}: see ${logFile}`);
    });
    const finish = async (timeoutMs: number) => {
      child.stdin!.on('error', () => {}).end();
      const timer = setTimeout(() => {
        isLate = true;
        signalGroup(child, 'SIGKILL');
      }, timeoutMs);
      await ended.finally(() => clearTimeout(timer));
      return !isLate;
    };
    return { ended, finish };
  }
}
