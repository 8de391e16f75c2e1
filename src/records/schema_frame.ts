import { writeVarint } from './varint.ts';

/** A key or value, with the headers of its record. */
interface EncodedPart {
  readonly part: 'key' | 'value';
  readonly bytes: Uint8Array;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
}

/** A payload with the schema that the serializers of a Schema Registry name beside it. */
export interface SchemaFrame {
  /** The schema's path in the API of the registry: `ids/7`, or `guids/…` for a schema that a header names. */
  readonly schema: string;
  /** The payload. In front of it, Protobuf's have {@link indexes}, unless these are in the header. */
  readonly bytes: Uint8Array;
  /** The indexes of the Protobuf message in the header; undefined if the schema's id is not in a header. */
  readonly indexes: Uint8Array | undefined;
}

const ID_BYTES = 5;
const GUID_BYTES = 17;
const MAX_INDEXES = 100;

/**
 * Finds the schema of a key or value. A header `__value_schema_id` or `__key_schema_id` comes first, as in Confluent's
 * deserializers; otherwise the bytes start with 0 and an id.
 * @returns undefined if the bytes were written without a registry
 */
export function schemaFrame({ bytes, headers, part }: EncodedPart): SchemaFrame | undefined {
  const header = headers.findLast(({ key }) => key === `__${part}_schema_id`)?.value;
  const named = header == null ? undefined : idIn(header);
  if (named !== undefined) return { schema: named.schema, bytes, indexes: named.rest };
  const found = bytes[0] === 0 ? idIn(bytes) : undefined;
  return found && { schema: found.schema, bytes: found.rest, indexes: undefined };
}

/** The id or GUID in {@link SchemaFrame.schema}. */
export function schemaIdOf(schema: string): string {
  return schema.slice(schema.indexOf('/') + 1);
}

/** Removes the magic byte and the schema id. @throws {Error} if there are none */
export function withoutSchemaId(bytes: Uint8Array): Uint8Array {
  if (bytes.length >= ID_BYTES && bytes[0] === 0) return bytes.subarray(ID_BYTES);
  throw new Error('the bytes do not start with 0 and a schema id, as those of a schema registry do');
}

/** Reads the version 0 with an id of four bytes, or 1 with a GUID. */
function idIn(bytes: Uint8Array): { readonly schema: string; readonly rest: Uint8Array } | undefined {
  if (bytes[0] === 0 && bytes.length >= ID_BYTES) {
    const id = Buffer.from(bytes.buffer, bytes.byteOffset, ID_BYTES).readInt32BE(1);
    // Registries count from 1. Other numbers are binary data without a schema.
    return id > 0 ? { schema: `ids/${id}`, rest: bytes.subarray(ID_BYTES) } : undefined;
  }
  if (bytes[0] !== 1 || bytes.length < GUID_BYTES) return undefined;
  const hex = Buffer.from(bytes.subarray(1, GUID_BYTES)).toString('hex');
  const guid = hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  return { schema: `guids/${guid}`, rest: bytes.subarray(GUID_BYTES) };
}

/**
 * Reads the indexes that tell which message of a .proto file the payload is, from the outermost to the innermost.
 * @throws {Error} if they are invalid
 */
export function messageIndexes(bytes: Uint8Array): {
  readonly indexes: readonly number[];
  readonly rest: Uint8Array;
} {
  // A header leaves out the indexes of the first message.
  if (bytes.length === 0) return { indexes: [0], rest: bytes };
  let at = 0;
  const varint = (): number => {
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = bytes[at++];
      if (byte === undefined) throw new Error('the bytes end within the message indexes');
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return (value >>> 1) ^ -(value & 1);
    }
    throw new Error('the message indexes are invalid');
  };
  const count = varint();
  if (count < 0 || count > MAX_INDEXES) throw new Error('the message indexes are invalid');
  const indexes = Array.from({ length: count }, varint);
  // The first message is so common that it has a short form.
  return { indexes: count === 0 ? [0] : indexes, rest: bytes.subarray(at) };
}

/** The reverse of {@link messageIndexes}. */
export function indexBytes(indexes: readonly number[]): Buffer {
  const numbers = indexes.length === 1 && indexes[0] === 0 ? [0] : [indexes.length, ...indexes];
  const bytes = Buffer.alloc(5 * numbers.length);
  return bytes.subarray(
    0,
    numbers.reduce((at, number) => writeVarint(bytes, at, number), 0),
  );
}
