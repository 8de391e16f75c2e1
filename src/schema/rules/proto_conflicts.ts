/* Compares .proto files by the numbers of their fields. */

import protobuf from 'protobufjs';
import type { Comparison } from '../../registry/schema_judge.ts';
import { conflict, type Sides } from './conflict.ts';
import { messagesOf, protoFile } from './proto_form.ts';
import { Verdicts } from './verdicts.ts';

/** Types with the same encoding. */
const GROUPS = [
  ['int32', 'int64', 'uint32', 'uint64', 'bool', 'enum'],
  ['sint32', 'sint64'],
  ['string', 'bytes'],
  ['fixed32', 'sfixed32'],
  ['fixed64', 'sfixed64'],
];

export function protoConflicts({ reader, writer, ...sides }: Comparison): readonly string[] {
  const [reading, writing] = [protoFile(reader), protoFile(writer)];
  const { readerName, writerName } = sides;
  const [read, written] = [reading, writing].map(({ scope }) => scope.fullName.slice(1));
  if (read !== written)
    return [
      conflict(
        `the package is "${written}" in ${writerName}, and "${read}" in ${readerName}`,
        'PACKAGE_CHANGED',
      ),
    ];
  const known = new Map(messagesOf(reading.statements, reading.scope).map(type => [type.fullName, type]));
  const messages = new MessageComparison(sides);
  return messagesOf(writing.statements, writing.scope).flatMap(type => {
    const match = known.get(type.fullName);
    if (match !== undefined) return messages.conflicts(match, type);
    return conflict(
      `the message ${nameOf(type)} of ${writerName} is missing in ${readerName}`,
      'MESSAGE_REMOVED',
    );
  });
}

const nameOf = ({ fullName }: protobuf.ReflectionObject) => fullName.slice(1);
const titleOf = (field: protobuf.Field) => `the field ${nameOf(field)} (number ${field.id})`;
const messageOf = ({ resolvedType }: protobuf.Field) =>
  resolvedType instanceof protobuf.Type ? resolvedType : undefined;
const keyOf = (field: protobuf.Field) => (field as { readonly keyType?: string }).keyType;
const groupOf = (type = '') => GROUPS.find(group => group.includes(type))?.[0] ?? type;
const oneofOf = ({ options, partOf }: protobuf.Field) =>
  options?.['proto3_optional'] === true ? undefined : partOf?.name;

function typeOf(field: protobuf.Field): string {
  const type = field.resolvedType === null ? field.type : nameOf(field.resolvedType);
  return field.map ? `map<${keyOf(field)}, ${type}>` : type;
}

function encodingOf(field: protobuf.Field): string {
  const type = messageOf(field)?.fullName ?? groupOf(field.resolvedType === null ? field.type : 'enum');
  return `${groupOf(keyOf(field))} ${type} ${field.delimited}`;
}

class MessageComparison {
  readonly #sides: Sides;
  readonly #verdicts = new Verdicts();

  constructor(sides: Sides) {
    this.#sides = sides;
  }

  conflicts(reader: protobuf.Type, writer: protobuf.Type): readonly string[] {
    const { readerName, writerName } = this.#sides;
    const onlyRequired = (type: protobuf.Type, other: protobuf.Type) =>
      type.fieldsArray.filter(field => field.required && other.fieldsById[field.id]?.required !== true);
    return this.#verdicts.of([reader], [writer], () => [
      ...onlyRequired(reader, writer).map(field =>
        conflict(
          `${titleOf(field)} is required in ${readerName}, but not in ${writerName}`,
          'REQUIRED_FIELD_ADDED',
        ),
      ),
      ...onlyRequired(writer, reader)
        .filter(({ id }) => reader.fieldsById[id] === undefined)
        .map(field =>
          conflict(
            `${titleOf(field)} is required in ${writerName}, and ${readerName} lacks it`,
            'REQUIRED_FIELD_REMOVED',
          ),
        ),
      ...writer.fieldsArray.flatMap(field => {
        const match = reader.fieldsById[field.id];
        return match === undefined ? [] : this.#ofField(match, field);
      }),
      ...reader.oneofsArray.flatMap(oneof => this.#ofOneof(oneof, writer)),
    ]);
  }

  #ofField(reader: protobuf.Field, writer: protobuf.Field): readonly string[] {
    const { readerName, writerName } = this.#sides;
    const [read, written] = [messageOf(reader), messageOf(writer)];
    if (encodingOf(reader) !== encodingOf(writer)) {
      const kind =
        (read === undefined) !== (written === undefined) ? 'KIND' : read ? 'NAMED_TYPE' : 'SCALAR_KIND';
      const text = `${titleOf(reader)} is ${typeOf(writer)} in ${writerName}, which ${readerName} can't read as ${typeOf(reader)}`;
      return [conflict(text, `FIELD_${kind}_CHANGED`)];
    }
    if (read !== undefined) return this.conflicts(read, written!);
    if (reader.repeated === writer.repeated || groupOf(reader.type) === 'string') return [];
    const text = `${titleOf(reader)} is repeated only in ${reader.repeated ? readerName : writerName}, and lists of numbers have another encoding`;
    return [conflict(text, 'FIELD_NUMERIC_LABEL_CHANGED')];
  }

  #ofOneof({ fieldsArray, name }: protobuf.OneOf, writer: protobuf.Type): string[] {
    const { readerName, writerName } = this.#sides;
    const numbers = new Set(fieldsArray.filter(field => oneofOf(field) === name).map(({ id }) => id));
    const before = writer.fieldsArray.filter(field => oneofOf(field) === name);
    const found = before
      .filter(({ id }) => !numbers.has(id))
      .map(field =>
        conflict(
          `${titleOf(field)} is in the oneof ${name} in ${writerName}, but not in ${readerName}`,
          'ONEOF_FIELD_REMOVED',
        ),
      );
    // Fields that a writer can set together must not exclude each other.
    const members = writer.fieldsArray.filter(({ id }) => numbers.has(id));
    const isSafe = new Set(members.map(field => oneofOf(field) ?? field.id)).size <= 1;
    const moved = members.filter(field => oneofOf(field) !== name);
    if (moved.length === 0 || (isSafe && before.length === 0)) return found;
    const text = `the oneof ${name} of ${readerName} keeps only one of its fields, but ${writerName} has ${moved.map(nameOf).join(' and ')} outside of it`;
    return [
      ...found,
      conflict(text, before.length > 0 ? 'FIELD_MOVED_TO_EXISTING_ONEOF' : 'MULTIPLE_FIELDS_MOVED_TO_ONEOF'),
    ];
  }
}
