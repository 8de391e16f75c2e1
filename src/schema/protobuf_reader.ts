/*
 * Converts Protobuf to JSON. The library skips whatever does not fit a field, and shows the field's default instead. So
 * the bytes are checked here too. Undeclared fields beside declared ones are allowed: a newer schema may have added them.
 */

import protobuf from 'protobufjs';
import { shortFloat } from './short_float.ts';

const AS_JSON = { longs: String, enums: String, bytes: String, defaults: true, oneofs: false };
const VARINT = 0;
const SIZED = 2;
const GROUP = 3;
const GROUP_END = 4;
const WIRE_TYPES: Readonly<Record<string, number>> = protobuf.types.basic;
const WIRE_NAMES = [
  'an integer',
  '8 bytes',
  'text, bytes or a message',
  'a group',
  "a group's end",
  '4 bytes',
];

/** A field, or the key or value of a map's entry. */
type Slot = Pick<protobuf.Field, 'fullName' | 'type'> &
  Partial<Pick<protobuf.Field, 'delimited' | 'repeated' | 'resolvedType'>>;

/** @throws {Error} if the bytes are not a message of this type */
export function protobufJson(bytes: Uint8Array, type: protobuf.Type): string {
  // Decoding comes first, because it limits the depth.
  const message = type.toObject(type.decode(bytes), AS_JSON);
  if (checkFields(protobuf.Reader.create(bytes), type.fieldsById) === 0 && bytes.length > 0)
    throw new Error(`${type.name} declares none of the record's fields`);
  return JSON.stringify(withShortFloats(message, type), quoteNotFinite);
}

/** Enums of proto3 are open: they keep numbers that a newer schema has named. */
export function enumAllows(type: protobuf.Enum, number: number): boolean {
  const { _features: features } = type as { readonly _features?: { readonly enum_type?: string } };
  return features?.enum_type === 'OPEN' || type.valuesById[number] !== undefined;
}

/** @returns the number of declared fields that were found */
function checkFields(reader: protobuf.Reader, slots: Readonly<Record<number, Slot>>): number {
  let found = 0;
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    const wireType = tag & 7;
    if (wireType === GROUP_END) break;
    const slot = slots[tag >>> 3];
    if (slot === undefined) {
      reader.skipType(wireType, 0, tag >>> 3);
      continue;
    }
    checkField(reader, slot, wireType);
    found++;
  }
  return found;
}

function checkField(reader: protobuf.Reader, slot: Slot, wireType: number): void {
  const expected = wireTypeOf(slot);
  if (wireType === expected) {
    checkValue(reader, slot, wireType);
  } else if (slot.repeated && wireType === SIZED && expected !== GROUP) {
    const packed = contentOf(reader);
    while (packed.pos < packed.len) checkValue(packed, slot, expected);
  } else {
    const declared = slot instanceof protobuf.MapField ? 'a map' : slot.type;
    throw new Error(
      `${nameOf(slot)} is declared as ${declared}, but the record has ${WIRE_NAMES[wireType]} there`,
    );
  }
}

function checkValue(reader: protobuf.Reader, slot: Slot, wireType: number): void {
  const { resolvedType = null, type } = slot;
  if (slot instanceof protobuf.MapField) {
    checkFields(contentOf(reader), {
      1: { fullName: `a key of ${nameOf(slot)}`, type: slot.keyType },
      2: { fullName: `a value of ${nameOf(slot)}`, type, resolvedType },
    });
  } else if (resolvedType instanceof protobuf.Type) {
    checkFields(wireType === GROUP ? reader : contentOf(reader), resolvedType.fieldsById);
  } else if (resolvedType instanceof protobuf.Enum) {
    const number = reader.int32();
    if (!enumAllows(resolvedType, number))
      throw new Error(`${nameOf(slot)} is ${number}, which ${resolvedType.name} does not declare`);
  } else {
    reader.skipType(wireType);
  }
}

function wireTypeOf(slot: Slot): number {
  if (slot instanceof protobuf.MapField) return SIZED;
  if (slot.resolvedType instanceof protobuf.Type) return slot.delimited ? GROUP : SIZED;
  return slot.resolvedType instanceof protobuf.Enum ? VARINT : WIRE_TYPES[slot.type]!;
}

const contentOf = (reader: protobuf.Reader) => protobuf.Reader.create(reader.bytes());
const nameOf = ({ fullName }: Slot) => fullName.replace(/^\./, '');

type Fields = Record<string, unknown>;

function withShortFloats(message: Fields, { fieldsArray }: protobuf.Type): Fields {
  for (const { map, name, repeated, resolvedType, type } of fieldsArray) {
    const isMessage = resolvedType instanceof protobuf.Type;
    if (!(isMessage || type === 'float') || !Object.hasOwn(message, name) || message[name] === null) continue;
    const shorten = (value: unknown) =>
      isMessage ? withShortFloats(value as Fields, resolvedType) : shortFloat(Number(value));
    const items = message[name] as Fields;
    if (map || repeated) for (const key of Object.keys(items)) items[key] = shorten(items[key]);
    else message[name] = shorten(message[name]);
  }
  return message;
}

/** JSON.stringify would show NaN and the infinities as null. */
function quoteNotFinite(_name: string, value: unknown): unknown {
  return typeof value === 'number' && !Number.isFinite(value) ? String(value) : value;
}
