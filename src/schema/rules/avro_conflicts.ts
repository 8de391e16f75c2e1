/* The schema resolution of Avro's specification. */

import type { Comparison } from '../../registry/schema_judge.ts';
import { type AvroType, avroModel, isNamed, type NamedType, titleOf } from './avro_model.ts';
import { conflict, type Sides } from './conflict.ts';
import { Verdicts } from './verdicts.ts';

/** The other types that each can read. */
const PROMOTIONS: Partial<Record<AvroType['kind'], readonly AvroType['kind'][]>> = {
  long: ['int'],
  float: ['int', 'long'],
  double: ['int', 'long', 'float'],
  string: ['bytes'],
  bytes: ['string'],
};

export function avroConflicts({ reader, writer, ...sides }: Comparison): readonly string[] {
  return new Resolution(sides).conflicts(avroModel(reader).type, avroModel(writer).type, '');
}

const placeOf = (path: string) => (path === '' ? 'the value' : `the field ${path}`);

class Resolution {
  readonly #sides: Sides;
  readonly #verdicts = new Verdicts();

  constructor(sides: Sides) {
    this.#sides = sides;
  }

  conflicts(reader: AvroType, writer: AvroType, path: string): readonly string[] {
    if (writer.kind === 'union') return writer.branches.flatMap(each => this.conflicts(reader, each, path));
    if (reader.kind === 'union') return this.#ofUnion(reader.branches, writer, path);
    if (PROMOTIONS[reader.kind]?.includes(writer.kind) === true) return [];
    const { readerName, writerName } = this.#sides;
    if (reader.kind !== writer.kind) {
      const text = `${placeOf(path)} can be ${titleOf(writer)} in ${writerName}, which ${readerName} can't read as ${titleOf(reader)}`;
      return [conflict(text, 'TYPE_MISMATCH')];
    }
    if ('element' in reader && 'element' in writer)
      return this.conflicts(reader.element, writer.element, `${path}[]`);
    if (!isNamed(reader) || !isNamed(writer)) return [];
    return this.#verdicts.of([reader], [writer], () => this.#ofNamed(reader, writer, path));
  }

  #ofUnion(branches: readonly AvroType[], writer: AvroType, path: string): readonly string[] {
    let ofNamesake: readonly string[] | undefined;
    for (const branch of branches) {
      const found = this.conflicts(branch, writer, path);
      if (found.length === 0) return [];
      if (titleOf(branch) === titleOf(writer)) ofNamesake = found;
    }
    const { readerName, writerName } = this.#sides;
    const text = `${placeOf(path)} can be ${titleOf(writer)} in ${writerName}, which the union in ${readerName} lacks`;
    return ofNamesake ?? [conflict(text, 'MISSING_UNION_BRANCH')];
  }

  #ofNamed(reader: NamedType, writer: NamedType, path: string): readonly string[] {
    const { readerName, writerName } = this.#sides;
    const found: string[] = [];
    if (reader.name !== writer.name && !reader.aliases.includes(writer.fullName)) {
      const text = `the type ${writer.fullName} of ${writerName} is named ${reader.fullName} in ${readerName}, without an alias`;
      found.push(conflict(text, 'NAME_MISMATCH'));
    }
    if (reader.kind === 'fixed' && writer.kind === 'fixed' && reader.size !== writer.size) {
      const text = `${placeOf(path)} has ${writer.size} bytes in ${writerName}, and ${reader.size} in ${readerName}`;
      found.push(conflict(text, 'FIXED_SIZE_MISMATCH'));
    }
    if (
      reader.kind === 'enum' &&
      writer.kind === 'enum' &&
      typeof reader.source.get('default') !== 'string'
    ) {
      const known = new Set(reader.symbols);
      const missing = writer.symbols.filter(symbol => !known.has(symbol));
      const text = `the enum ${reader.fullName} has no default in ${readerName}, and lacks ${missing.join(', ')} of ${writerName}`;
      if (missing.length > 0) found.push(conflict(text, 'MISSING_ENUM_SYMBOLS'));
    }
    if (reader.kind !== 'record' || writer.kind !== 'record') return found;
    const written = new Map(writer.fields.map(field => [field.name, field]));
    return found.concat(
      reader.fields.flatMap(({ aliases, name, source, type }) => {
        const inner = path === '' ? name : `${path}.${name}`;
        const matches = [name, ...aliases].flatMap(each => written.get(each) ?? []);
        if (matches.length > 0) return matches.flatMap(match => this.conflicts(type, match.type, inner));
        const text = `the field ${inner} has no default in ${readerName}, and ${writerName} lacks it`;
        return source.has('default') ? [] : [conflict(text, 'READER_FIELD_MISSING_DEFAULT_VALUE')];
      }),
    );
  }
}
