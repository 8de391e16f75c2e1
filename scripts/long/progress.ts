import fs from 'node:fs';
import path from 'node:path';
import type { Step } from './step.ts';

export interface Result {
  readonly hasPassed: boolean;
  readonly seconds: number;
}

/** The results and logs of the steps for one version of the code, in a folder that has its name. */
export class Progress {
  readonly folder: string;

  constructor(parent: string, version: string) {
    this.folder = path.join(parent, version);
    fs.mkdirSync(this.folder, { recursive: true });
  }

  logOf({ name }: Step): string {
    return path.join(this.folder, `${name}.log`);
  }

  /** Undefined if the step has not run to its end. */
  resultOf(step: Step): Result | undefined {
    try {
      return JSON.parse(fs.readFileSync(this.#fileOf(step), 'utf8')) as Result;
    } catch {
      // The file is missing, or a crash has cut it short.
      return undefined;
    }
  }

  save(step: Step, result: Result): void {
    fs.writeFileSync(this.#fileOf(step), JSON.stringify(result));
  }

  forget(step: Step): void {
    fs.rmSync(this.#fileOf(step), { force: true });
  }

  #fileOf({ name }: Step): string {
    return path.join(this.folder, `${name}.json`);
  }
}
