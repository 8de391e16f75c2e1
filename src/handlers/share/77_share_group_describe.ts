import type {
  ShareGroupDescribe,
  ShareGroupDescribeRequest,
} from '../../messages/77_share_group_describe.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Services } from '../broker_services.ts';
import { describeGroups } from '../groups/described_groups.ts';
import type { RequestContext } from '../request_context.ts';

/** Describes share groups and their members. */
export function handleShareGroupDescribe(
  request: ShareGroupDescribeRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'groups' | 'metadata' | 'settings'>,
): Promise<MessageInput<(typeof ShareGroupDescribe)['response']>> {
  return describeGroups(
    request,
    { context, services },
    {
      protocol: 'share',
      describe: groupIds => services.groups.shares.describe(groupIds),
      topicsOf: ({ members }) =>
        members.flatMap(({ assignment }) => assignment.topicPartitions).map(({ topicName }) => topicName),
    },
  );
}
