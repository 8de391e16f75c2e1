import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex, asUuid, type PartitionIndex, type Uuid } from '../../model/ids.ts';
import { MAX_SHARE_MEMBER_ID_LENGTH } from '../../model/limits.ts';
import type { Partition } from '../../replica/partition.ts';
import { type AcknowledgementBatch, readAcknowledgements } from '../../share/acknowledgements.ts';
import { keyOf, type SharedPartition, type ShareMember } from '../../share/share_sessions.ts';
import { type Access, accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { findPartition, topicNameOf } from '../find_partition.ts';
import { checkGroupProtocol } from '../groups/group_protocols.ts';
import { type CurrentLeader, type CurrentLeaders, isLeadershipError } from '../records/current_leader.ts';
import type { RequestContext } from '../request_context.ts';

type Uses = Services<'authorizer' | 'metadata' | 'replicas' | 'settings' | 'sharePartitions'>;

/** The parts that the requests of a share group's members have in common. */
interface ShareRequest {
  readonly groupId: string | null;
  readonly memberId: string | null;
  readonly isRenewAck: boolean;
  readonly topics: readonly {
    readonly topicId: string;
    readonly partitions: readonly {
      readonly partitionIndex: number;
      readonly acknowledgementBatches: readonly AcknowledgementBatch[];
    }[];
  }[];
}

/** A partition in a request, with what the member says of its records. */
interface RequestedPartition extends SharedPartition {
  readonly acknowledgementBatches: readonly AcknowledgementBatch[];
}

/** The result of acknowledgements by {@link keyOf}; undefined where they count. */
export type Acknowledged = ReadonlyMap<
  string,
  { readonly partition: SharedPartition; readonly failure: Failure | undefined }
>;

/** The member that sends the request, or the reason to refuse the whole request. */
export function memberIn(
  { groupId, memberId }: ShareRequest,
  { client }: RequestContext,
  services: Uses,
): ShareMember | Failure {
  const refused = checkGroupProtocol('share', services);
  if (refused !== undefined) return refused;
  if (!groupId) return new Failure(Errors.INVALID_REQUEST, 'The request names no group');
  if (!memberId || memberId.length > MAX_SHARE_MEMBER_ID_LENGTH) {
    const text = `The request needs a member id of at most ${MAX_SHARE_MEMBER_ID_LENGTH} characters`;
    return new Failure(Errors.INVALID_REQUEST, text);
  }
  return { groupId, memberId, connectionId: client.connectionId };
}

export function partitionsIn({ topics }: Pick<ShareRequest, 'topics'>): RequestedPartition[] {
  return topics.flatMap(({ topicId, partitions }) =>
    partitions.map(({ partitionIndex, acknowledgementBatches }) => ({
      topicId: asUuid(topicId),
      index: asPartitionIndex(partitionIndex),
      acknowledgementBatches,
    })),
  );
}

/** The partition, if the client may read it and this broker has it. */
export function readablePartition(
  { topicId, index }: { readonly topicId: Uuid; readonly index: PartitionIndex },
  access: Access,
  services: Uses,
): Partition | Failure {
  const name = topicNameOf('', topicId, services);
  if (failed(name)) return name;
  const partition = access.check('READ Topic', name) ?? findPartition(name, index, services);
  if (failed(partition)) return partition;
  const log = partition.leaderLog();
  return failed(log) ? log : partition;
}

/** Takes the acknowledgements in a request. Resolves when they are stored. */
export async function acknowledge(
  member: ShareMember,
  request: ShareRequest,
  context: RequestContext,
  services: Uses,
): Promise<Acknowledged> {
  const access = accessOf(context, services);
  const { shareRenewAcknowledgeEnable } = services.sharePartitions.settingsOf(member.groupId);
  const mayRenew = request.isRenewAck && shareRenewAcknowledgeEnable;
  const one = async ({ acknowledgementBatches, ...partition }: RequestedPartition) => {
    const batches = readAcknowledgements(acknowledgementBatches, { mayRenew });
    const found = failed(batches) ? batches : readablePartition(partition, access, services);
    if (failed(batches) || failed(found)) return found as Failure;
    const share = services.sharePartitions.find(member.groupId, found);
    if (share !== undefined) return share.acknowledge(member.memberId, batches);
    return new Failure(
      Errors.UNKNOWN_TOPIC_OR_PARTITION,
      `No member of ${member.groupId} has records of ${found.name} from this broker`,
    );
  };
  const named = partitionsIn(request).filter(each => each.acknowledgementBatches.length > 0);
  const results = await Promise.all(
    named.map(async each => [keyOf(each), { partition: each, failure: await one(each) }] as const),
  );
  return new Map(results);
}

/** The value in results without an error, as Kafka sends it. */
const NOT_ASKED: CurrentLeader = { leaderId: 0, leaderEpoch: 0 };
const NO_LEADER: CurrentLeader = { leaderId: -1, leaderEpoch: -1 };

/** The partition's leader, for a client that asked another broker. */
export function leaderFor(
  failure: Failure | undefined,
  { topicId, index }: SharedPartition,
  leaders: CurrentLeaders,
  services: Uses,
): CurrentLeader {
  if (failure === undefined || !isLeadershipError(failure.code)) return NOT_ASKED;
  const name = topicNameOf('', topicId, services);
  return (failed(name) ? undefined : leaders.of(name, index)) ?? NO_LEADER;
}

/** Groups the results of partitions by topic, as responses have them. */
export function byTopic<Result>(
  results: readonly { readonly topicId: Uuid; readonly result: Result }[],
): { topicId: Uuid; partitions: Result[] }[] {
  const topics = new Map<Uuid, Result[]>();
  for (const { topicId, result } of results) {
    const partitions = topics.get(topicId);
    if (partitions === undefined) topics.set(topicId, [result]);
    else partitions.push(result);
  }
  return Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions }));
}
