import type { LogFields, Logger } from '../model/ports.ts';
import { printableLines } from '../model/printable.ts';
import { logLine } from './log_line.ts';
import { StderrSink } from './stderr_sink.ts';

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

export interface NodeLoggerOptions {
  /** The lowest level that is logged. */
  readonly level: LogLevel;
  /** Whether the lines are for people instead of programs; by default, if stderr is a terminal. */
  readonly pretty?: boolean;
  /** Whether lines for people have colours; by default, if the terminal has them and NO_COLOR is not set. */
  readonly colors?: boolean;
  /** Where the lines go; stderr by default. */
  readonly sink?: LineSink;
}

interface LineSink {
  write(line: string): void;
}

/** The log of this process on stderr: lines for people on a terminal, otherwise a JSON object for each line. */
export async function createNodeLogger({
  level,
  pretty = process.stderr.isTTY === true,
  colors = process.stderr.isTTY === true && process.stderr.hasColors(),
  sink = new StderrSink(),
}: NodeLoggerOptions): Promise<Logger> {
  const destination = pretty ? await prettySink(sink, colors) : sink;
  return new NodeLogger(destination, LOG_LEVELS.indexOf(level), {});
}

/** Loads the formatter only if it is needed: most processes do not log to a terminal. */
async function prettySink(sink: LineSink, colors: boolean): Promise<LineSink> {
  const { default: pretty } = await import('pino-pretty');
  const format = pretty.prettyFactory({
    colorize: colors,
    messageKey: 'message',
    errorLikeObjectKeys: ['error'],
    translateTime: 'SYS:HH:MM:ss.l',
    singleLine: true,
  });
  // The formatter prints strings as they are, and adds escape sequences of its own.
  const safe = (_key: string, value: unknown) => (typeof value === 'string' ? printableLines(value) : value);
  // Further lines of an entry are indented, so that no name can pass for an entry of its own.
  const indented = (entry: string) => entry.replaceAll(/\n(?=\S)/g, '\n    ');
  return { write: line => sink.write(indented(format(JSON.parse(line, safe)))) };
}

class NodeLogger implements Logger {
  readonly #sink: LineSink;
  /** Index in {@link LOG_LEVELS} of the lowest level that is logged. */
  readonly #least: number;
  /** The fields of every line. */
  readonly #fields: LogFields;

  constructor(sink: LineSink, least: number, fields: LogFields) {
    this.#sink = sink;
    this.#least = least;
    this.#fields = fields;
  }

  debug(message: string, fields?: LogFields): void {
    this.#log('debug', message, fields);
  }

  info(message: string, fields?: LogFields): void {
    this.#log('info', message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    this.#log('warn', message, fields);
  }

  error(message: string, fields?: LogFields): void {
    this.#log('error', message, fields);
  }

  with(fields: LogFields): Logger {
    return new NodeLogger(this.#sink, this.#least, { ...this.#fields, ...fields });
  }

  #log(level: LogLevel, message: string, fields?: LogFields): void {
    if (LOG_LEVELS.indexOf(level) < this.#least) return;
    this.#sink.write(logLine(level, { ...this.#fields, ...fields }, message));
  }
}
