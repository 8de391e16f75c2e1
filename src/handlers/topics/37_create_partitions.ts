import { CreatePartitions, type CreatePartitionsRequest } from '../../messages/37_create_partitions.ts';
import { failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { accessOf, sortOut } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { decidedByController } from '../decided_by_controller.ts';
import { handleMirrorCall, type MirrorUses } from '../mirror/mirror_calls.ts';
import { withMutationQuota } from '../quotas/mutation_quota.ts';
import type { RequestContext } from '../request_context.ts';

/** The first version whose clients know THROTTLING_QUOTA_EXCEEDED (KIP-599). */
const FIRST_STRICT_VERSION = 3;

export function handleCreatePartitions(
  request: CreatePartitionsRequest,
  context: RequestContext,
  services: Services<'replicas'> & MirrorUses,
) {
  return request.mirrorCall === null
    ? createPartitions(request, context, services)
    : handleMirrorCall(request.mirrorCall, context, services);
}

const createPartitions = decidedByController(
  CreatePartitions,
  async (here, request, context) => {
    const access = accessOf(context, here);
    const byName = groupBy(request.topics, topic => topic.name);
    const { allowed, refused } = sortOut(request.topics, ({ name }) => {
      // The controller refuses topics that are in the request twice for everyone.
      const denied = byName.get(name)!.length === 1 ? access.check('ALTER Topic', name) : undefined;
      return denied === undefined
        ? undefined
        : { name, errorCode: denied.code, errorMessage: denied.message };
    });
    const response = await withMutationQuota(here, { context, strictSince: FIRST_STRICT_VERSION }, charge =>
      here.controller.createPartitions({ ...request, topics: allowed }, charge),
    );
    return failed(response) ? response : { ...response, results: [...response.results, ...refused] };
  },
  ({ topics }, { code, message }) => ({
    throttleTimeMs: 0,
    results: topics.map(({ name }) => ({ name, errorCode: code, errorMessage: message })),
  }),
);
