import type { AlterPartitionRequest, AlterPartitionResponse } from '../../messages/56_alter_partition.ts';
import {
  type LeaderRecoveryState,
  NO_LEADER_CHANGE,
  type PartitionRegistration,
} from '../../metadata/image/partition_registration.ts';
import type { TopicImage } from '../../metadata/image/topics_image.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata/metadata_record.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asNodeId, asPartitionIndex, type NodeId, type Uuid } from '../../model/ids.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { type ControllerContext, registeredBroker } from '../controller_context.ts';
import { type Decision, separately } from '../decision.ts';
import { asNodes, unchanged } from './partition_change.ts';
import { PartitionChanger } from './partition_changer.ts';

type PartitionRequest = AlterPartitionRequest['topics'][number]['partitions'][number];
type PartitionResponse = NonNullable<
  MessageInput<typeof AlterPartitionResponse>['topics']
>[number]['partitions'][number];

/** A replica that the leader wants in the in-sync replicas. The epoch is -1 when the leader does not know it. */
interface Member {
  readonly id: NodeId;
  readonly epoch: bigint;
}

interface Change {
  readonly leaderId: NodeId;
  readonly partition: PartitionRegistration;
  readonly request: PartitionRequest;
  readonly members: readonly Member[];
}

const UNKNOWN_EPOCH = -1n;

/** Changes in-sync replicas as proposed by the partitions' leader (KIP-497, KIP-841, KIP-903). */
export function alterPartition(
  context: ControllerContext,
  request: AlterPartitionRequest,
): Decision<MessageInput<typeof AlterPartitionResponse>> | Failure {
  const leader = registeredBroker(context, request.brokerId, request.brokerEpoch);
  if (failed(leader)) return leader;
  const changer = new PartitionChanger(context);
  const records: MetadataRecord[] = [];
  const seen = new Set<string>();
  const topics = request.topics.map(({ topicId, partitions }) => {
    const topic = context.image.topics.byId(topicId as Uuid);
    return {
      topicId,
      partitions: partitions.map(partition => {
        const { partitionIndex } = partition;
        if (topic === undefined) return refused(partitionIndex, Errors.UNKNOWN_TOPIC_ID);
        // A second change of the same partition would ignore the first, which is not in the image yet.
        if (seen.has(`${topicId}:${partitionIndex}`)) return refused(partitionIndex, Errors.INVALID_REQUEST);
        seen.add(`${topicId}:${partitionIndex}`);
        return alterOne(context, changer, { leaderId: leader.id, topic, request: partition, records });
      }),
    };
  });
  return separately({ throttleTimeMs: 0, errorCode: Errors.NONE, topics }, records);
}

interface One {
  readonly leaderId: NodeId;
  readonly topic: TopicImage;
  readonly request: PartitionRequest;
  /** Receives the record of the change. */
  readonly records: MetadataRecord[];
}

function alterOne(
  context: ControllerContext,
  changer: PartitionChanger,
  { leaderId, topic, request, records }: One,
): PartitionResponse {
  const index = asPartitionIndex(request.partitionIndex);
  const partition = topic.partitions[index];
  if (partition === undefined) return refused(index, Errors.UNKNOWN_TOPIC_OR_PARTITION);
  const members = membersOf(request);
  const change: Change = { leaderId, partition, request, members };
  const error = checkEpochs(change) ?? checkMembers(change) ?? checkEligible(context, members);
  // The leader goes on without a refused replica. A delayed copy of its request must not add that once it is unfenced.
  if (error === Errors.INELIGIBLE_REPLICA && addsFenced(context, change))
    records.push(metadataRecord('PartitionChangeRecord', 0, unchanged({ topicId: topic.id, index })));
  if (error !== undefined) return refused(index, error);
  const place = { topic, index, partition };
  if (members.some(({ id }) => !partition.isr.includes(id) && changer.isKeptOut(place, id))) {
    return refused(index, Errors.INELIGIBLE_REPLICA);
  }
  const record = changer.change(place, {
    isr: members.map(member => member.id),
    leaderRecoveryState: request.leaderRecoveryState as LeaderRecoveryState,
  });
  if (record?.type !== 'PartitionChangeRecord') return accepted(index, partition);
  records.push(record);
  const { leader } = record.value;
  // The change completed a reassignment that removed this leader. It gets the new state from the metadata.
  if (leader !== NO_LEADER_CHANGE && leader !== leaderId) return refused(index, Errors.NEW_LEADER_ELECTED);
  return accepted(index, partition.merge(record.value));
}

