import type {
  DescribeTransactions,
  DescribeTransactionsRequest,
} from '../../messages/65_describe_transactions.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { type Access, accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

type Response = MessageInput<(typeof DescribeTransactions)['response']>;
type Described = Response['transactionStates'][number];

/** Describes the latest transactions of transactional ids (KIP-664). */
export async function handleDescribeTransactions(
  { transactionalIds }: DescribeTransactionsRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'transactions'>,
): Promise<Response> {
  const access = accessOf(context, services);
  const transactionStates = await Promise.all(transactionalIds.map(id => describe(id, access, services)));
  return { throttleTimeMs: 0, transactionStates };
}

async function describe(
  transactionalId: string,
  access: Access,
  { transactions }: Services<'transactions'>,
): Promise<Described> {
  const denied = access.check('DESCRIBE TransactionalId', transactionalId);
  if (denied !== undefined) return unknown(transactionalId, denied.code);
  if (transactionalId === '') return unknown(transactionalId, Errors.INVALID_REQUEST);
  const described = await transactions.describe(transactionalId);
  if (failed(described)) return unknown(transactionalId, described.code);
  const { partitions, producerEpoch, producerId, startedMs, state, timeoutMs } = described;
  return {
    errorCode: Errors.NONE,
    transactionalId,
    transactionState: state,
    transactionTimeoutMs: timeoutMs,
    transactionStartTimeMs: BigInt(startedMs),
    producerId,
    producerEpoch,
    topics: [...partitions]
      .filter(([topic]) => access.allows('DESCRIBE Topic', topic))
      .map(([topic, indexes]) => ({ topic, partitions: [...indexes] })),
  };
}

const unknown = (transactionalId: string, errorCode: ErrorCode): Described => ({
  errorCode,
  transactionalId,
  transactionState: '',
  transactionTimeoutMs: 0,
  transactionStartTimeMs: 0n,
  producerId: 0n,
  producerEpoch: 0,
  topics: [],
});
