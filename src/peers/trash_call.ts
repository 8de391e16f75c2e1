import type { DeleteTopics } from '../messages/20_delete_topics.ts';
import { type TrashCall, TrashRequest, TrashResponse } from '../messages/trash/trash_calls.ts';
import { type ErrorCode, Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { MessageInput, MessageOf } from '../protocol/schema.ts';
import { decodeVersioned, encodeVersioned } from '../protocol/stored.ts';

/** The request that carries a call about the trash. */
export function trashRequest(call: TrashCall): MessageInput<typeof DeleteTopics.request> {
  return { topics: [], topicNames: [], timeoutMs: 0, trashCall: encodeVersioned(TrashRequest, 0, call) };
}

/** The answer to a call about the trash. @returns UNSUPPORTED_VERSION if the node has no trash */
export function trashAnswerIn(
  response: MessageOf<typeof DeleteTopics.response> | Failure,
): TrashResponse | Failure {
  if (failed(response)) return response;
  if (response.trashAnswer === null) {
    return new Failure(
      Errors.UNSUPPORTED_VERSION,
      'The cluster has no trash: a node runs Apache Kafka or an older release of Odradek',
    );
  }
  const decoded = decodeVersioned(TrashResponse, response.trashAnswer);
  if (failed(decoded)) return decoded;
  const { errorCode, errorMessage } = decoded.value;
  return errorCode === Errors.NONE ? decoded.value : new Failure(errorCode as ErrorCode, errorMessage);
}
