import { assert } from '../../model/assert.ts';
import { titleOf } from '../../model/capability.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { encode } from '../../protocol/codec.ts';
import type { MessageInput, MessageOf } from '../../protocol/schema.ts';
import { decodeVersioned, encodeVersioned } from '../../protocol/stored.ts';
import { unlessTooLong } from '../../protocol/string_too_long.ts';
import type { Call, CallFamily } from './call_family.ts';

/* Puts private calls and their answers into their carriers, and takes them out. */

type Carrier<Family extends CallFamily, Part extends 'request' | 'response'> = Family['carrier']['api'][Part];

/** The prefix that `decodeVersioned` reads. */
const VERSION_0 = Buffer.alloc(2);

/** The request that carries a call. */
export function carrierOf<Family extends CallFamily>(
  { carrier: { api, callField, emptyRequest }, request }: Family,
  call: Call<Family>,
): MessageInput<Carrier<Family, 'request'>> | Failure {
  const encoded = unlessTooLong(() => encode(request, 0, call as MessageInput<typeof request>));
  if (failed(encoded)) return encoded;
  const chunks = [VERSION_0, ...encoded.chunks];
  assert(chunks.every(Buffer.isBuffer), 'a call has a part of a file');
  // A field of records is sent without a copy.
  const bytes = api.request.fields[callField]!.kind.type === 'records' ? chunks : Buffer.concat(chunks);
  return { ...emptyRequest, [callField]: bytes } as MessageInput<Carrier<Family, 'request'>>;
}

/** The call in a decoded request; undefined if that carries none of this family. */
export function callIn<Family extends CallFamily>(
  { carrier, request }: Family,
  carrying: object,
): MessageOf<Family['request']> | Failure | undefined {
  const field = Reflect.get(carrying, carrier.callField) as Buffer | readonly Buffer[] | null;
  if (field === null) return undefined;
  const decoded = decodeVersioned(request, Buffer.isBuffer(field) ? field : (field[0] ?? Buffer.alloc(0)));
  return failed(decoded) ? decoded : (decoded.value as MessageOf<Family['request']>);
}

/** The response that carries an answer. */
export function responseWith<Family extends CallFamily>(
  family: Family,
  answer: MessageInput<Family['response']> | Failure,
): MessageInput<Carrier<Family, 'response'>> {
  const { carrier, response } = family;
  const value = failed(answer) ? { errorCode: answer.code, errorMessage: answer.message } : answer;
  const bytes = unlessTooLong(() => encodeVersioned(response, 0, value as MessageInput<typeof response>));
  if (failed(bytes)) return responseWith(family, bytes);
  return { ...carrier.emptyResponse, [carrier.answerField]: bytes } as MessageInput<
    Carrier<Family, 'response'>
  >;
}

/** The answer in a response. @returns UNSUPPORTED_VERSION if the node does not know the family */
export function answerIn<Family extends CallFamily>(
  { capability, carrier, response }: Family,
  carrying: object | Failure,
): MessageOf<Family['response']> | Failure {
  if (failed(carrying)) return carrying;
  const bytes = Reflect.get(carrying, carrier.answerField) as Buffer | null;
  if (bytes === null) {
    return new Failure(
      Errors.UNSUPPORTED_VERSION,
      `A node runs Apache Kafka or a release of Odradek without ${titleOf(capability)}`,
    );
  }
  const decoded = decodeVersioned(response, bytes);
  if (failed(decoded)) return decoded;
  const { errorCode, errorMessage } = decoded.value as { errorCode: ErrorCode; errorMessage: string };
  return errorCode === Errors.NONE
    ? (decoded.value as MessageOf<Family['response']>)
    : new Failure(errorCode, errorMessage);
}
