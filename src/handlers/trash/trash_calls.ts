import { notInTrash } from '../../controller/trash/trash_control.ts';
import type { DeleteTopics } from '../../messages/20_delete_topics.ts';
import { type TrashAnswer, TrashRequest, TrashResponse } from '../../messages/trash/trash_calls.ts';
import type { TrashEntry } from '../../metadata/image/trash_image.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { decodeVersioned, encodeVersioned } from '../../protocol/stored.ts';
import { auditChanges } from '../audit_changes.ts';
import { type Access, accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import type { LossUses } from './loss_calls.ts';
import { acceptLoss, listLosses } from './loss_calls.ts';

export type TrashUses = Services<'audit' | 'authorizer' | 'controller' | 'trash'> & LossUses;

type Answer = Promise<TrashAnswer | Failure>;

/** Answers a call about the trash (`messages/trash/trash_calls.ts`). */
export async function handleTrashCall(
  call: Buffer,
  context: RequestContext,
  services: TrashUses,
): Promise<MessageInput<typeof DeleteTopics.response>> {
  const request = decodeVersioned(TrashRequest, call);
  const handle = context.client.listenerKind === 'controller' ? atController : atBroker;
  const answer = failed(request) ? request : await handle(request.value, context, services);
  const value = failed(answer) ? { errorCode: answer.code, errorMessage: answer.message } : answer;
  return { responses: [], trashAnswer: encodeVersioned(TrashResponse, 0, value) };
}

async function atController(request: TrashRequest, context: RequestContext, services: TrashUses): Answer {
  // Only a broker without a trash forwards the call of a client.
  if (['list', 'restore', 'purge', 'losses', 'accept'].includes(request.operation)) {
    return new Failure(
      Errors.UNSUPPORTED_VERSION,
      'A broker runs a release without a trash: upgrade it first',
    );
  }
  const denied = accessOf(context, services).check('CLUSTER_ACTION Cluster');
  return (
    denied ?? (await services.controller.decideHere(({ controller }) => controller.changeTrash(request)))
  );
}

async function atBroker(request: TrashRequest, context: RequestContext, services: TrashUses): Answer {
  const { trash } = services;
  const { entryId, target, targetId } = request;
  const access = accessOf(context, services);
  switch (request.operation) {
    case 'list':
      return await trash.list(
        topic =>
          (target === '' || topic === target) &&
          (access.allows('DESCRIBE Topic', topic) || access.allows('DELETE Cluster')),
      );
    case 'restore':
      return await restore(request, context, services);
    case 'purge':
      return await purge(entryId, context, services);
    case 'losses':
      return listLosses(context, services);
    case 'accept':
      return await acceptLoss(request, context, services);
    case 'measure':
      return access.check('CLUSTER_ACTION Cluster') ?? (await trash.local.measure());
    case 'prepare':
      return access.check('CLUSTER_ACTION Cluster') ?? (await trash.local.prepare(entryId, targetId));
    default:
      return new Failure(Errors.INVALID_REQUEST, 'A broker does not answer this call about the trash');
  }
}

/** The topic whose permissions apply to an entry. */
function ownerOf({ branchOf, topic }: TrashEntry): string {
  return branchOf === '' ? topic : branchOf;
}

function checkDelete(access: Access, topic: string): Failure | undefined {
  return access.allows('DELETE Cluster') ? undefined : access.check('DELETE Topic', topic);
}

async function restore(request: TrashRequest, context: RequestContext, services: TrashUses): Answer {
  const { entryId, target } = request;
  const entry = await services.trash.find(entryId);
  if (entry === undefined) return notInTrash();
  const access = accessOf(context, services);
  const denied =
    access.check('READ Topic', ownerOf(entry)) ??
    checkDelete(access, ownerOf(entry)) ??
    (access.allows('CREATE Cluster') ? undefined : access.check('CREATE Topic', target));
  const answer = denied ?? (await services.trash.restore(request));
  if (!failed(answer) && answer.isPending !== true) {
    const resource = `Topic:${entry.topic}${target === entry.topic ? '' : ` as Topic:${target}`}`;
    auditChanges(services.audit, { context, subject: 'topics', operation: 'RESTORE', resources: [resource] });
  }
  return answer;
}

async function purge(entryId: string, context: RequestContext, services: TrashUses): Answer {
  const entry = await services.trash.find(entryId);
  if (entry === undefined) return notInTrash();
  const answer =
    checkDelete(accessOf(context, services), ownerOf(entry)) ?? (await services.trash.purge(entryId));
  if (!failed(answer))
    auditChanges(services.audit, {
      context,
      subject: 'topics',
      operation: 'PURGE',
      resources: [`Topic:${entry.topic}`],
    });
  return answer;
}
