import type { TrashAnswer, TrashRequest } from '../../messages/trash/trash_calls.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure } from '../../model/failure.ts';
import { lossesOf } from '../../replica/repair/replica_losses.ts';
import { auditChanges } from '../audit_changes.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

type LossUses = Services<'audit' | 'authorizer' | 'repair'>;

/** A replica names so many of its losses. Accepting them includes the others. */
const MAX_LOSSES_PER_REPLICA = 10;

/** Lists the records that this broker's replicas lack. */
export function listLosses(context: RequestContext, services: LossUses): TrashAnswer {
  const access = accessOf(context, services);
  const visible = services.repair.damaged.filter(
    ({ topic }) => access.allows('DESCRIBE Topic', topic) || access.allows('ALTER Cluster'),
  );
  return {
    losses: visible.flatMap(partition =>
      lossesOf(partition)
        .slice(0, MAX_LOSSES_PER_REPLICA)
        .map(({ offsets, state }) => ({ topic: partition.topic, index: partition.index, state, offsets })),
    ),
  };
}

/** Lets a replica go on without the records that it lacks. */
export async function acceptLoss(
  { index, target }: TrashRequest,
  context: RequestContext,
  services: LossUses,
): Promise<TrashAnswer | Failure> {
  const partition = services.repair.damaged.find(each => each.topic === target && each.index === index);
  if (partition === undefined) return {};
  const failure = await services.repair.accept(partition);
  if (failure !== undefined) return failure;
  auditChanges(services.audit, {
    context,
    subject: 'topics',
    operation: 'ACCEPT_LOSS',
    resources: [`Topic:${target}`],
  });
  const left = lossesOf(partition)[0];
  if (left === undefined) return {};
  return new Failure(
    Errors.POLICY_VIOLATION,
    `${partition.name} still lacks ${left.offsets}: the damage may hide the end of a transaction, or the disk has no room for a new segment. Free some space, or delete the records up to its end.`,
  );
}
