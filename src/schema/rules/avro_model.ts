/* An Avro schema with all that is written in it. The library of the codec drops attributes and aliases. */

import type { WholeSchema } from '../../registry/schema_judge.ts';
import {
  Digits,
  type ExactJson,
  type ExactObject,
  isList,
  isObject,
  parseExact,
  printExact,
} from './exact_json.ts';

const PRIMITIVES = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const;
type Primitive = (typeof PRIMITIVES)[number];

interface Declared {
  readonly source: ExactObject;
}

interface Named extends Declared {
  readonly name: string;
  readonly namespace: string;
  readonly fullName: string;
  /** Full names. */
  readonly aliases: readonly string[];
}

export interface AvroField extends Declared {
  readonly name: string;
  readonly aliases: readonly string[];
  readonly type: AvroType;
}

export type NamedType =
  | (Named & { readonly kind: 'record'; readonly fields: AvroField[] })
  | (Named & { readonly kind: 'enum'; readonly symbols: readonly string[] })
  | (Named & { readonly kind: 'fixed'; readonly size: number });

export type AvroType =
  | NamedType
  | (Declared & { readonly kind: Primitive })
  | (Declared & { readonly kind: 'array' | 'map'; readonly element: AvroType })
  | { readonly kind: 'union'; readonly branches: readonly AvroType[] };

export interface AvroModel {
  readonly type: AvroType;
  /** The types that other schemas declare. */
  readonly imported: ReadonlySet<NamedType>;
}

const NAMED = ['record', 'error', 'enum', 'fixed'];
const NAME = /^[\p{L}_][\p{L}\p{N}_]*$/u;
const ORDER = /^(ascending|descending|ignore)$/i;

export const isNamed = (type: AvroType): type is NamedType => 'fullName' in type;
export const titleOf = (type: AvroType): string => (isNamed(type) ? type.fullName : type.kind);
const shown = (json: ExactJson | undefined) =>
  json === undefined ? 'nothing' : printExact(json).slice(0, 80);

/** @throws {Error} if a schema is invalid */
export function avroModel({ imports, text }: WholeSchema): AvroModel {
  const parser = new AvroParser();
  for (const other of new Set(imports.map(each => each.text))) parser.readAll(parseExact(other));
  const imported = new Set(parser.names.values());
  return { type: parser.readAll(parseExact(text)), imported };
}

class AvroParser {
  readonly names = new Map<string, NamedType>();
  /** The definitions of the current text, with their enclosing namespaces. A name may be used before its definition. */
  readonly #definitions = new Map<string, readonly [ExactObject, string]>();

  readAll(json: ExactJson): AvroType {
    this.#findDefinitions(json, '');
    return this.read(json, '');
  }

