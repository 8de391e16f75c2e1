import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { killAll } from '../../../harness/children.ts';

export const makeFolder = (): string => fs.mkdtempSync(path.join(os.tmpdir(), 'odradek-bench-'));

/** Tells what happens. It goes to stderr, so that stdout has only results. */
export const progress = (text: string): void => console.error(text);

/**
 * Runs the work of a bench that keeps its nodes in a folder: the folder goes with it, and so does every process that was
 * started when it is broken off. What fails is told, and leaves the folder with the nodes' logs.
 */
export async function inFolder(folder: string, work: () => Promise<void>): Promise<void> {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.once(signal, () => {
      killAll();
      fs.rmSync(folder, { recursive: true, force: true });
      process.exit(1);
    });
  }
  process.once('exit', killAll);
  try {
    await work();
    fs.rmSync(folder, { recursive: true, force: true });
  } catch (error) {
    killAll();
    console.error(`${(error as Error).message}\nThe nodes' logs are in ${folder}`);
    process.exitCode = 1;
  }
}
