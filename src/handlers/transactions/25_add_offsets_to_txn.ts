import { partitionOf } from '../../coordinator/partition_of.ts';
import type { AddOffsetsToTxn, AddOffsetsToTxnRequest } from '../../messages/25_add_offsets_to_txn.ts';
import { Errors } from '../../model/error_codes.ts';
import { asProducerEpoch, asProducerId } from '../../model/ids.ts';
import { GROUP_OFFSETS_TOPIC } from '../../model/topic_name.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import { FIRST_VERSION_WITH_FENCED, producerError } from './transactional_errors.ts';

type Response = MessageInput<(typeof AddOffsetsToTxn)['response']>;

/** Adds the partition that holds a group's offsets to a transaction. */
export async function handleAddOffsetsToTxn(
  { groupId, producerEpoch, producerId, transactionalId }: AddOffsetsToTxnRequest,
  { apiVersion }: RequestContext,
  { autoTopics, metadata, transactions }: Services<'autoTopics' | 'metadata' | 'transactions'>,
): Promise<Response> {
  if (transactionalId === '') return { throttleTimeMs: 0, errorCode: Errors.INVALID_REQUEST };
  // The first offsets of a cluster may be committed in a transaction.
  if (metadata.image.topics.byName(GROUP_OFFSETS_TOPIC) === undefined)
    await autoTopics.create([GROUP_OFFSETS_TOPIC]);
  const count = metadata.image.topics.byName(GROUP_OFFSETS_TOPIC)?.partitions.length;
  if (count === undefined) return { throttleTimeMs: 0, errorCode: Errors.COORDINATOR_NOT_AVAILABLE };
  const producer = { producerId: asProducerId(producerId), producerEpoch: asProducerEpoch(producerEpoch) };
  const partitions = new Map([[GROUP_OFFSETS_TOPIC, new Set([partitionOf(groupId, count)])]]);
  const failure = await transactions.add(transactionalId, producer, partitions, 'v1');
  const errorCode =
    failure === undefined ? Errors.NONE : producerError(failure.code, apiVersion, FIRST_VERSION_WITH_FENCED);
  return { throttleTimeMs: 0, errorCode };
}
