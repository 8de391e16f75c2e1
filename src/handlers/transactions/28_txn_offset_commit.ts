import { coordinatorFailure } from '../../coordinator/coordinator_failure.ts';
import type { TransactionOrigin } from '../../coordinator/coordinator_shard.ts';
import { partitionOf } from '../../coordinator/partition_of.ts';
import type { TxnOffsetCommit, TxnOffsetCommitRequest } from '../../messages/28_txn_offset_commit.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asProducerEpoch, asProducerId } from '../../model/ids.ts';
import { GROUP_OFFSETS_TOPIC } from '../../model/topic_name.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Refuse } from '../api_handler.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { findPartition } from '../find_partition.ts';
import { commitKnownOffsets, refuseTopics } from '../groups/known_offsets.ts';
import type { RequestContext } from '../request_context.ts';
import { admitTransaction } from './transaction_admission.ts';

type Uses = Services<'authorizer' | 'groups' | 'metadata' | 'replicas' | 'settings' | 'transactionGate'>;

type Response = MessageInput<(typeof TxnOffsetCommit)['response']>;

/** From this version on, the commit itself adds the offsets' partition to the transaction (KIP-890). */
const FIRST_VERSION_OF_V2 = 5;
/** The first version whose clients know TRANSACTION_ABORTABLE. */
const FIRST_VERSION_WITH_ABORTABLE = 4;
/** From this version on, requests name topics by id. */
const FIRST_VERSION_WITH_IDS = 6;
/** The first version whose clients know COORDINATOR_LOAD_IN_PROGRESS. */
const FIRST_VERSION_WITH_LOADING = 2;
const NO_SEQUENCE = -1;

export const refuseTxnOffsetCommit: Refuse<typeof TxnOffsetCommit> = ({ topics }, failure) => ({
  throttleTimeMs: 0,
  topics: refuseTopics(topics, failure),
});

/** Stores offsets of a group that take effect when the producer's transaction commits. */
export async function handleTxnOffsetCommit(
  request: TxnOffsetCommitRequest,
  context: RequestContext,
  services: Uses,
): Promise<Response> {
  const { apiVersion } = context;
  const commit = async (topics: TxnOffsetCommitRequest['topics']) => {
    const transaction = await admit(request, apiVersion, services);
    const committed = failed(transaction)
      ? transaction
      : await services.groups.commitInTransaction({ ...request, topics }, { apiVersion, transaction });
    return failed(committed)
      ? new Failure(errorForClient(committed, apiVersion), committed.message)
      : committed;
  };
  const byId = apiVersion >= FIRST_VERSION_WITH_IDS;
  const topics = await commitKnownOffsets(request.topics, {
    byId,
    image: services.metadata.image,
    access: accessOf(context, services),
    commit,
  });
  return { throttleTimeMs: 0, topics };
}

async function admit(
  { groupId, producerEpoch, producerId, transactionalId }: TxnOffsetCommitRequest,
  apiVersion: number,
  services: Uses,
): Promise<TransactionOrigin | Failure> {
  if (groupId === '') {
    return new Failure(
      Errors.INVALID_GROUP_ID,
      'The group id is empty: a transaction needs the id of a group',
    );
  }
  const count = services.metadata.image.topics.byName(GROUP_OFFSETS_TOPIC)?.partitions.length ?? 0;
  const partition =
    count === 0 ? undefined : findPartition(GROUP_OFFSETS_TOPIC, partitionOf(groupId, count), services);
  if (partition === undefined || failed(partition)) {
    return new Failure(Errors.NOT_COORDINATOR, `This broker does not coordinate the group "${groupId}"`);
  }
  const producer = { producerId: asProducerId(producerId), producerEpoch: asProducerEpoch(producerEpoch) };
  const protocol = apiVersion >= FIRST_VERSION_OF_V2 ? 'v2' : 'v1';
  const write = { ...producer, transactionalId, protocol, baseSequence: NO_SEQUENCE } as const;
  const guard = await admitTransaction(partition, write, services);
  return failed(guard) ? guard : { ...producer, guard };
}

function errorForClient(failure: Failure, apiVersion: number): ErrorCode {
  const { code } = failure;
  switch (code) {
    case Errors.COORDINATOR_LOAD_IN_PROGRESS:
      return apiVersion < FIRST_VERSION_WITH_LOADING ? Errors.COORDINATOR_NOT_AVAILABLE : code;
    case Errors.PRODUCER_FENCED:
      return Errors.INVALID_PRODUCER_EPOCH;
    case Errors.TRANSACTION_ABORTABLE:
      return apiVersion < FIRST_VERSION_WITH_ABORTABLE ? Errors.INVALID_TXN_STATE : code;
    // The transaction coordinator did not answer. Clients retry after COORDINATOR_LOAD_IN_PROGRESS.
    case Errors.NETWORK_EXCEPTION:
    case Errors.REQUEST_TIMED_OUT:
    case Errors.CONCURRENT_TRANSACTIONS:
      return Errors.COORDINATOR_LOAD_IN_PROGRESS;
    default:
      return coordinatorFailure(failure).code;
  }
}
