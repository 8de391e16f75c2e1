import type {
  AddPartitionsToTxn,
  AddPartitionsToTxnRequest,
} from '../../messages/24_add_partitions_to_txn.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asProducerEpoch, asProducerId } from '../../model/ids.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { ProducerIdAndEpoch } from '../../transaction/producer_start.ts';
import type { PartitionsByTopic } from '../../transaction/transaction.ts';
import { type Access, accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import { FIRST_VERSION_WITH_FENCED, producerError } from './transactional_errors.ts';

type Response = MessageInput<(typeof AddPartitionsToTxn)['response']>;
type Topics = AddPartitionsToTxnRequest['v3AndBelowTopics'];
type TopicResults = Response['resultsByTopicV3AndBelow'];
type TransactionResult = Response['resultsByTransaction'][number];

/** From this version on, only brokers send this request, when a producer has written to the partitions. */
const FIRST_BROKER_VERSION = 4;

/** Adds partitions to a transaction, or checks that they belong to it. */
export async function handleAddPartitionsToTxn(
  request: AddPartitionsToTxnRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'metadata' | 'transactions'>,
): Promise<Response> {
  const access = accessOf(context, services);
  if (context.apiVersion >= FIRST_BROKER_VERSION) {
    const denied = access.check('CLUSTER_ACTION Cluster');
    if (denied !== undefined) {
      const { code: errorCode } = denied;
      return { throttleTimeMs: 0, errorCode, resultsByTransaction: [], resultsByTopicV3AndBelow: [] };
    }
    const resultsByTransaction = await Promise.all(request.transactions.map(each => admit(each, services)));
    return { throttleTimeMs: 0, resultsByTransaction, resultsByTopicV3AndBelow: [] };
  }
  const topics = request.v3AndBelowTopics;
  const results = await addForClient(request, { access, apiVersion: context.apiVersion }, services);
  return {
    throttleTimeMs: 0,
    resultsByTransaction: [],
    resultsByTopicV3AndBelow: resultsOf(topics, results),
  };
}

type CodeOf = (topic: string, partition: number) => ErrorCode;

async function addForClient(
  request: AddPartitionsToTxnRequest,
  { access, apiVersion }: { readonly access: Access; readonly apiVersion: number },
  { metadata, transactions }: Services<'metadata' | 'transactions'>,
): Promise<CodeOf> {
  const { v3AndBelowProducerEpoch, v3AndBelowProducerId, v3AndBelowTopics, v3AndBelowTransactionalId } =
    request;
  const denied = access.check('WRITE TransactionalId', v3AndBelowTransactionalId);
  if (denied !== undefined) return () => denied.code;
  const problemOf: CodeOf = (topic, partition) => {
    // Only nodes write to internal topics.
    if (isInternalTopic(topic)) return Errors.TOPIC_AUTHORIZATION_FAILED;
    const isKnown = () => metadata.image.topics.byName(topic)?.partitions[partition] !== undefined;
    return (
      access.check('WRITE Topic', topic)?.code ??
      (isKnown() ? Errors.NONE : Errors.UNKNOWN_TOPIC_OR_PARTITION)
    );
  };
  // If one partition is refused, none is added.
  const isRefused = ({ name, partitions }: Topics[number]) =>
    partitions.some(each => problemOf(name, each) !== Errors.NONE);
  if (v3AndBelowTopics.some(isRefused)) {
    return (topic, partition) => problemOf(topic, partition) || Errors.OPERATION_NOT_ATTEMPTED;
  }
  if (v3AndBelowTransactionalId === '') return () => Errors.INVALID_REQUEST;
  const producer = identity(v3AndBelowProducerId, v3AndBelowProducerEpoch);
  const added = await transactions.add(v3AndBelowTransactionalId, producer, byTopic(v3AndBelowTopics), 'v1');
  const code =
    added === undefined ? Errors.NONE : producerError(added.code, apiVersion, FIRST_VERSION_WITH_FENCED);
  return () => code;
}

async function admit(
  {
    producerEpoch,
    producerId,
    topics,
    transactionalId,
    verifyOnly,
  }: AddPartitionsToTxnRequest['transactions'][number],
  { transactions }: Services<'transactions'>,
): Promise<TransactionResult> {
  const producer = identity(producerId, producerEpoch);
  const partitions = byTopic(topics);
  let answered: ReadonlyMap<string, Failure> | Failure | undefined;
  if (verifyOnly) answered = await transactions.verify(transactionalId, producer, partitions);
  else answered = await transactions.add(transactionalId, producer, partitions, 'v2');
  const codeOf: CodeOf = (topic, partition) => {
    if (answered === undefined) return Errors.NONE;
    return failed(answered) ? answered.code : (answered.get(`${topic}-${partition}`)?.code ?? Errors.NONE);
  };
  return { transactionalId, topicResults: resultsOf(topics, codeOf) };
}

const identity = (producerId: bigint, producerEpoch: number): ProducerIdAndEpoch => ({
  producerId: asProducerId(producerId),
  producerEpoch: asProducerEpoch(producerEpoch),
});

function byTopic(topics: Topics): PartitionsByTopic {
  const partitions = new Map<string, Set<number>>();
  for (const { name, partitions: indexes } of topics) {
    partitions.set(name, new Set([...(partitions.get(name) ?? []), ...indexes]));
  }
  return partitions;
}

function resultsOf(topics: Topics, codeOf: CodeOf): TopicResults {
  return topics.map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map(partitionIndex => ({
      partitionIndex,
      partitionErrorCode: codeOf(name, partitionIndex),
    })),
  }));
}
