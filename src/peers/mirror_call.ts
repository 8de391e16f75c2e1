import type { CreatePartitions } from '../messages/37_create_partitions.ts';
import { type MirrorCall, MirrorRequest, MirrorResponse } from '../messages/mirror/mirror_calls.ts';
import { type ErrorCode, Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { MessageInput, MessageOf } from '../protocol/schema.ts';
import { decodeVersioned, encodeVersioned } from '../protocol/stored.ts';

/** The request that carries a call about mirrors. */
export function mirrorRequest(call: MirrorCall): MessageInput<typeof CreatePartitions.request> {
  return {
    topics: [],
    timeoutMs: 0,
    validateOnly: false,
    mirrorCall: encodeVersioned(MirrorRequest, 0, call),
  };
}

/** The answer to a call about mirrors. @returns UNSUPPORTED_VERSION if the node has no mirrors */
export function mirrorAnswerIn(
  response: MessageOf<typeof CreatePartitions.response> | Failure,
): MirrorResponse | Failure {
  if (failed(response)) return response;
  if (response.mirrorAnswer === null) {
    return new Failure(
      Errors.UNSUPPORTED_VERSION,
      'The cluster does not support mirrors: a node runs Apache Kafka or an older release of Odradek',
    );
  }
  const decoded = decodeVersioned(MirrorResponse, response.mirrorAnswer);
  if (failed(decoded)) return decoded;
  const { errorCode, errorMessage } = decoded.value;
  return errorCode === Errors.NONE ? decoded.value : new Failure(errorCode as ErrorCode, errorMessage);
}
