import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import {
  decode,
  encodePartsToBuffer,
  int16Part,
  malformedFailure,
  part,
  read,
  unsignedVarintPart,
} from './codec.ts';
import { Malformed } from './malformed.ts';
import { Reader } from './reader.ts';
import type { Message, MessageInput, MessageOf } from './schema.ts';
import { includesVersion } from './versions.ts';

/*
 * Stored messages have a prefix, in one of three forms:
 *
 *   version int16, message                 values of the coordinators' records, control records, the members'
 *                                          protocol data, transaction indexes, producer snapshots
 *   record type int16, message             keys of the coordinators' records; the message's version is 0
 *   frame version, type, version, message  records of the metadata log: three unsigned varints, the first is 1
 */

interface VersionedMessage<M extends Message> {
  readonly version: number;
  readonly value: MessageOf<M>;
}

/** Encodes a message with its version before it. */
export function encodeVersioned<M extends Message>(
  message: M,
  version: number,
  value: MessageInput<M>,
): Buffer {
  return encodePartsToBuffer([int16Part(version), part(message, version, value)]);
}

/**
 * Decodes a message with its version before it. Bytes after the message are ignored, as in Kafka, since clients write
 * some of these messages.
 * @returns UNSUPPORTED_VERSION if the declaration lacks the version, INVALID_REQUEST if the bytes are malformed
 */
export function decodeVersioned<M extends Message>(
  message: M,
  buffer: Buffer,
): VersionedMessage<M> | Failure {
  const reader = new Reader(buffer);
  let version = -1;
  try {
    version = reader.int16();
    if (!includesVersion(message.versions, version)) return unsupported(message, version);
    return { version, value: read(message, version, reader) };
  } catch (error) {
    return malformedFailure(`${message.name} version ${version}`, error);
  }
}

function unsupported(message: Message, version: number): Failure {
  return new Failure(
    Errors.UNSUPPORTED_VERSION,
    `Cannot decode ${message.name} version ${version}: the known versions are ${message.versions}`,
  );
}

const RECORD_KEY_VERSION = 0;

/** Encodes the key of a coordinator's record. The `key` of its declaration is the record type. */
export function encodeRecordKey<M extends Message>(message: M, value: MessageInput<M>): Buffer {
  return encodePartsToBuffer([int16Part(message.key!), part(message, RECORD_KEY_VERSION, value)]);
}

/** Reads the record type from the key of a coordinator's record; undefined if the key is too short. */
export function recordTypeOf(key: Buffer): number | undefined {
  return key.length < 2 ? undefined : key.readInt16BE(0);
}

/** Decodes the key of a coordinator's record. {@link recordTypeOf} must have returned the declaration's `key`. */
export function decodeRecordKey<M extends Message>(message: M, key: Buffer): MessageOf<M> | Failure {
  return decode(message, RECORD_KEY_VERSION, key.subarray(2));
}

const METADATA_FRAME_VERSION = 1;

/** Encodes a record of the metadata log, or of the remote log's metadata topic. */
export function encodeFramedRecord<M extends Message>(
  message: M,
  version: number,
  value: MessageInput<M>,
): Buffer {
  return encodePartsToBuffer([
    unsignedVarintPart(METADATA_FRAME_VERSION),
    unsignedVarintPart(message.key!),
    unsignedVarintPart(version),
    part(message, version, value),
  ]);
}

/** A decoded record of the metadata log, with its declaration. */
interface FramedRecord<M extends Message = Message> extends VersionedMessage<M> {
  readonly message: M;
}

/**
 * Decodes a record of the metadata log.
 * @param declarations by record type
 * @returns UNSUPPORTED_VERSION if the frame version, type or version is unknown, INVALID_REQUEST if the bytes are
 * malformed
 */
export function decodeFramedRecord(
  declarations: ReadonlyMap<number, Message>,
  buffer: Buffer,
): FramedRecord | Failure {
  const reader = new Reader(buffer);
  let type = -1;
  try {
    const frameVersion = reader.unsignedVarint();
    if (frameVersion !== METADATA_FRAME_VERSION) return unknownRecord(`frame version ${frameVersion}`);
    type = reader.unsignedVarint();
    const message = declarations.get(type);
    if (message === undefined) return unknownRecord(`type ${type}`);
    const version = reader.unsignedVarint();
    if (!includesVersion(message.versions, version)) return unsupported(message, version);
    const value = read(message, version, reader);
    if (reader.remaining > 0) throw new Malformed(`${reader.remaining} bytes are left over`);
    return { message, version, value };
  } catch (error) {
    return malformedFailure(`a metadata record of type ${type}`, error);
  }
}

function unknownRecord(what: string): Failure {
  return new Failure(Errors.UNSUPPORTED_VERSION, `Cannot decode a metadata record: unknown ${what}`);
}