  #findDefinitions(json: ExactJson | undefined, enclosing: string): void {
    if (isList(json)) for (const each of json) this.#findDefinitions(each, enclosing);
    if (!isObject(json)) return;
    const named = NAMED.includes(json.get('type') as string) ? nameOf(json, enclosing) : undefined;
    if (named !== undefined) this.#definitions.set(named.fullName, [json, enclosing]);
    const fields = json.get('fields');
    const inner = isList(fields)
      ? fields.filter(isObject).map(field => field.get('type'))
      : [json.get('items'), json.get('values')];
    for (const each of inner) this.#findDefinitions(each, named?.namespace ?? enclosing);
  }

  read(json: ExactJson | undefined, namespace: string): AvroType {
    if (isList(json)) return this.#union(json, namespace);
    const source = typeof json === 'string' ? new Map([['type', json]]) : json;
    const kind = isObject(source) ? source.get('type') : undefined;
    if (!isObject(source) || typeof kind !== 'string')
      throw new Error(`${shown(json)} is no type: write a name, a list of types, or an object with a "type"`);
    if (PRIMITIVES.includes(kind as Primitive)) return { kind: kind as Primitive, source };
    if (typeof json !== 'string') {
      if (kind === 'array' || kind === 'map') {
        const key = kind === 'array' ? 'items' : 'values';
        if (!source.has(key)) throw new Error(`the ${kind} ${shown(source)} has no "${key}"`);
        return { kind, source, element: this.read(source.get(key), namespace) };
      }
      if (NAMED.includes(kind)) return this.#named(kind, source, namespace);
    }
    for (const name of [qualified(kind, namespace), kind.replace(/^\./, '')]) {
      const later = this.#definitions.get(name);
      const known = this.names.get(name) ?? (later && this.read(...later));
      if (known !== undefined) return known;
    }
    throw new Error(`the type "${kind}" is not defined, nor in a reference`);
  }

  #union(list: readonly ExactJson[], namespace: string): AvroType {
    const branches = list.map(each => this.read(each, namespace));
    if (branches.some(({ kind }) => kind === 'union')) throw new Error('a union has another union in it');
    refuseTwice(branches.map(titleOf), 'a union has the type');
    return { kind: 'union', branches };
  }

  #named(kind: string, source: ExactObject, enclosing: string): NamedType {
    const named = nameOf(source, enclosing);
    const { fullName, namespace } = named;
    const known = this.names.get(fullName);
    if (known?.source === source) return known;
    if (known !== undefined || PRIMITIVES.includes(fullName as Primitive))
      throw new Error(`the type ${fullName} is defined twice`);
    const type = kind === 'enum' ? enumOf(named) : kind === 'fixed' ? fixedOf(named) : recordOf(named);
    this.names.set(fullName, type);
    if (type.kind !== 'record') return type;
    const fields = source.get('fields');
    if (!isList(fields)) throw new Error(`the record ${fullName} has no list of "fields"`);
    for (const field of fields) type.fields.push(this.#field(field, namespace));
    refuseTwice(
      type.fields.map(({ name }) => name),
      `the record ${fullName} has the field`,
    );
    return type;
  }

  #field(source: ExactJson, namespace: string): AvroField {
    if (!isObject(source)) throw new Error(`the field ${shown(source)} is not an object`);
    const name = checkedName(source.get('name'));
    if (!source.has('type')) throw new Error(`the field ${name} has no "type"`);
    const order = source.get('order') ?? 'ascending';
    if (typeof order !== 'string' || !ORDER.test(order))
      throw new Error(`the "order" of the field ${name} is not ascending, descending or ignore`);
    return {
      source,
      name,
      aliases: textsIn(source, 'aliases'),
      type: this.read(source.get('type'), namespace),
    };
  }
}

function qualified(name: string, namespace: string): string {
  return name.includes('.') || namespace === '' ? name.replace(/^\./, '') : `${namespace}.${name}`;
}

function nameOf(source: ExactObject, enclosing: string): Named {
  const [given, space] = [source.get('name'), source.get('namespace')];
  if (typeof given !== 'string') throw new Error(`${shown(source)} has no "name"`);
  const fullName = qualified(given, typeof space === 'string' ? space : enclosing);
  const dot = fullName.lastIndexOf('.');
  const namespace = fullName.slice(0, Math.max(0, dot));
  const aliases = textsIn(source, 'aliases').map(alias => qualified(alias, namespace));
  return { source, name: checkedName(fullName.slice(dot + 1)), namespace, fullName, aliases };
}

const recordOf = (named: Named): NamedType => ({ ...named, kind: 'record', fields: [] });

function enumOf(named: Named): NamedType {
  const { fullName, source } = named;
  if (!source.has('symbols')) throw new Error(`the enum ${fullName} has no "symbols"`);
  const symbols = textsIn(source, 'symbols').map(checkedName);
  refuseTwice(symbols, `the enum ${fullName} has the symbol`);
  const fallback = source.get('default');
  if (typeof fallback === 'string' && !symbols.includes(fallback))
    throw new Error(`the default ${fallback} of the enum ${fullName} is none of its symbols`);
  return { ...named, kind: 'enum', symbols };
}

function fixedOf(named: Named): NamedType {
  const size = named.source.get('size');
  if (size instanceof Digits && /^\d{1,10}$/.test(size.text))
    return { ...named, kind: 'fixed', size: Number(size.text) };
  throw new Error(`the fixed ${named.fullName} has no "size" that is a whole number`);
}

function textsIn(source: ExactObject, key: string): readonly string[] {
  const list = source.get(key) ?? [];
  if (isList(list) && list.every(each => typeof each === 'string')) return list;
  throw new Error(`"${key}" is ${shown(list)}, but must be a list of names`);
}

function checkedName(name: ExactJson | undefined): string {
  if (typeof name === 'string' && NAME.test(name)) return name;
  throw new Error(`${shown(name)} is no name: use letters, digits and "_", and begin with no digit`);
}

function refuseTwice(names: readonly string[], what: string): void {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name)) throw new Error(`${what} ${name} twice`);
    seen.add(name);
  }
}
