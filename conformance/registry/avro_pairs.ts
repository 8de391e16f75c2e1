/* Random Avro schemas, each with a changed copy. Some are invalid. */
import type { SeededRandom } from '../../src/simulation/seeded_random.ts';

const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'];

type Declared = Record<string, unknown>;

class Generator {
  readonly #random: SeededRandom;
  readonly #names: string[] = [];

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  #some<Item>(items: readonly Item[]): Item[] {
    return items.filter(() => this.#random.chance(0.6));
  }

  #named(type: string): Declared {
    const random = this.#random;
    const [name, namespace] = [`T${this.#names.length}`, random.pick(['a', 'a.b'])];
    this.#names.push(`${namespace}.${name}`);
    return { name, type, namespace, ...(random.chance(0.2) && { doc: 'text', extra: [1] }) };
  }

  field(name: string, depth: number): Declared {
    return { type: this.type(depth), name, ...(this.#random.chance(0.4) && { default: null }) };
  }

  type(depth: number): unknown {
    const random = this.#random;
    const simple = [
      () => random.pick(PRIMITIVES),
      () => random.pick([...PRIMITIVES, ...this.#names]),
      () => ({ type: random.pick(PRIMITIVES), ...(random.chance(0.5) && { note: 'x' }) }),
      () => ({ ...this.#named('enum'), symbols: ['A', ...this.#some(['B', 'C'])] }),
      () => ({ ...this.#named('fixed'), size: 4 }),
    ];
    const record = () => ({
      ...this.#named('record'),
      fields: this.#some(['a', 'b', 'c']).map(name => this.field(name, depth - 1)),
    });
    const nested = [
      record,
      record,
      () => ({ items: this.type(depth - 1), type: 'array' }),
      () => ({ type: 'map', values: this.type(depth - 1) }),
      () => [random.pick(PRIMITIVES), this.type(depth - 1)],
    ];
    return random.pick<() => unknown>(depth > 0 && random.chance(0.8) ? nested : simple)();
  }

  changed(schema: unknown): unknown {
    const random = this.#random;
    if (Array.isArray(schema)) {
      const branches = schema.map(each => this.changed(each));
      return random.chance(0.15) ? branches.slice(1) : branches;
    }
    if (typeof schema === 'string') {
      if (!random.chance(0.2)) return schema;
      return random.pick([random.pick(PRIMITIVES), ['null', schema]]);
    }
    const copy = { ...(schema as Declared) };
    for (const key of ['items', 'values']) if (key in copy) copy[key] = this.changed(copy[key]);
    if ('name' in copy && random.chance(0.1)) {
      const aliases = random.chance(0.6) ? { aliases: [copy['name']] } : {};
      Object.assign(copy, aliases, random.pick([{ name: `${copy['name']}x` }, { namespace: 'other' }]));
    }
    if ('size' in copy && random.chance(0.2)) copy['size'] = 5;
    if ('symbols' in copy)
      Object.assign(
        copy,
        { symbols: ['A', ...this.#some(['B', 'C'])] },
        random.chance(0.3) && { default: 'A' },
      );
    if (!('fields' in copy)) return copy;
    const kept = (copy['fields'] as Declared[]).filter(() => random.chance(0.9));
    const fields = kept.map(({ name, type, ...rest }) => ({
      ...rest,
      type: this.changed(type),
      ...(random.chance(0.1) ? { name: `${name}2`, aliases: random.pick([[name], ['z']]) } : { name }),
    }));
    return { ...copy, fields: [...fields, ...(random.chance(0.3) ? [this.field('d', 0)] : [])] };
  }
}

/** @returns the reader's schema and the writer's */
export function avroPair(random: SeededRandom): [string, string] {
  const generator = new Generator(random);
  const schema = generator.type(3);
  const [one, other] = [JSON.stringify(schema), JSON.stringify(generator.changed(schema))];
  return random.chance(0.5) ? [one, other] : [other, one];
}
