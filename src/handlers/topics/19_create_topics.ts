import { CreateTopics } from '../../messages/19_create_topics.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { CLUSTER_METADATA_TOPIC } from '../../model/topic_name.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { type Access, accessOf, sortOut } from '../authorization/access.ts';
import { decidedByController } from '../decided_by_controller.ts';
import { withMutationQuota } from '../quotas/mutation_quota.ts';

type TopicResponse = MessageInput<(typeof CreateTopics)['response']>['topics'][number];

/** The first version whose clients know THROTTLING_QUOTA_EXCEEDED (KIP-599). */
const FIRST_STRICT_VERSION = 6;

export const handleCreateTopics = decidedByController(
  CreateTopics,
  async (here, request, context) => {
    const access = accessOf(context, here);
    const mayCreateAll = access.allows('CREATE Cluster');
    const byName = groupBy(request.topics, topic => topic.name);
    const { allowed, refused } = sortOut(request.topics, ({ name }) => {
      // The controller refuses the others for everyone.
      const isChecked = byName.get(name)!.length === 1 && name !== CLUSTER_METADATA_TOPIC;
      const denied = mayCreateAll || !isChecked ? undefined : access.check('CREATE Topic', name);
      return denied === undefined
        ? undefined
        : { name, errorCode: denied.code, errorMessage: denied.message };
    });
    const response = await withMutationQuota(here, { context, strictSince: FIRST_STRICT_VERSION }, charge =>
      here.controller.createTopics({ ...request, topics: allowed }, charge),
    );
    if (failed(response)) return response;
    return { ...response, topics: [...response.topics.map(topic => shown(topic, access)), ...refused] };
  },
  ({ topics }, { code, message }) => ({
    topics: topics.map(({ name }) => ({ name, errorCode: code, errorMessage: message })),
  }),
);

/** Leaves out the settings of a new topic if the client may not read them. */
function shown(topic: TopicResponse, access: Access): TopicResponse {
  if (topic.errorCode !== Errors.NONE) return topic;
  const denied = access.check('DESCRIBE_CONFIGS Topic', topic.name);
  if (denied === undefined) return topic;
  const { name, topicId, errorCode, errorMessage } = topic;
  return { name, topicId, errorCode, errorMessage, topicConfigErrorCode: denied.code };
}
