import fs from 'node:fs';
import { sourceOf } from './source_of.js';

const SLOWEST = 10;

/** The time that each test file took. */
export class FileTimes {
  /** @type {Map<string, number>} */
  #timesMs = new Map();

  /** @param {import('node:test/reporters').TestEvent} event */
  note({ type, data }) {
    if (type !== 'test:complete' || data.nesting !== 0) return;
    // A file is a job, or a suite in a shared job.
    const file = sourceOf(data.name);
    if (file.endsWith('.test.ts')) this.#timesMs.set(file, Math.round(data.details.duration_ms));
  }

  /** Lines with the slowest files; none after a run of a few files. */
  get slowest() {
    if (this.#timesMs.size <= SLOWEST) return '';
    const files = [...this.#timesMs].sort(([, a], [, b]) => b - a).slice(0, SLOWEST);
    const lines = files.map(([file, ms]) => `${(ms / 1_000).toFixed(1).padStart(7)} s  ${file}\n`);
    return `The slowest files:\n${lines.join('')}`;
  }

  /** @param {string | undefined} file */
  write(file) {
    if (file !== undefined) fs.writeFileSync(file, JSON.stringify(Object.fromEntries(this.#timesMs)));
  }
}
