import { notInTrash } from '../../controller/trash/trash_control.ts';
import type { TrashAnswer, TrashRequest } from '../../messages/trash/trash_calls.ts';
import type { TrashEntry } from '../../metadata/image/trash_image.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { TRASH_CALLS } from '../../peers/calls/trash_calls.ts';
import { auditChanges } from '../audit_changes.ts';
import { type Access, accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { serveCalls } from '../calls/serve_calls.ts';
import type { RequestContext } from '../request_context.ts';
import { acceptLoss, listLosses } from './loss_calls.ts';

type TrashUses = Services<'audit' | 'authorizer' | 'trash'>;

type Answer = Promise<TrashAnswer | Failure>;

export const SERVED_TRASH_CALLS = serveCalls(TRASH_CALLS, {
  async fromClients(call, context, services): Answer {
    switch (call.operation) {
      case 'list':
        return await list(call.target, context, services);
      case 'restore':
        return await undelete(call, context, services);
      case 'purge':
        return await purge(call.entryId, context, services);
      case 'losses':
        return listLosses(context, services);
      case 'accept':
        return await acceptLoss(call, context, services);
    }
  },
  toBrokers({ entryId, operation, targetId }, _context, { trash }): Answer {
    switch (operation) {
      case 'measure':
        return trash.local.measure();
      case 'prepare':
        return trash.local.prepare(entryId, targetId);
    }
  },
  toController: (controller, call) => controller.changeTrash(call),
});

/** @param wanted empty for all topics */
function list(wanted: string, context: RequestContext, services: TrashUses): Answer {
  const access = accessOf(context, services);
  return services.trash.list(
    topic =>
      (wanted === '' || topic === wanted) &&
      (access.allows('DESCRIBE Topic', topic) || access.allows('DELETE Cluster')),
  );
}

/** The topic whose permissions apply to an entry. */
function ownerOf({ branchOf, topic }: TrashEntry): string {
  return branchOf === '' ? topic : branchOf;
}

function checkDelete(access: Access, topic: string): Failure | undefined {
  return access.allows('DELETE Cluster') ? undefined : access.check('DELETE Topic', topic);
}

async function undelete(request: TrashRequest, context: RequestContext, services: TrashUses): Answer {
  const { entryId, target } = request;
  const entry = await services.trash.find(entryId);
  if (entry === undefined) return notInTrash();
  const access = accessOf(context, services);
  const denied =
    access.check('READ Topic', ownerOf(entry)) ??
    checkDelete(access, ownerOf(entry)) ??
    (access.allows('CREATE Cluster') ? undefined : access.check('CREATE Topic', target));
  const answer = denied ?? (await services.trash.undelete(request));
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
