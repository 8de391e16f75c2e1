import type { LogFields, Logger } from '../model/ports.ts';
import { printableLines } from '../model/printable.ts';
import type { LogLevel, LogLine } from './api.ts';

/** Number of lines to keep. */
const MAX_LINES = 5_000;
/** Number of lines in the text of an error. */
const LINES_IN_ERRORS = 10;
const LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];

/** Keeps the log lines of all nodes, and prints those that the test wants to see. */
export class ClusterLog {
  readonly #printed: LogLevel | undefined;
  readonly #lines: LogLine[] = [];

  constructor(printed: LogLevel | undefined) {
    this.#printed = printed;
  }

  get lines(): LogLine[] {
    return this.#lines.slice(-MAX_LINES);
  }

  /** The latest warnings and errors as text for an error; empty without any. */
  get troubles(): string {
    const troubles = this.#lines.filter(({ level }) => level === 'warn' || level === 'error');
    if (troubles.length === 0) return '';
    return `\nThe brokers' last warnings:\n${troubles.slice(-LINES_IN_ERRORS).map(textOf).join('\n')}`;
  }

  of(broker: number): Logger {
    return new NodeLog(broker, {}, line => this.#add(line));
  }

  #add(line: LogLine): void {
    if (line.level !== 'debug' || this.#printed === 'debug') this.#lines.push(line);
    if (this.#lines.length >= 2 * MAX_LINES) this.#lines.splice(0, MAX_LINES);
    if (this.#printed !== undefined && LEVELS.indexOf(line.level) >= LEVELS.indexOf(this.#printed)) {
      process.stderr.write(`${textOf(line)}\n`);
    }
  }
}

class NodeLog implements Logger {
  readonly #broker: number;
  readonly #fields: LogFields;
  readonly #add: (line: LogLine) => void;

  constructor(broker: number, fields: LogFields, add: (line: LogLine) => void) {
    this.#broker = broker;
    this.#fields = fields;
    this.#add = add;
  }

  debug = (message: string, fields?: LogFields): void => this.#log('debug', message, fields);
  info = (message: string, fields?: LogFields): void => this.#log('info', message, fields);
  warn = (message: string, fields?: LogFields): void => this.#log('warn', message, fields);
  error = (message: string, fields?: LogFields): void => this.#log('error', message, fields);

  with(fields: LogFields): Logger {
    return new NodeLog(this.#broker, { ...this.#fields, ...fields }, this.#add);
  }

  #log(level: LogLevel, message: string, fields: LogFields = {}): void {
    this.#add({ broker: this.#broker, level, message, fields: { ...this.#fields, ...fields } });
  }
}

function textOf({ broker, fields, level, message }: LogLine): string {
  const details = Object.entries(fields).map(([name, value]) => `${name}=${shown(value)}`);
  return printableLines([`broker ${broker} ${level}:`, message, ...details].join(' '));
}

function shown(value: unknown): string {
  if (value instanceof Error) return value.stack ?? value.message;
  return typeof value === 'object'
    ? JSON.stringify(value, (_, inner) => (typeof inner === 'bigint' ? String(inner) : inner))
    : String(value);
}
