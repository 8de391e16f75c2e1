import type { Clock, LogFields, Logger } from '../model/ports.ts';

interface LogLine {
  /** Monotonic milliseconds. */
  readonly atMs: number;
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  readonly message: string;
  readonly fields: LogFields;
}

/** Keeps the last log lines in memory: `maxLines` at least, and twice that at most. */
export class SimulatedLogger implements Logger {
  readonly #clock: Clock;
  readonly #fields: LogFields;
  readonly #maxLines: number;
  /** Oldest first. A logger shares them with all that {@link with} returns. */
  readonly #lines: LogLine[];

  constructor(
    clock: Clock,
    { maxLines = 10_000, fields = {}, lines = [] as LogLine[] }: SimulatedLoggerOptions = {},
  ) {
    this.#clock = clock;
    this.#fields = fields;
    this.#maxLines = maxLines;
    this.#lines = lines;
  }

  get lines(): readonly LogLine[] {
    return this.#lines;
  }

  debug(message: string, fields?: LogFields): void {
    this.#add('debug', message, fields);
  }

  info(message: string, fields?: LogFields): void {
    this.#add('info', message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    this.#add('warn', message, fields);
  }

  error(message: string, fields?: LogFields): void {
    this.#add('error', message, fields);
  }

  with(fields: LogFields): SimulatedLogger {
    return new SimulatedLogger(this.#clock, {
      maxLines: this.#maxLines,
      fields: { ...this.#fields, ...fields },
      lines: this.#lines,
    });
  }

  #add(level: LogLine['level'], message: string, fields: LogFields | undefined): void {
    this.#lines.push({
      atMs: this.#clock.monotonicMs(),
      level,
      message,
      fields: { ...this.#fields, ...fields },
    });
    if (this.#lines.length > 2 * this.#maxLines) this.#lines.splice(0, this.#maxLines);
  }
}

interface SimulatedLoggerOptions {
  readonly maxLines?: number;
  /** Added to each line. */
  readonly fields?: LogFields;
  /** The list to which lines are added; by default a new one. */
  readonly lines?: LogLine[];
}
