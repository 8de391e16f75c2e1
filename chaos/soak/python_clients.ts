/* The programs with librdkafka's clients. Each ends with 0 and a line of counts, or with a line that says what is wrong. */
import { once } from 'node:events';
import { openSync } from 'node:fs';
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
  readonly #log: number;

  constructor(python: string, { address, folder }: SoakCluster) {
    this.#python = python;
    this.#bootstrap = address;
    this.#log = openSync(join(folder, 'clients.log'), 'a');
  }

  start(program: string, options: object): RunningClients {
    const args = [
      join(import.meta.dirname, program),
      JSON.stringify({ ...options, bootstrap: this.#bootstrap }),
    ];
    const env = { PYTHONDONTWRITEBYTECODE: '1', PYTHONOPTIMIZE: '' };
    const child = start({ file: this.#python, args, env }, ['pipe', 'pipe', this.#log]);
    let isLate = false;
    const ended = Promise.all([text(child.stdout!), once(child, 'exit')]).then(([output, [code, signal]]) => {
      if (code === 0 || isLate) return output.trim();
      throw new Error(output.trim() || `${program} ended with ${signal ?? code}: see clients.log`);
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
