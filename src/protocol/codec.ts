import { assert } from '../model/assert.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { compileDecoder, type Decoder } from './compile_decoder.ts';
import { compileEncoder, type Encoder } from './compile_encoder.ts';
import { Malformed } from './malformed.ts';
import { Reader } from './reader.ts';
import type { Message, MessageInput, MessageOf } from './schema.ts';
import { includesVersion } from './versions.ts';
import { bytesOf, type Sendable, Sizes, unsignedVarintSize, Writer } from './writer.ts';

/** The codecs made so far, by declaration and version. Declarations never change. */
const decoders = new WeakMap<Message, (Decoder | undefined)[]>();
const encoders = new WeakMap<Message, (Encoder | undefined)[]>();

function codecOf<Codec>(
  made: WeakMap<Message, (Codec | undefined)[]>,
  make: (message: Message, version: number) => Codec,
  message: Message,
  version: number,
): Codec {
  let versions = made.get(message);
  if (versions === undefined) {
    versions = [];
    made.set(message, versions);
  }
  let codec = versions[version];
  if (codec === undefined) {
    if (!includesVersion(message.versions, version)) {
      throw new Error(`${message.name} has no version ${version}: it has ${message.versions}`);
    }
    codec = make(message, version);
    versions[version] = codec;
  }
  return codec;
}

/**
 * Reads a message at the reader's position, and leaves what follows it. The declaration must have the version.
 * @throws {Malformed} if the bytes are not such a message
 */
export function read<M extends Message>(message: M, version: number, reader: Reader): MessageOf<M> {
  return codecOf(decoders, compileDecoder, message, version)(reader) as MessageOf<M>;
}

/**
 * Decodes bytes that contain one message and nothing else. Strings are copied; `bytes` and `records` are views of
 * `buffer`.
 * @returns INVALID_REQUEST if the bytes are not such a message
 */
export function decode<M extends Message>(
  message: M,
  version: number,
  buffer: Buffer,
): MessageOf<M> | Failure {
  const reader = new Reader(buffer);
  try {
    const value = read(message, version, reader);
    if (reader.remaining > 0) throw new Malformed(`${reader.remaining} bytes are left over`);
    return value;
  } catch (error) {
    return malformedFailure(`${message.name} version ${version}`, error);
  }
}

/** Turns a {@link Malformed} into the failure to decode `what`. Other errors are bugs and are rethrown. */
export function malformedFailure(what: string, error: unknown): Failure {
  if (!(error instanceof Malformed)) throw error;
  return new Failure(Errors.INVALID_REQUEST, `Cannot decode ${what}: ${error.message}`);
}

/** Something to encode: a message, or a number before it. */
interface Part {
  readonly encoder: Encoder;
  readonly value: unknown;
}

export function part<M extends Message>(message: M, version: number, value: MessageInput<M>): Part {
  return { encoder: codecOf(encoders, compileEncoder, message, version), value };
}

const INT16: Encoder = {
  size: () => 2,
  write: (value, writer) => writer.int16(value as number),
};

/** The record type or version before a message. */
export function int16Part(value: number): Part {
  return { encoder: INT16, value };
}

const UNSIGNED_VARINT: Encoder = {
  size: value => unsignedVarintSize(value as number),
  write: (value, writer) => writer.unsignedVarint(value as number),
};

export function unsignedVarintPart(value: number): Part {
  return { encoder: UNSIGNED_VARINT, value };
}

function sizeOf(parts: readonly Part[], sizes: Sizes): number {
  let sizeBytes = 0;
  for (const { encoder, value } of parts) sizeBytes += encoder.size(value, sizes);
  return sizeBytes;
}

/**
 * Encodes parts one after the other into one buffer. Record payloads are not copied: they are chunks of their own.
 * @throws {UnsupportedField} if the version can't carry the value of a field that must not be dropped
 * @throws {StringTooLong} if a string is too long
 */
function encodeParts(parts: readonly Part[]): Sendable {
  const sizes = new Sizes();
  const sizeBytes = sizeOf(parts, sizes);
  const writer = new Writer(sizeBytes - sizes.payloadBytes, sizes);
  for (const { encoder, value } of parts) encoder.write(value, writer);
  return { chunks: writer.finish(), sizeBytes };
}

/** The size of a frame is an int32. */
const MAX_FRAME_BYTES = 0x7fffffff;
export const FRAME_SIZE_BYTES = 4;

/** Encodes parts as {@link encodeParts} does, with the size of the frame before them. */
export function encodeFrame(parts: readonly Part[]): Sendable {
  const sizes = new Sizes();
  const frameBytes = sizeOf(parts, sizes);
  if (frameBytes > MAX_FRAME_BYTES) assert(false, `a frame of ${frameBytes} bytes`);
  const writer = new Writer(FRAME_SIZE_BYTES + frameBytes - sizes.payloadBytes, sizes);
  writer.int32(frameBytes);
  for (const { encoder, value } of parts) encoder.write(value, writer);
  return { chunks: writer.finish(), sizeBytes: FRAME_SIZE_BYTES + frameBytes };
}

/** Encodes parts into one buffer, record payloads included. */
export function encodePartsToBuffer(parts: readonly Part[]): Buffer {
  return bytesOf(encodeParts(parts));
}

/** Encodes a message as {@link encodeParts} does. */
export function encode<M extends Message>(message: M, version: number, value: MessageInput<M>): Sendable {
  return encodeParts([part(message, version, value)]);
}

/** Encodes a message into one buffer, record payloads included. */
export function encodeToBuffer<M extends Message>(
  message: M,
  version: number,
  value: MessageInput<M>,
): Buffer {
  return encodePartsToBuffer([part(message, version, value)]);
}
