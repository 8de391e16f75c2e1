import type {
  ConsumerGroupDescribe,
  ConsumerGroupDescribeRequest,
} from '../../messages/69_consumer_group_describe.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import { describeGroups } from './described_groups.ts';

/** Describes consumer groups and their members. */
export function handleConsumerGroupDescribe(
  request: ConsumerGroupDescribeRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'groups' | 'metadata' | 'settings'>,
): Promise<MessageInput<(typeof ConsumerGroupDescribe)['response']>> {
  return describeGroups(
    request,
    { context, services },
    {
      protocol: 'consumer',
      describe: groupIds => services.groups.describeConsumerGroups(groupIds),
      topicsOf: ({ members }) =>
        members
          .flatMap(({ assignment, targetAssignment }) => [
            ...assignment.topicPartitions,
            ...targetAssignment.topicPartitions,
          ])
          .map(({ topicName }) => topicName),
    },
  );
}
