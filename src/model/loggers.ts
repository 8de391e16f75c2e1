import type { LogFields, Logger } from './ports.ts';

/** Kafka's levels. TRACE logs as much as DEBUG, and FATAL nothing. */
export const LOGGER_LEVELS = ['TRACE', 'DEBUG', 'INFO', 'WARN', 'ERROR', 'FATAL'] as const;
type LoggerLevel = (typeof LOGGER_LEVELS)[number];

/** The logger whose level applies to all loggers without one of their own, as in Kafka. */
export const ROOT_LOGGER = 'root';

/** The modules that have a logger of their own, and the audit log. */
const MODULES = [
  'audit',
  'broker',
  'console',
  'controller',
  'group',
  'log',
  'monitor',
  'raft',
  'replica',
  'share',
  'transaction',
] as const;
type LoggerName = (typeof MODULES)[number];

const rank = (level: LoggerLevel) => LOGGER_LEVELS.indexOf(level);

/** The loggers of a node, one for each module. Their levels can change while the node runs. */
export class Loggers {
  /** Logs everything that it gets. */
  readonly #target: Logger;
  /** The targets of loggers that do not write to the log of the node. */
  readonly #others: Partial<Record<LoggerName, Logger>>;
  readonly #levels = new Map<string, LoggerLevel>();

  constructor(target: Logger, level: LoggerLevel, others: Partial<Record<LoggerName, Logger>> = {}) {
    this.#target = target;
    this.#others = others;
    this.#levels.set(ROOT_LOGGER, level);
    // A quiet log of the node does not make an audit log of its own quiet.
    for (const name of Object.keys(others)) if (rank(level) > rank('INFO')) this.#levels.set(name, 'INFO');
  }

  of(module: LoggerName): Logger {
    return new LeveledLogger(this.#others[module] ?? this.#target, () => rank(this.#levelOf(module)));
  }

  /** Whether lines of this level are logged at the moment. */
  shows(module: LoggerName, level: LoggerLevel): boolean {
    return rank(this.#levelOf(module)) <= rank(level);
  }

  has(name: string): boolean {
    return name === ROOT_LOGGER || (MODULES as readonly string[]).includes(name);
  }

  /** The effective level of each logger. */
  levels(): ReadonlyMap<string, LoggerLevel> {
    return new Map([...MODULES, ROOT_LOGGER].map(name => [name, this.#levelOf(name)]));
  }

  /** @param level undefined to use the root's */
  setLevel(name: string, level: LoggerLevel | undefined): void {
    if (level === undefined) this.#levels.delete(name);
    else this.#levels.set(name, level);
  }

  #levelOf(name: string): LoggerLevel {
    return this.#levels.get(name) ?? this.#levels.get(ROOT_LOGGER)!;
  }
}

class LeveledLogger implements Logger {
  readonly #target: Logger;
  /** The index in {@link LOGGER_LEVELS} of the lowest level that is logged. */
  readonly #least: () => number;

  constructor(target: Logger, least: () => number) {
    this.#target = target;
    this.#least = least;
  }

  debug(message: string, fields?: LogFields): void {
    if (this.#least() <= rank('DEBUG')) this.#target.debug(message, fields);
  }

  info(message: string, fields?: LogFields): void {
    if (this.#least() <= rank('INFO')) this.#target.info(message, fields);
  }

  warn(message: string, fields?: LogFields): void {
    if (this.#least() <= rank('WARN')) this.#target.warn(message, fields);
  }

  error(message: string, fields?: LogFields): void {
    if (this.#least() <= rank('ERROR')) this.#target.error(message, fields);
  }

  with(fields: LogFields): Logger {
    return new LeveledLogger(this.#target.with(fields), this.#least);
  }
}
