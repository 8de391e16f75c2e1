import type { ListTransactions, ListTransactionsRequest } from '../../messages/66_list_transactions.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { TRANSACTION_STATES, type Transaction } from '../../transaction/transaction.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

type Response = MessageInput<(typeof ListTransactions)['response']>;

/** Kafka's other states: a filter can have them, but no transaction is listed with them. */
const NEVER_SHOWN = ['Dead', 'PrepareEpochFence'];

/**
 * Lists the transactional ids that this broker coordinates, that match the filters and that the client may describe
 * (KIP-664).
 */
export async function handleListTransactions(
  { durationFilter, producerIdFilters, stateFilters, transactionalIdPattern }: ListTransactionsRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'clock' | 'transactions'>,
): Promise<Response> {
  const { clock, transactions } = services;
  const known: readonly string[] = [...TRANSACTION_STATES, ...NEVER_SHOWN];
  const unknownStateFilters = stateFilters.filter(state => !known.includes(state));
  const listed = await transactions.list();
  if (failed(listed)) {
    return { throttleTimeMs: 0, errorCode: listed.code, unknownStateFilters: [], transactionStates: [] };
  }
  let matches = (_id: string) => true;
  if (transactionalIdPattern !== null && transactionalIdPattern !== '') {
    const { RE2JS } = await import('re2js');
    try {
      const pattern = RE2JS.compile(transactionalIdPattern);
      matches = id => pattern.matches(id);
    } catch {
      const errorCode = Errors.INVALID_REGULAR_EXPRESSION;
      return { throttleTimeMs: 0, errorCode, unknownStateFilters: [], transactionStates: [] };
    }
  }
  const access = accessOf(context, services);
  const nowMs = clock.nowMs();
  const isLongEnough = ({ startedMs }: Transaction) =>
    durationFilter < 0n || (startedMs >= 0 && nowMs - startedMs > Number(durationFilter));
  const transactionStates = listed
    .filter(
      ({ id, transaction }) =>
        (stateFilters.length === 0 || stateFilters.includes(transaction.state)) &&
        (producerIdFilters.length === 0 || producerIdFilters.includes(transaction.producerId)) &&
        isLongEnough(transaction) &&
        matches(id) &&
        access.allows('DESCRIBE TransactionalId', id),
    )
    .map(({ id, transaction: { producerId, state } }) => ({
      transactionalId: id,
      producerId,
      transactionState: state,
    }));
  return { throttleTimeMs: 0, errorCode: Errors.NONE, unknownStateFilters, transactionStates };
}
