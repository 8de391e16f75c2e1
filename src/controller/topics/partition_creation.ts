import { coordinatorKindOf } from '../../coordinator/coordinator_kinds.ts';
import type {
  CreatePartitionsRequest,
  CreatePartitionsResponse,
} from '../../messages/37_create_partitions.ts';
import type { TopicImage } from '../../metadata/image/topics_image.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { isMirrored } from '../../metadata/mirror_rules.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import type { NodeId } from '../../model/ids.ts';
import { MAX_METADATA_BATCH_RECORDS } from '../../model/limits.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { ControllerContext } from '../controller_context.ts';
import { atomically, type Decision } from '../decision.ts';
import { asNodes } from '../partitions/partition_change.ts';
import type { StepRules } from '../request_steps.ts';
import { checkReplicas } from './manual_assignment.ts';
import type { ChargeMutations } from './mutation_charge.ts';
import { newPartitions, placePartitions } from './new_partitions.ts';
import { protectCatalog } from './tier_rules.ts';

type TopicRequest = CreatePartitionsRequest['topics'][number];

export const MORE_PARTITIONS: StepRules<CreatePartitionsRequest, 'topics', 'results'> = {
  entriesIn: 'topics',
  resultsIn: 'results',
  keyOf: topic => topic.name,
  sizeOf: ({ name, count }, { image }) => {
    const added = count - (image.topics.byName(name)?.partitions.length ?? count);
    // A topic that asks for too many partitions is refused by itself and must not fail the whole request.
    return added > MAX_METADATA_BATCH_RECORDS ? 1 : added;
  },
  maxSize: MAX_METADATA_BATCH_RECORDS,
};

/** Adds partitions to topics. */
export function createPartitions(
  context: ControllerContext,
  request: CreatePartitionsRequest,
  charge: ChargeMutations,
): Decision<MessageInput<typeof CreatePartitionsResponse>> {
  const records: MetadataRecord[] = [];
  const byName = groupBy(request.topics, topic => topic.name);
  const results = Array.from(byName, ([name, asked]) => {
    const created =
      asked.length > 1
        ? new Failure(Errors.INVALID_REQUEST, `The topic ${name} is in the request ${asked.length} times`)
        : (checkNotMirrored(context, name) ?? addPartitions(context, asked[0]!, charge));
    if (failed(created)) return { name, errorCode: created.code, errorMessage: created.message };
    for (const record of created) records.push(record);
    return { name, errorCode: Errors.NONE, errorMessage: null };
  });
  return atomically({ throttleTimeMs: 0, results }, request.validateOnly ? [] : records);
}

function checkNotMirrored({ image }: ControllerContext, name: string): Failure | undefined {
  const entry = image.configs.mirrors.topics.get(name);
  if (entry === undefined || !isMirrored(image, entry)) return undefined;
  return new Failure(
    Errors.POLICY_VIOLATION,
    `Topic ${name} belongs to the mirror ${entry.mirror}: add the partitions at the source`,
  );
}

function protectCoordinator(name: string): Failure | undefined {
  if (coordinatorKindOf(name) === undefined) return undefined;
  return new Failure(
    Errors.POLICY_VIOLATION,
    `Coordinators find their state in ${name} by the number of its partitions, and would lose most of the state with more. To spread the load, reassign the partitions that it has`,
  );
}

export function addPartitions(
  context: ControllerContext,
  request: TopicRequest,
  charge: ChargeMutations,
): MetadataRecord[] | Failure {
  const topic = context.image.topics.byName(request.name);
  if (topic === undefined) {
    return new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, `There is no topic ${request.name}`);
  }
  const needed =
    protectCoordinator(topic.name) ?? protectCatalog(context.image, topic.name, 'add partitions to');
  if (needed !== undefined) return needed;
  const existing = topic.partitions.length;
  if (request.count <= existing) {
    return new Failure(
      Errors.INVALID_PARTITIONS,
      `Topic ${topic.name} has ${existing} partitions, so ${request.count} adds none: partitions cannot be removed`,
    );
  }
  const added = request.count - existing;
  if (added > MAX_METADATA_BATCH_RECORDS) {
    return new Failure(
      Errors.POLICY_VIOLATION,
      `Cannot add ${added} partitions at once: ${MAX_METADATA_BATCH_RECORDS} is the limit`,
    );
  }
  const replicationFactor = topic.partitions[0]!.targetReplicas.length;
  const replicas =
    request.assignments === null
      ? placePartitions(context, added, replicationFactor, topic.partitions)
      : assigned(context, topic, added, request.assignments);
  if (failed(replicas)) return replicas;
  const refused = charge(added);
  if (refused !== undefined) return refused;
  return newPartitions(context, topic.id, existing, replicas);
}

function assigned(
  { image }: ControllerContext,
  topic: TopicImage,
  added: number,
  assignments: NonNullable<TopicRequest['assignments']>,
): NodeId[][] | Failure {
  const existing = topic.partitions.length;
  if (assignments.length !== added) {
    return new Failure(
      Errors.INVALID_REPLICA_ASSIGNMENT,
      `The request adds ${added} partitions to topic ${topic.name}, but assigns replicas for ${assignments.length}`,
    );
  }
  const replicasOf: NodeId[][] = [];
  for (const [position, { brokerIds }] of assignments.entries()) {
    const replicas = asNodes(brokerIds);
    const what = `Cannot create partition ${topic.name}-${existing + position}`;
    const factor = topic.partitions[0]!.targetReplicas.length;
    const refused = checkReplicas(what, replicas, image.cluster.brokers, factor);
    if (refused !== undefined) return refused;
    replicasOf.push(replicas);
  }
  return replicasOf;
}
