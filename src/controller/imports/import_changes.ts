import type { ImportAnswer, ImportRequest } from '../../messages/imports/import_calls.ts';
import { findIncapableNode } from '../../metadata/capabilities.ts';
import { EffectiveSettings } from '../../metadata/effective_settings.ts';
import { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import { type MetadataRecord, metadataRecord } from '../../metadata/metadata_record.ts';
import { topicConfigRecord } from '../../metadata/stored_record.ts';
import { importOf, lastImportOf } from '../../metadata/topic_import.ts';
import { assert } from '../../model/assert.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asLeaderEpoch, asPartitionIndex } from '../../model/ids.ts';
import { MAX_METADATA_BATCH_RECORDS } from '../../model/limits.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import type { ReceivedImportCall } from '../../peers/calls/import_calls.ts';
import {
  encodeImportStatus,
  IMPORT_STATUS_KEY,
  type ImportStatus,
  whyReadOnly,
} from '../../settings/import_status.ts';
import type { ControllerContext } from '../controller_context.ts';
import { atomically, type Decision, separately } from '../decision.ts';
import { addStoredUsers } from '../security/scram_alterations.ts';
import { createTopics } from '../topics/topic_creation.ts';

/* The controller's part of an import: the changes of a topic's import status. Each of them can be repeated. */

const MAX_OWNER_LENGTH = 300;
/** The source's counters are followed up to half of their range, so that this cluster's never overflow. */
const MAX_SOURCE_EPOCH = 2 ** 30;
const MAX_SOURCE_PRODUCER_ID = 2n ** 62n;

type Records = MetadataRecord[] | Failure;
type Fields<Name extends keyof ImportRequest = never> = Pick<ImportRequest, 'owner' | 'topic' | Name>;

export function changeImport(
  context: ControllerContext,
  request: ReceivedImportCall<'toController'>,
): Decision<ImportAnswer> | Failure {
  const decided = (records: Records) =>
    failed(records)
      ? records
      : atomically({}, [...skipProducerIds(context, request.sourceProducerId), ...records]);
  switch (request.operation) {
    case 'create':
      return decided(createImported(context, request));
    case 'adopt':
      return decided(adoptTopic(context, request));
    case 'seal':
      return decided(beginSeal(context, request));
    case 'addUsers':
      return decided(addStoredUsers(context, request.users));
    case 'open':
      return separately({}, openSealed(context, request));
  }
}

function statusRecord(topic: string, status: ImportStatus): MetadataRecord {
  return topicConfigRecord(topic, IMPORT_STATUS_KEY, encodeImportStatus(status));
}

function checkNewImport(
  { image, voterIds }: ControllerContext,
  { owner, topic }: Fields,
): Failure | undefined {
  if (owner === '' || owner.length > MAX_OWNER_LENGTH)
    return new Failure(
      Errors.INVALID_REQUEST,
      `The name of an import must have 1 to ${MAX_OWNER_LENGTH} characters`,
    );
  if (isInternalTopic(topic))
    return new Failure(Errors.INVALID_TOPIC_EXCEPTION, `${topic} is the name of an internal topic`);
  // A voter that has not registered yet runs the release of its broker, if it is one.
  const scope = { voterIds: voterIds.filter(id => !image.cluster.brokers.has(id)) };
  const tooOld = findIncapableNode(image.cluster, 'imports', scope);
  return tooOld === undefined ? undefined : new Failure(Errors.UNSUPPORTED_VERSION, tooOld);
}

/** Creates a topic with its status. It gets no more replicas than the cluster has brokers. */
export function createImported(
  context: ControllerContext,
  request: Fields<'configs' | 'partitionCount' | 'replicationFactor'> & Partial<Fields<'inherited'>>,
): Records {
  const { image } = context;
  const { owner, topic, partitionCount } = request;
  if (importOf(image.configs, topic)?.owner === owner) return [];
  const refused = checkNewImport(context, request);
  if (refused !== undefined) return refused;
  const here = EffectiveSettings.in(context);
  const inherited = new Set(request.inherited);
  const asked = {
    name: topic,
    numPartitions: partitionCount,
    replicationFactor: Math.min(request.replicationFactor, image.cluster.brokers.size),
    assignments: [],
    configs: request.configs.filter(
      ({ name, value }) =>
        name !== IMPORT_STATUS_KEY && !(inherited.has(name) && here.isDefault(name, value)),
    ),
  };
  if (partitionCount > MAX_METADATA_BATCH_RECORDS)
    return new Failure(
      Errors.POLICY_VIOLATION,
      `Cannot create topic ${topic} with more than ${MAX_METADATA_BATCH_RECORDS} partitions`,
    );
  const { response, records } = createTopics(
    context,
    { topics: [asked], validateOnly: false },
    () => undefined,
  );
  const { errorCode, errorMessage } = response.topics[0]!;
  if (errorCode !== Errors.NONE) return new Failure(errorCode as ErrorCode, errorMessage ?? '');
  assert(
    records.some(({ type }) => type === 'TopicRecord'),
    'an import would take over a topic that it has not created',
  );
  return [...records, statusRecord(topic, { state: 'importing', epoch: -1, owner })];
}

/** Gives an existing topic the status of an import. Its records stay. */
export function adoptTopic(context: ControllerContext, { owner, topic }: Fields): Records {
  const { configs, topics } = context.image;
  if (topics.byName(topic) === undefined)
    return new Failure(Errors.UNKNOWN_TOPIC_OR_PARTITION, `There is no topic ${topic}`);
  const status = lastImportOf(configs, topic);
  if (status?.state === 'importing' && status.owner === owner) return [];
  if (status !== undefined && status.state !== 'sealed')
    return new Failure(Errors.POLICY_VIOLATION, whyReadOnly(topic, status));
  return (
    checkNewImport(context, { owner, topic }) ?? [
      statusRecord(topic, { state: 'importing', epoch: status?.epoch ?? -1, owner }),
    ]
  );
}

/** Ends the appends. The brokers then seal the logs. */
export function beginSeal(
  { image }: ControllerContext,
  { owner, topic, sourceEpoch }: Fields<'sourceEpoch'>,
): Records {
  const status = lastImportOf(image.configs, topic);
  if (status?.owner !== owner)
    return new Failure(Errors.POLICY_VIOLATION, `Topic ${topic} is not imported by ${owner}`);
  if (status.state !== 'importing') return [];
  // Each seal of a topic has a higher epoch, so that a late call of an earlier one can't open it.
  const epoch = Math.max(status.epoch + 1, Math.min(sourceEpoch, MAX_SOURCE_EPOCH));
  return [statusRecord(topic, { state: 'sealing', epoch, owner })];
}

/** Keeps new producers from getting the ids of the source's producers, which may connect without a restart. */
export function skipProducerIds({ image }: ControllerContext, highest: bigint): MetadataRecord[] {
  if (highest < image.nextProducerId || highest > MAX_SOURCE_PRODUCER_ID) return [];
  return [
    metadataRecord('ProducerIdsRecord', 0, { brokerId: -1, brokerEpoch: -1n, nextProducerId: highest + 1n }),
  ];
}

/** Raises the leader epochs above the source's, and then allows writes. */
function openSealed({ image, metadataVersion }: ControllerContext, request: ImportRequest): MetadataRecord[] {
  const topic = image.topics.byName(request.topic);
  const status = importOf(image.configs, request.topic);
  if (topic?.id !== request.topicId || status?.state !== 'sealing' || status.epoch !== request.sourceEpoch)
    return [];
  const epoch = topic.partitions.reduce((most, { leaderEpoch }) => Math.max(most, leaderEpoch), status.epoch);
  const partitions = topic.partitions.map((partition, index) =>
    new PartitionRegistration({
      ...partition,
      leaderEpoch: asLeaderEpoch(epoch + 1),
      partitionEpoch: partition.partitionEpoch + 1,
    }).toRecord(topic.id, asPartitionIndex(index), metadataVersion),
  );
  return [...partitions, statusRecord(topic.name, { state: 'sealed', epoch, owner: status.owner })];
}
