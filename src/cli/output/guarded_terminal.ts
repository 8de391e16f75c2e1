import type { Terminal, TextStream } from '../terminal.ts';
import { forTerminal } from './painter.ts';

/**
 * The terminal that commands get. Any text may contain what a client has chosen, so all of it is made printable here.
 * Bytes, such as those of records, pass unchanged.
 */
export function guardedTerminal(terminal: Terminal): Terminal {
  return {
    get stdin() {
      return terminal.stdin;
    },
    stdout: guardedStream(terminal.stdout),
    stderr: guardedStream(terminal.stderr),
    environment: terminal.environment,
    program: terminal.program,
    onInterrupt: interrupt => terminal.onInterrupt(interrupt),
  };
}

function guardedStream(stream: TextStream): TextStream {
  return {
    isTTY: stream.isTTY,
    // The window may be resized while a command runs.
    get columns() {
      return stream.columns;
    },
    write: (content, done) =>
      stream.write(typeof content === 'string' ? forTerminal(content) : content, done),
  };
}
