import type { CreateTopics } from '../messages/19_create_topics.ts';
import { type ImportCall, ImportRequest, ImportResponse } from '../messages/imports/import_calls.ts';
import { assert } from '../model/assert.ts';
import { type ErrorCode, Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { encode } from '../protocol/codec.ts';
import type { MessageInput, MessageOf } from '../protocol/schema.ts';
import { decodeVersioned } from '../protocol/stored.ts';

/** The prefix that `decodeVersioned` reads. */
const VERSION_0 = Buffer.alloc(2);

/** The request that carries a call about imported topics. */
export function importRequest({
  owner = '',
  records = [],
  ...call
}: ImportCall): MessageInput<typeof CreateTopics.request> {
  const { chunks } = encode(ImportRequest, 0, { ...call, owner, records });
  assert(chunks.every(Buffer.isBuffer), 'a request has a part of a file');
  return { topics: [], importCall: [VERSION_0, ...chunks] };
}

/** The answer to a call about imported topics. @returns UNSUPPORTED_VERSION if the node does not know such calls */
export function importAnswerIn(
  response: MessageOf<typeof CreateTopics.response> | Failure,
): ImportResponse | Failure {
  if (failed(response)) return response;
  if (response.importAnswer === null) {
    return new Failure(
      Errors.UNSUPPORTED_VERSION,
      'The cluster cannot restore or mirror topics: a node runs Apache Kafka or an older release of Odradek',
    );
  }
  const decoded = decodeVersioned(ImportResponse, response.importAnswer);
  if (failed(decoded)) return decoded;
  const { errorCode, errorMessage } = decoded.value;
  return errorCode === Errors.NONE ? decoded.value : new Failure(errorCode as ErrorCode, errorMessage);
}
