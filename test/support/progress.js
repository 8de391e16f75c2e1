import path from 'node:path';
import { sourceOf } from './source_of.js';

/** How often a line shows the progress when stdout is not a terminal. */
const LINE_MS = 20_000;
const FIRST_LINE_MS = 3_000;
const REDRAW_MS = 200;

/** Shows on stdout how many tests and jobs are done: in one changing line on a terminal, else in a line now and then. */
export class Progress {
  #startMs = performance.now();
  #tests = 0;
  #done = 0;
  #failed = 0;
  /** @type {Set<string>} */
  #running = new Set();
  #total;
  #isTerminal = process.stdout.isTTY === true;
  #timer = this.#showAfter(FIRST_LINE_MS);

  /** @param {string | undefined} total the number of jobs */
  constructor(total) {
    this.#total = total;
  }

  /** @param {import('node:test/reporters').TestEvent} event */
  note({ type, data }) {
    if (type !== 'test:dequeue' && type !== 'test:complete') return;
    const { file, name } = data;
    // Node reports each job as a test, too, with its path as the name.
    if (!file?.endsWith(name)) {
      if (type === 'test:complete' && data.details.type !== 'suite') this.#tests++;
    } else if (type === 'test:dequeue') this.#running.add(name);
    else if (this.#running.delete(name)) {
      this.#done++;
      if (data.details.error !== undefined) this.#failed++;
    }
  }

  /** @param {number} lineMs the wait if stdout is not a terminal */
  #showAfter(lineMs) {
    return setTimeout(() => this.#show(), this.#isTerminal ? REDRAW_MS : lineMs).unref();
  }

  #show() {
    this.#timer = this.#showAfter(LINE_MS);
    const seconds = Math.round((performance.now() - this.#startMs) / 1_000);
    const time = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
    const failed = this.#failed === 0 ? '' : `, ${this.#failed} with failures`;
    const running = [...this.#running].map(name => path.relative('test', sourceOf(name))).join(', ');
    const text = `${time}  ${this.#tests} tests, ${this.#done} of ${this.#total} jobs${failed}; now ${running}`;
    if (this.#isTerminal) process.stdout.write(`\r\x1b[K${text.slice(0, process.stdout.columns - 1)}`);
    else process.stdout.write(`${text}\n`);
  }

  /** Clears the progress line before other output. */
  get eraser() {
    return this.#isTerminal ? '\r\x1b[K' : '';
  }

  end() {
    clearTimeout(this.#timer);
  }
}
