export interface ServeOptions {
  /** The path of server.properties. */
  readonly config?: string;
  /** Settings as `key=value`. If a key is repeated, its last value counts. */
  readonly override: readonly string[];
  readonly logLevel: string;
  /** Whether to print commands to try next. */
  readonly hints?: boolean;
  /** Whether to shut down when standard input ends. */
  readonly untilStdinEnds?: boolean;
  /** Keeps the compiled code for later starts. Undefined if it is kept already. */
  readonly keepCode?: (() => void) | undefined;
  /** Whether this process is one of the brokers of num.brokers: it names itself in each line of the common log. */
  readonly oneOfSeveral?: boolean;
}
