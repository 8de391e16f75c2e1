import { type DescribedMember, describeGroup } from '../../client/admin/describe_group.ts';
import type { ClusterClient } from '../../client/cluster_client.ts';
import { fetchOffsets } from '../../client/group/group_offsets.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { counted } from '../../model/counted.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { Offset } from '../../model/ids.ts';
import { printable } from '../../model/printable.ts';
import { lastArgument } from '../../monitor/alerts/rules/group_commands.ts';
import { shellWord } from '../../monitor/alerts/rules/shell_word.ts';
import { lacksOperation } from '../../security/operations.ts';
import type { SkipPlan } from './skip_plan.ts';

const MAX_NAMED_MEMBERS = 3;

type Subject = Pick<SkipPlan, 'groupId' | 'target'>;

/** Where a group stands in a partition. */
interface Standing {
  readonly committed: Offset;
  /** The reason why the offset cannot move now. */
  readonly blocker: Failure | undefined;
  /** The reason why the caller may not move it. */
  readonly denial: Failure | undefined;
}

/** Reads the offset last, so that it is as fresh as possible for a commit that follows. */
export async function readStanding(client: ClusterClient, subject: Subject): Promise<Standing | Failure> {
  const { groupId, target } = subject;
  const group = await describeGroup(client, groupId, { withOperations: true });
  if (failed(group)) return group;
  if (group.type === 'share') return shareGroup(groupId);
  let blocker = checkMembers(subject, group.members);
  let offsets = await fetchOffsets(client, groupId, [target], { isStable: blocker === undefined });
  if (failed(offsets) && offsets.code === Errors.UNSTABLE_OFFSET_COMMIT) {
    const text = `An open transaction has offsets of the group "${groupId}", and has to end or time out first`;
    blocker = new Failure(offsets.code, text);
    offsets = await fetchOffsets(client, groupId, [target]);
  }
  if (failed(offsets)) return offsets;
  const committed = offsets.get(partitionKey(target))?.offset;
  if (committed === undefined) return noOffset(subject);
  const isDenied = lacksOperation(group.operations ?? -1, 'READ');
  return { committed, blocker, denial: isDenied ? mayNotCommit(groupId) : undefined };
}

/** A coordinator takes offsets from outside only while the group has no members at all. */
function checkMembers(
  { groupId, target }: Subject,
  members: readonly DescribedMember[],
): Failure | undefined {
  if (members.length === 0) return undefined;
  const name = partitionKey(target);
  const reads = ({ partitions }: DescribedMember) => partitions.some(each => partitionKey(each) === name);
  const named = [...members.filter(reads), ...members.filter(member => !reads(member))]
    .slice(0, MAX_NAMED_MEMBERS)
    .map(
      member =>
        `${printable(`${member.clientId} at ${member.clientHost}`)}${reads(member) ? ` (reads ${name})` : ''}`,
    );
  const more = members.length > named.length ? ` and ${members.length - named.length} more` : '';
  const statics = members.some(({ groupInstanceId }) => groupInstanceId !== null)
    ? '. A static member leaves only when it has been stopped for its session timeout'
    : '';
  return new Failure(
    Errors.NON_EMPTY_GROUP,
    `The group "${groupId}" has ${counted(members.length, 'member')}, and all have to leave before its offset can move: ${named.join(', ')}${more}${statics}`,
  );
}

function mayNotCommit(groupId: string): Failure {
  return new Failure(
    Errors.GROUP_AUTHORIZATION_FAILED,
    `A skip commits an offset, which needs the right Read on the group "${groupId}"`,
  );
}

function shareGroup(groupId: string): Failure {
  return new Failure(
    Errors.INVALID_REQUEST,
    `"${groupId}" is a share group, which no record can block: it gives a record up after share.delivery.count.limit deliveries. To keep such records, set a dead-letter topic: "odradek config set ${shellWord(`group/${groupId}`)} errors.deadletterqueue.topic.name=dlq.NAME"`,
  );
}

function noOffset({ groupId, target }: Subject): Failure {
  const seek = `odradek group seek -t ${target.topic}:${target.partition} --to start ${lastArgument(groupId)}`;
  return new Failure(
    Errors.INVALID_REQUEST,
    `The group "${groupId}" has no committed offset in ${partitionKey(target)}, so only its consumers know where it starts (auto.offset.reset). Give it an offset first, such as with "${seek}"`,
  );
}
