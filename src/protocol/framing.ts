import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { encodeFrame, malformedFailure, part, read } from './codec.ts';
import { RequestHeader, ResponseHeader, requestHeaderVersion, responseHeaderVersion } from './headers.ts';
import { Reader } from './reader.ts';
import type { Api, Message, MessageInput, MessageOf } from './schema.ts';
import { StringTooLong, withShortErrors } from './string_too_long.ts';
import { includesVersion } from './versions.ts';
import type { Encoded, Sendable } from './writer.ts';

/* Frames of requests and responses: a header and a body. Bytes after the body are ignored, as in Kafka. */

/** The smallest request has an API key, a version, a correlation id, and null as its client id. */
export const MIN_REQUEST_BYTES = 10;
/** The size before each frame. */
const SIZE_BYTES = 4;
/** The smallest response has only its correlation id. */
export const MIN_RESPONSE_BYTES = 4;

/** A request whose header is decoded and whose body is not. */
export interface RequestFrame {
  readonly api: Api;
  /**
   * The version that the client chose. The API may not have it: ApiVersions is then answered in version 0 with
   * UNSUPPORTED_VERSION (KIP-511), and for other APIs the connection is closed.
   */
  readonly version: number;
  readonly correlationId: number;
  /** Empty if the client sent none. */
  readonly clientId: string;
  /** A view of the frame. */
  readonly body: Buffer;
}

/**
 * Decodes the header of a request.
 * @param apis the APIs by key
 * @returns INVALID_REQUEST if the key is unknown or the header is malformed, after which the connection can't be used
 */
export function decodeRequestHeader(frame: Buffer, apis: ReadonlyMap<number, Api>): RequestFrame | Failure {
  if (frame.length < MIN_REQUEST_BYTES) {
    return new Failure(
      Errors.INVALID_REQUEST,
      `Cannot decode a request of ${frame.length} bytes: the header alone has ${MIN_REQUEST_BYTES} or more`,
    );
  }
  const key = frame.readInt16BE(0);
  const version = frame.readInt16BE(2);
  const api = apis.get(key);
  if (api === undefined) {
    return new Failure(Errors.INVALID_REQUEST, `Cannot decode a request: there is no API with key ${key}`);
  }
  const reader = new Reader(frame);
  try {
    const { correlationId, clientId } = read(RequestHeader, requestHeaderVersion(api, version), reader);
    const body = frame.subarray(reader.position);
    return { api, version, correlationId, clientId: clientId ?? '', body };
  } catch (error) {
    return malformedFailure(`the header of ${api.name} version ${version}`, error);
  }
}

/**
 * Reads the client id from the first request of a connection.
 * @returns an empty text if the request has none, undefined if more bytes are needed
 */
export function firstClientId(bytes: Buffer): string | undefined {
  const start = SIZE_BYTES + MIN_REQUEST_BYTES;
  if (bytes.length < start) return undefined;
  const end = start + Math.max(0, bytes.readInt16BE(start - 2));
  return bytes.length < end ? undefined : bytes.toString('utf8', start, end);
}

/**
 * Decodes the body of a request. Its `bytes` and `records` are views of the frame.
 * @returns UNSUPPORTED_VERSION if the declaration lacks the version, INVALID_REQUEST if the body is malformed
 */
export function decodeRequestBody<Request extends Message>(
  api: Api<Request>,
  version: number,
  body: Buffer,
): MessageOf<Request> | Failure {
  if (!includesVersion(api.request.versions, version)) {
    return new Failure(
      Errors.UNSUPPORTED_VERSION,
      `Cannot decode ${api.name} version ${version}: the known versions are ${api.request.versions}`,
    );
  }
  try {
    return read(api.request, version, new Reader(body));
  } catch (error) {
    return malformedFailure(`${api.request.name} version ${version}`, error);
  }
}

/** Encodes the frame of a response, with its size. Error texts that quote a long name of the request are shortened. */
export function encodeResponse<Response extends Message>(
  api: Api<Message, Response>,
  version: number,
  correlationId: number,
  body: MessageInput<Response>,
): Sendable {
  const header = part(ResponseHeader, responseHeaderVersion(api, version), { correlationId });
  try {
    return encodeFrame([header, part(api.response, version, body)]);
  } catch (error) {
    if (!(error instanceof StringTooLong)) throw error;
    return encodeFrame([header, part(api.response, version, withShortErrors(body))]);
  }
}

/** The part of a request's header that does not follow from the API and the version. */
interface Requester {
  readonly correlationId: number;
  readonly clientId: string;
}

/** Encodes the frame of a request, with its size. */
export function encodeRequest<Request extends Message>(
  api: Api<Request>,
  version: number,
  { correlationId, clientId }: Requester,
  body: MessageInput<Request>,
): Encoded {
  const header = { requestApiKey: api.key, requestApiVersion: version, correlationId, clientId };
  return encodeFrame([
    part(RequestHeader, requestHeaderVersion(api, version), header),
    part(api.request, version, body),
  ]) as Encoded;
}

/** Reads the correlation id of a response; undefined if the frame is too short. */
export function correlationIdOf(response: Buffer): number | undefined {
  return response.length < MIN_RESPONSE_BYTES ? undefined : response.readInt32BE(0);
}

/**
 * Decodes the body of a response to a request that was sent in `version`. Its `bytes` and `records` are views of the
 * frame.
 * @returns INVALID_REQUEST if the response is malformed
 */
export function decodeResponse<Response extends Message>(
  api: Api<Message, Response>,
  version: number,
  frame: Buffer,
): MessageOf<Response> | Failure {
  const reader = new Reader(frame);
  try {
    read(ResponseHeader, responseHeaderVersion(api, version), reader);
    return read(api.response, version, reader);
  } catch (error) {
    return malformedFailure(`${api.response.name} version ${version}`, error);
  }
}
