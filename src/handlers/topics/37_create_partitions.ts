import { CreatePartitions } from '../../messages/37_create_partitions.ts';
import { failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { accessOf, sortOut } from '../authorization/access.ts';
import { decidedByController } from '../decided_by_controller.ts';
import { withMutationQuota } from '../quotas/mutation_quota.ts';

/** The first version whose clients know THROTTLING_QUOTA_EXCEEDED (KIP-599). */
const FIRST_STRICT_VERSION = 3;

export const handleCreatePartitions = decidedByController(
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
