import type { ListTransactions, ListTransactionsRequest } from '../../messages/66_list_transactions.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { Pacer } from '../../model/pacer.ts';
import { patternSizeProblem } from '../../model/pattern_size.ts';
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
    const errorCode = Errors.INVALID_REGULAR_EXPRESSION;
    const invalid = { throttleTimeMs: 0, errorCode, unknownStateFilters: [], transactionStates: [] };
    if (patternSizeProblem(transactionalIdPattern) !== undefined) return invalid;
    try {
      const pattern = RE2JS.compile(transactionalIdPattern);
      matches = id => pattern.matches(id);
    } catch {
      return invalid;
    }
  }
  const access = accessOf(context, services);
  const nowMs = clock.nowMs();
  const isLongEnough = ({ startedMs }: Transaction) =>
    durationFilter < 0n || (startedMs >= 0 && nowMs - startedMs > Number(durationFilter));
  const states = new Set(stateFilters);
  const producerIds = new Set(producerIdFilters);
  const pacer = new Pacer(clock);
  const transactionStates: Response['transactionStates'][number][] = [];
  for (const { id, transaction } of listed) {
    const { producerId, state } = transaction;
    const isWanted =
      (states.size === 0 || states.has(state)) &&
      (producerIds.size === 0 || producerIds.has(producerId)) &&
      isLongEnough(transaction) &&
      matches(id) &&
      access.allows('DESCRIBE TransactionalId', id);
    if (isWanted) transactionStates.push({ transactionalId: id, producerId, transactionState: state });
    if (pacer.isDue) await pacer.rest();
  }
  return { throttleTimeMs: 0, errorCode: Errors.NONE, unknownStateFilters, transactionStates };
}
