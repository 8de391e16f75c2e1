import { Misuse } from '../exit_codes.ts';
import type { Action } from '../run_action.ts';

/** The options of a line by their names, each with its values in order. An option without a value has ''. */
export class Given {
  readonly #values = new Map<string, string[]>();

  add(name: string, value: string): void {
    this.#values.set(name, [...this.all(name), value]);
  }

  has(name: string): boolean {
    return this.#values.has(name);
  }

  last(name: string): string | undefined {
    return this.all(name).at(-1);
  }

  all(name: string): readonly string[] {
    return this.#values.get(name) ?? [];
  }

  required(name: string): string | Misuse {
    return this.last(name) ?? new Misuse(`${name} is missing`);
  }

  /** The only one of these options that the line has. */
  choice<Name extends string>(...names: readonly Name[]): Name | Misuse {
    const [name, other] = names.filter(each => this.has(each));
    return name !== undefined && other === undefined
      ? name
      : new Misuse(`Use exactly one of ${names.join(', ')}`);
  }
}

export type ToolAction = Action<[], Given>;
