import { type Failure, failed } from '../../model/failure.ts';
import { splitList } from '../setting.ts';
import type { Properties } from '../values.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** The file system of a container. */
export interface ImageFiles {
  readonly mountPoints: ReadonlySet<string>;
  exists(path: string): boolean;
  read(path: string): string | Failure;
}

/** Collects the settings that follow from a container's variables and files. Explicit settings take precedence. */
export class ImageContext {
  readonly files: ImageFiles;
  readonly added = new Map<string, { readonly value: string; readonly origin: string }>();
  /** Variables that were read. The log names the others. */
  readonly used = new Set<string>();
  readonly problems: string[] = [];
  readonly warnings: string[] = [];
  readonly #environment: Environment;
  readonly #explicit: Properties;

  constructor(environment: Environment, explicit: Properties, files: ImageFiles) {
    this.#environment = environment;
    this.#explicit = explicit;
    this.files = files;
  }

  setting(key: string): string | undefined {
    return this.#explicit.get(key) ?? this.added.get(key)?.value;
  }

  list(key: string, fallback = ''): readonly string[] {
    return splitList(this.setting(key) ?? fallback);
  }

  /** Sets a key unless it has a value. @param origin the variable to name in errors */
  setDefault(key: string, value: string | undefined, origin = 'default of the image'): void {
    if (value !== undefined && this.setting(key) === undefined) this.added.set(key, { value, origin });
  }

  has(variable: string): boolean {
    return Boolean(this.#environment[variable] || this.#environment[`${variable}_FILE`]);
  }

  /** Reads a variable, or the file that NAME_FILE names. An empty value counts as none. */
  variable(name: string): string | undefined {
    const file = this.#environment[`${name}_FILE`];
    this.used.add(file ? `${name}_FILE` : name);
    return (file ? this.fileText(file, `${name}_FILE`) : this.#environment[name]) || undefined;
  }

  /** Reads a file without its last line ends. A missing file is a problem. */
  fileText(path: string, origin: string): string | undefined {
    const text = this.files.read(path);
    if (!failed(text)) return text.replace(/[\r\n]+$/, '');
    this.problems.push(`${origin}: cannot read ${path}: ${text.message}`);
    return undefined;
  }

  /** Listener names in upper case. */
  get controllerListeners(): readonly string[] {
    return this.list('controller.listener.names', 'CONTROLLER').map(name => name.toUpperCase());
  }

  get interBrokerListener(): string {
    const name = this.setting('inter.broker.listener.name') ?? this.setting('security.inter.broker.protocol');
    return (name ?? 'PLAINTEXT').trim().toUpperCase();
  }

  /** The listeners that this node has or connects to, and whose security protocol includes this layer. */
  listenersWith(layer: 'SASL' | 'SSL'): readonly string[] {
    const pairs = this.list('listener.security.protocol.map').map(pair => pair.toUpperCase().split(':'));
    const protocols = new Map(pairs.map(([name, protocol]) => [name!.trim(), protocol]));
    const own = this.list('listeners').map(listener => listener.split('://')[0]!.toUpperCase());
    const names = new Set([...own, this.interBrokerListener, ...this.controllerListeners]);
    return [...names].filter(name => (protocols.get(name) ?? name).includes(layer));
  }
}
