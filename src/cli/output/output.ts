import type { Block } from './blocks.ts';
import { toJson } from './json.ts';
import type { Painter } from './painter.ts';

export const OUTPUT_FORMATS = ['table', 'wide', 'json', 'yaml'] as const;
export type OutputFormat = (typeof OUTPUT_FORMATS)[number];

interface OutputOptions {
  readonly format: OutputFormat;
  readonly paint: Painter;
  /** The word with which the user calls the program. */
  readonly program: string;
  /** The width of the terminal; undefined if the output goes elsewhere. */
  readonly columns?: number | undefined;
  readonly write: (text: string | Uint8Array) => Promise<void>;
}

/** Prints the result of a command: blocks of text for people, or data for programs. */
export class Output {
  readonly format: OutputFormat;
  readonly paint: Painter;
  readonly #program: string;
  readonly #columns: number | undefined;
  readonly #write: (text: string | Uint8Array) => Promise<void>;

  constructor({ columns, format, paint, program, write }: OutputOptions) {
    this.#program = program;
    this.#columns = columns;
    this.format = format;
    this.paint = paint;
    this.#write = write;
  }

  get isForPrograms(): boolean {
    return this.format === 'json' || this.format === 'yaml';
  }

  /**
   * Prints one result.
   * @param data the complete result for programs
   * @param blocks the result for people
   */
  async show(data: unknown, ...blocks: readonly Block[]): Promise<void> {
    await this.#write(`${await this.#render(data, blocks)}\n`);
  }

  async #render(data: unknown, blocks: readonly Block[]): Promise<string> {
    switch (this.format) {
      case 'json':
        return toJson(data, { isIndented: true });
      case 'yaml': {
        const { toYaml } = await import('./yaml.ts');
        return toYaml(data).trimEnd();
      }
      default: {
        const isWide = this.format === 'wide';
        const columns = isWide ? undefined : this.#columns;
        const style = { isWide, columns, paint: this.paint, program: this.#program };
        return blocks.map(block => block.render(style)).join('\n\n');
      }
    }
  }

  /** Prints a stream of results for programs, each as a line of JSON or a YAML document. */
  async items<Item>(
    items: readonly Item[],
    { data }: { readonly data: (item: Item) => unknown },
  ): Promise<void> {
    if (items.length === 0) return;
    if (this.format === 'yaml') {
      const { toYaml } = await import('./yaml.ts');
      await this.#write(items.map(item => `---\n${toYaml(data(item))}`).join(''));
    } else {
      await this.#write(items.map(item => `${toJson(data(item))}\n`).join(''));
    }
  }

  /** Prints text without a layout, or bytes. Only bytes keep their control characters. */
  async raw(content: string | Uint8Array): Promise<void> {
    await this.#write(content);
  }
}
