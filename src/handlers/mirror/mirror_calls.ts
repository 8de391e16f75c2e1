import type { CreatePartitions } from '../../messages/37_create_partitions.ts';
import {
  CLIENT_OPERATIONS,
  type MirrorAnswer,
  MirrorRequest,
  MirrorResponse,
} from '../../messages/mirror/mirror_calls.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { decodeVersioned, encodeVersioned } from '../../protocol/stored.ts';
import { auditChanges } from '../audit_changes.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

export type MirrorUses = Services<'audit' | 'authorizer' | 'controller' | 'mirrors'>;

/** Answers a call about mirrors (`messages/mirror/mirror_calls.ts`). */
export async function handleMirrorCall(
  bytes: Buffer,
  context: RequestContext,
  services: MirrorUses,
): Promise<MessageInput<typeof CreatePartitions.response>> {
  const call = decodeVersioned(MirrorRequest, bytes);
  const answer = failed(call) ? call : await answerCall(call.value, context, services);
  const value = failed(answer) ? { errorCode: answer.code, errorMessage: answer.message } : answer;
  return { throttleTimeMs: 0, results: [], mirrorAnswer: encodeVersioned(MirrorResponse, 0, value) };
}

async function answerCall(
  call: MirrorRequest,
  context: RequestContext,
  services: MirrorUses,
): Promise<MirrorAnswer | Failure> {
  const access = accessOf(context, services);
  const isAtController = context.client.listenerKind === 'controller';
  if (!CLIENT_OPERATIONS.some(operation => operation === call.operation)) {
    return (
      access.check('CLUSTER_ACTION Cluster') ??
      (await (isAtController
        ? services.controller.decideHere(({ controller }) => controller.changeMirror(call))
        : services.mirrors.answerBroker(call)))
    );
  }
  // Only a broker without mirrors forwards the call of a client.
  if (isAtController)
    return new Failure(
      Errors.UNSUPPORTED_VERSION,
      'A broker runs a release without mirrors: upgrade it first',
    );
  if (call.operation === 'status')
    return access.check('DESCRIBE Cluster') ?? (await services.mirrors.answerClient(call));
  const answer = access.check('ALTER Cluster') ?? (await services.mirrors.answerClient(call));
  if (!failed(answer) && !call.isDryRun && answer.waitsFor === undefined) {
    auditChanges(services.audit, {
      context,
      subject: 'topics',
      operation: 'ALTER',
      resources: [`Mirror:${call.mirror} (${call.operation})`],
    });
  }
  return answer;
}
