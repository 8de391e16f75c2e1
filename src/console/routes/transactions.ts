import { type Context, Hono } from 'hono';
import {
  type DescribedTransaction,
  describeTransaction,
  describeTransactions,
  type ListedTransaction,
} from '../../client/admin/transactions.ts';
import { shellWord } from '../../monitor/alerts/rules/shell_word.ts';
import { TRANSACTION_STATES } from '../../transaction/transaction.ts';
import type { Page } from '../api/common.ts';
import type { Transaction, TransactionDetails } from '../api/transactions.ts';
import type { ConsoleServices } from '../console_services.ts';
import { needs } from '../needs.ts';
import { listRequest, pageOf } from '../page_of.ts';
import { orRefuse } from '../refusal.ts';
import { RequestFields } from '../request_fields.ts';
import { hasRight } from '../visitor.ts';

const ALL = 'all';

/** `/api/v1/transactions`: transactional ids and their transactions. */
export function transactionRoutes(services: ConsoleServices): Hono {
  return new Hono()
    .get('/api/v1/transactions', needs('viewer', 'by resource'), async context =>
      context.json(await list(services, context)),
    )
    .get('/api/v1/transactions/:id', needs('viewer', 'DESCRIBE TransactionalId'), async context =>
      context.json(await describe(services, context, context.req.param('id'))),
    );
}

async function list({ facts, node }: ConsoleServices, context: Context): Promise<Page<Transaction>> {
  const fields = RequestFields.ofQuery(context);
  const request = listRequest(fields);
  const state = fields.word('state', [ALL, ...TRANSACTION_STATES], ALL);
  const all = orRefuse(await facts.transactions.get());
  const chosen = all.filter(
    each =>
      (state === ALL || each.state === state) &&
      each.transactionalId.toLowerCase().includes(request.filter) &&
      hasRight(context, 'DESCRIBE TransactionalId', each.transactionalId),
  );
  const id = ({ transactionalId }: ListedTransaction) => transactionalId;
  const page = pageOf(chosen, request, { key: id, name: id });
  const described = await describeTransactions(node.client, page.items);
  return { ...page, items: page.items.map(each => viewOf(each, described.get(each.transactionalId))) };
}

/** Prefers the description, since it is newer than the list. */
function viewOf(listed: ListedTransaction, described: DescribedTransaction | undefined): Transaction {
  const { coordinator, producerId, state, transactionalId } = described ?? listed;
  return {
    id: transactionalId,
    state,
    producerId: String(producerId),
    producerEpoch: described?.producerEpoch ?? null,
    coordinator,
    timeoutMs: described?.timeoutMs ?? null,
    startedMs: described?.startedMs ?? null,
    partitionCount: described?.partitions.length ?? null,
  };
}

async function describe(
  { node }: ConsoleServices,
  context: Context,
  id: string,
): Promise<TransactionDetails> {
  const described = orRefuse(await describeTransaction(node.client, id));
  const { partitions, state } = described;
  return {
    ...viewOf(described, described),
    partitions: partitions.filter(({ topic }) => hasRight(context, 'DESCRIBE Topic', topic)),
    abortCommand: state === 'Ongoing' ? `odradek transaction abort ${shellWord(id)} --execute` : null,
  };
}
