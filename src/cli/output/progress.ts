import { printable } from '../../model/printable.ts';
import type { TextStream } from '../terminal.ts';
import { forTerminal, type Painter } from './painter.ts';
import { shortenToWidth } from './text_width.ts';

/** The shortest time between two updates. */
const REDRAW_MS = 100;

/** Shows the progress of a long operation on one line of a terminal. Prints nothing if stderr is not a terminal. */
export class Progress {
  readonly #stream: TextStream;
  readonly #paint: Painter;
  #lastMs = -Infinity;
  #isShown = false;

  constructor(stream: TextStream, paint: Painter) {
    this.#stream = stream;
    this.#paint = paint;
  }

  show(text: string): void {
    const nowMs = performance.now();
    if (this.#stream.isTTY !== true || nowMs - this.#lastMs < REDRAW_MS) return;
    this.#lastMs = nowMs;
    this.#isShown = true;
    const width = Math.max(10, (this.#stream.columns ?? 80) - 1);
    this.#replaceLine(this.#paint.dim(shortenToWidth(printable(text), width)));
  }

  /** Removes the line. */
  end(): void {
    if (!this.#isShown) return;
    this.#isShown = false;
    this.#lastMs = -Infinity;
    this.#replaceLine('');
  }

  #replaceLine(text: string): void {
    // Only bytes can move the cursor.
    this.#stream.write(Buffer.from(`\r\u001b[K${forTerminal(text)}`));
  }
}
