import type { EndTxn, EndTxnRequest } from '../../messages/26_end_txn.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { asProducerEpoch, asProducerId } from '../../model/ids.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import { FIRST_VERSION_WITH_FENCED, producerError } from './transactional_errors.ts';

type Response = MessageInput<(typeof EndTxn)['response']>;

/** From this version on, the producer epoch rises with every transaction (KIP-890). */
const FIRST_VERSION_OF_V2 = 5;

/** Commits or aborts a transaction. Responds when the decision is committed; the partitions get their markers later. */
export async function handleEndTxn(
  { committed, producerEpoch, producerId, transactionalId }: EndTxnRequest,
  { apiVersion }: RequestContext,
  { transactions }: Services<'transactions'>,
): Promise<Response> {
  if (transactionalId === '') return { throttleTimeMs: 0, errorCode: Errors.INVALID_REQUEST };
  const request = {
    producerId: asProducerId(producerId),
    producerEpoch: asProducerEpoch(producerEpoch),
    isCommit: committed,
  };
  const isV2 = apiVersion >= FIRST_VERSION_OF_V2;
  const ended = await transactions.end(transactionalId, request, isV2 ? 'v2' : 'v1');
  if (failed(ended)) {
    return { throttleTimeMs: 0, errorCode: producerError(ended.code, apiVersion, FIRST_VERSION_WITH_FENCED) };
  }
  return { throttleTimeMs: 0, errorCode: Errors.NONE, ...(isV2 && ended) };
}
