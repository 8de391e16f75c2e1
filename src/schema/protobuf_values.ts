/*
 * Checks JSON against a Protobuf message, and converts it to the values that the library writes. The library's own
 * conversion coerces whatever it gets: "12x" to 0, "false" to true.
 */

import protobuf from 'protobufjs';
import { fromBase64 } from './base64.ts';
import type { JsonInput } from './json_input.ts';
import { enumAllows } from './protobuf_reader.ts';

/** @throws {Error} that names the field which does not fit */
export function protobufMessage(input: JsonInput, type: protobuf.Type, given = input.fields()): object {
  if (type.fullName === '.google.protobuf.Any' && given.has('@type')) return packed(input, type);
  const message = new Map<string, unknown>();
  for (const [name, value] of given) {
    const field = Object.hasOwn(type.fields, name) ? type.fields[name] : undefined;
    if (field === undefined)
      throw input.unknownField(name, { name: type.name, fields: Object.keys(type.fields) });
    if (value.isNull) continue;
    const other = field.partOf?.oneof.find(each => message.has(each));
    if (other !== undefined)
      throw new Error(
        `${input.pathOf(other)} and ${input.pathOf(name)} belong to the oneof ${field.partOf?.name}: set only one`,
      );
    message.set(name, fieldOf(value, field));
  }
  const missing = type.fieldsArray.find(({ name, required }) => required && !message.has(name));
  if (missing !== undefined) throw new Error(`${input.pathOf(missing.name)} is required, but missing`);
  // Fields may be named like the members of Object.prototype.
  return Object.assign(Object.create(null) as object, Object.fromEntries(message));
}

/** An `Any` that has the fields of its message beside "@type". */
function packed(input: JsonInput, any: protobuf.Type): object {
  const fields = new Map(input.fields());
  const url = fields.get('@type')!;
  fields.delete('@type');
  const type = any.lookup(url.string().split('/').at(-1) || '?', [protobuf.Type]);
  if (!(type instanceof protobuf.Type)) throw url.mustBe('the name of a message in the schema');
  return { ...protobufMessage(input, type, fields), '@type': url.string() };
}

function fieldOf(input: JsonInput, field: protobuf.FieldBase): unknown {
  if (field.repeated) return input.items().map(item => singleOf(item, field));
  if (!(field instanceof protobuf.MapField)) return singleOf(input, field);
  const entries = new Map<string, unknown>();
  for (const [name, value] of input.fields()) {
    const isBoolean = field.keyType === 'bool' && (name === 'true' || name === 'false');
    const key = isBoolean ? name : String(scalarOf(input.key(name), field.keyType));
    if (entries.has(key)) throw new Error(`${input.pathOf(key)} is given twice`);
    entries.set(key, singleOf(value, field));
  }
  return Object.fromEntries(entries);
}

function singleOf(input: JsonInput, { resolvedType, type }: protobuf.FieldBase): unknown {
  if (resolvedType instanceof protobuf.Type) return protobufMessage(input, resolvedType);
  return resolvedType instanceof protobuf.Enum ? enumOf(input, resolvedType) : scalarOf(input, type);
}

function enumOf(input: JsonInput, type: protobuf.Enum): number {
  const { values } = type;
  if (input.isString && Object.hasOwn(values, input.string())) return values[input.string()]!;
  if (!input.isString && input.scaled(0) !== undefined) {
    const number = Number(input.integer(32, 'signed'));
    if (enumAllows(type, number)) return number;
  }
  throw input.mustBe(`one of ${Object.keys(values).join(', ')}`);
}

function scalarOf(input: JsonInput, type: string): unknown {
  switch (type) {
    case 'bool':
      return input.boolean();
    case 'string':
      return input.string();
    case 'float':
    case 'double':
      return input.float(type);
    case 'bytes':
      return bytesOf(input);
    default: {
      const sign = /^(uint|fixed)/.test(type) ? 'unsigned' : 'signed';
      return type.endsWith('64') ? String(input.integer(64, sign)) : Number(input.integer(32, sign));
    }
  }
}

function bytesOf(input: JsonInput): Buffer {
  if (input.isList) return Buffer.from(input.items().map(item => Number(item.integer(8, 'unsigned'))));
  const bytes = input.isString ? fromBase64(input.string()) : undefined;
  if (bytes === undefined) throw input.mustBe('bytes in base64');
  return bytes;
}
