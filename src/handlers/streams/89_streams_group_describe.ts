import { namedTopics } from '../../group/streams/topology.ts';
import type {
  StreamsGroupDescribe,
  StreamsGroupDescribeRequest,
} from '../../messages/89_streams_group_describe.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Services } from '../broker_services.ts';
import { describeGroups } from '../groups/described_groups.ts';
import type { RequestContext } from '../request_context.ts';

/** Describes streams groups and their members. */
export function handleStreamsGroupDescribe(
  request: StreamsGroupDescribeRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'groups' | 'metadata' | 'settings'>,
): Promise<MessageInput<(typeof StreamsGroupDescribe)['response']>> {
  return describeGroups(
    request,
    { context, services },
    {
      protocol: 'streams',
      describe: groupIds => services.groups.describeStreamsGroups(groupIds),
      topicsOf: ({ topology }) => namedTopics(topology?.subtopologies ?? []),
    },
  );
}
