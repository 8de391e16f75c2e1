import fs from 'node:fs';
import { blocking } from './blocked_time.ts';

const STDERR = 2;
/** Time for which a line waits for a slow reader before it is dropped. */
const MAX_WAIT_MS = 200;
const WAIT_STEP_MS = 5;

/**
 * Writes each log line to stderr before it returns, so that the last lines before an exit or a crash are not lost. A
 * line that can't be written is dropped: neither a full disk nor a missing reader stops the process.
 */
export class StderrSink {
  readonly #pause = new Int32Array(new SharedArrayBuffer(4));

  write(line: string): void {
    const bytes = Buffer.from(line);
    let written = 0;
    let waitedMs = 0;
    while (written < bytes.length) {
      try {
        written += blocking(() => fs.writeSync(STDERR, bytes, written));
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException;
        if (code === 'EINTR') continue;
        // EAGAIN: the pipe is non-blocking and full.
        if (code !== 'EAGAIN' || waitedMs >= MAX_WAIT_MS) return;
        Atomics.wait(this.#pause, 0, 0, WAIT_STEP_MS);
        waitedMs += WAIT_STEP_MS;
      }
    }
  }
}