function membersOf({ newIsr, newIsrWithEpochs }: PartitionRequest): Member[] {
  // Requests before version 3 have no broker epochs.
  if (newIsr.length > 0) return asNodes(newIsr).map(id => ({ id, epoch: UNKNOWN_EPOCH }));
  return newIsrWithEpochs.map(member => ({ id: asNodeId(member.brokerId), epoch: member.brokerEpoch }));
}

/** Checks that the leader knows the partition's current state. */
function checkEpochs({ leaderId, partition, request }: Change): ErrorCode | undefined {
  // The leader has newer metadata than this node. So another node is the active controller by now.
  if (request.leaderEpoch > partition.leaderEpoch) return Errors.NOT_CONTROLLER;
  if (request.partitionEpoch > partition.partitionEpoch) return Errors.NOT_CONTROLLER;
  if (request.leaderEpoch < partition.leaderEpoch) return Errors.FENCED_LEADER_EPOCH;
  if (leaderId !== partition.leader) return Errors.INVALID_REQUEST;
  return request.partitionEpoch < partition.partitionEpoch ? Errors.INVALID_UPDATE_VERSION : undefined;
}

function checkMembers({ partition, request, members }: Change): ErrorCode | undefined {
  const ids = members.map(member => member.id);
  const isValid =
    new Set(ids).size === ids.length &&
    ids.every(id => partition.replicas.includes(id)) &&
    ids.includes(partition.leader);
  if (!isValid) return Errors.INVALID_REQUEST;
  const state = request.leaderRecoveryState;
  if (state !== 0 && state !== 1) return Errors.INVALID_REQUEST;
  const isRecovering = state === 1;
  // A leader that recovers is the only in-sync replica, and one that has recovered can't start again.
  if (isRecovering && ids.length > 1) return Errors.INVALID_REQUEST;
  return isRecovering && partition.leaderRecoveryState === 0 ? Errors.INVALID_REQUEST : undefined;
}

/**
 * Only active brokers may be in sync, and only with the epoch that the leader has seen: a newer process may lack
 * records.
 */
function checkEligible({ image }: ControllerContext, members: readonly Member[]): ErrorCode | undefined {
  const isEligible = ({ id, epoch }: Member) => {
    const broker = image.cluster.brokers.get(id);
    if (broker === undefined || broker.fenced || broker.inControlledShutdown) return false;
    return epoch === UNKNOWN_EPOCH || epoch === broker.epoch;
  };
  return members.every(isEligible) ? undefined : Errors.INELIGIBLE_REPLICA;
}

function addsFenced({ image }: ControllerContext, { members, partition }: Change): boolean {
  return members.some(({ id }) => !partition.isr.includes(id) && image.cluster.brokers.get(id)?.fenced);
}

function refused(partitionIndex: number, errorCode: ErrorCode): PartitionResponse {
  return { partitionIndex, errorCode, leaderId: 0, leaderEpoch: 0, isr: [], partitionEpoch: 0 };
}

function accepted(partitionIndex: number, partition: PartitionRegistration): PartitionResponse {
  return {
    partitionIndex,
    errorCode: Errors.NONE,
    leaderId: partition.leader,
    leaderEpoch: partition.leaderEpoch,
    isr: partition.isr,
    leaderRecoveryState: partition.leaderRecoveryState,
    partitionEpoch: partition.partitionEpoch,
    hasEligibleReplicas: partition.elr.length > 0,
  };
}
