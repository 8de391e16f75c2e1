import type { DescribedOffsets } from '../../group/share/share_groups.ts';
import type {
  DescribeShareGroupOffsets,
  DescribeShareGroupOffsetsRequest,
} from '../../messages/90_describe_share_group_offsets.ts';
import { Errors } from '../../model/error_codes.ts';
import type { Failure } from '../../model/failure.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { type Access, accessOf, sortOut } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { checkGroupProtocol } from '../groups/group_protocols.ts';
import type { RequestContext } from '../request_context.ts';

type AskedGroup = DescribeShareGroupOffsetsRequest['groups'][number];

const FIRST_VERSION_WITH_LAG = 1;

/** Tells from which offsets share groups read, and how many records are left. */
export async function handleDescribeShareGroupOffsets(
  { groups }: DescribeShareGroupOffsetsRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'groups' | 'metadata' | 'settings'>,
): Promise<MessageInput<(typeof DescribeShareGroupOffsets)['response']>> {
  const access = accessOf(context, services);
  const unserved = checkGroupProtocol('share', services);
  const hasLag = context.apiVersion >= FIRST_VERSION_WITH_LAG;
  const described = groups.map(async (group): Promise<DescribedOffsets> => {
    const { groupId } = group;
    const denied = unserved ?? access.check('DESCRIBE Group', groupId);
    if (denied !== undefined) {
      return { groupId, topics: [], errorCode: denied.code, errorMessage: denied.message };
    }
    return await describe(group, access, asked => services.groups.shares.describeOffsets(asked, hasLag));
  });
  return { throttleTimeMs: 0, groups: await Promise.all(described) };
}

async function describe(
  group: AskedGroup,
  access: Access,
  ask: (group: AskedGroup) => Promise<DescribedOffsets>,
): Promise<DescribedOffsets> {
  if (group.topics === null) {
    const all = await ask(group);
    return {
      ...all,
      topics: all.topics.filter(({ topicName }) => access.allows('DESCRIBE Topic', topicName)),
    };
  }
  const { allowed, refused } = sortOut(group.topics, topic => {
    const denied = access.check('DESCRIBE Topic', topic.topicName);
    return denied === undefined ? undefined : hidden(topic, denied);
  });
  const described = await ask({ ...group, topics: allowed });
  return described.errorCode === Errors.NONE
    ? { ...described, topics: [...described.topics, ...refused] }
    : described;
}

/** A topic that the client may not describe. */
function hidden(
  { partitions, topicName }: { readonly topicName: string; readonly partitions: readonly number[] },
  { code, message }: Failure,
): DescribedOffsets['topics'][number] {
  return {
    topicName,
    topicId: ZERO_UUID,
    partitions: partitions.map(partitionIndex => ({
      partitionIndex,
      startOffset: -1n,
      leaderEpoch: 0,
      errorCode: code,
      errorMessage: message,
    })),
  };
}
