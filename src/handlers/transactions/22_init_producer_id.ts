import type { InitProducerId, InitProducerIdRequest } from '../../messages/22_init_producer_id.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asProducerEpoch, asProducerId, NO_PRODUCER_EPOCH, NO_PRODUCER_ID } from '../../model/ids.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { ProducerIdAndEpoch } from '../../transaction/producer_start.ts';
import { type Access, accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';
import { producerError } from './transactional_errors.ts';

type Response = MessageInput<(typeof InitProducerId)['response']>;

const NOTHING = { producerId: NO_PRODUCER_ID, producerEpoch: NO_PRODUCER_EPOCH };

/** The first version whose clients know PRODUCER_FENCED; older ones get INVALID_PRODUCER_EPOCH. */
const FIRST_VERSION_WITH_FENCED = 4;

/** Gives a producer its id and epoch. A transactional producer fences earlier ones with the same transactional id. */
export async function handleInitProducerId(
  request: InitProducerIdRequest,
  context: RequestContext,
  services: Services<'authorizer' | 'producerIds' | 'transactionTopic' | 'transactions'>,
): Promise<Response> {
  const { transactionalId, producerId, producerEpoch } = request;
  const denied = checkProducer(transactionalId, accessOf(context, services));
  if (denied !== undefined) return { ...NOTHING, errorCode: denied.code };
  const isIncomplete = (producerId === NO_PRODUCER_ID) !== (producerEpoch === NO_PRODUCER_EPOCH);
  if (isIncomplete || transactionalId === '') return { ...NOTHING, errorCode: Errors.INVALID_REQUEST };
  if (transactionalId === null) {
    // An idempotent producer that asks again (KIP-360) gets a new id.
    const next = await services.producerIds.next();
    if (failed(next)) return { ...NOTHING, errorCode: next.code };
    return { errorCode: Errors.NONE, producerId: next, producerEpoch: 0 };
  }
  const started = await start(transactionalId, request, services);
  if (failed(started)) {
    return {
      ...NOTHING,
      errorCode: producerError(started.code, context.apiVersion, FIRST_VERSION_WITH_FENCED),
    };
  }
  return { errorCode: Errors.NONE, ...started };
}

/** Clients that may write to any topic may also do it as an idempotent producer. */
function checkProducer(transactionalId: string | null, access: Access): Failure | undefined {
  if (transactionalId !== null) return access.check('WRITE TransactionalId', transactionalId);
  const isAllowed = access.allows('IDEMPOTENT_WRITE Cluster') || access.allowsAny('WRITE Topic');
  return isAllowed ? undefined : access.check('IDEMPOTENT_WRITE Cluster');
}

async function start(
  transactionalId: string,
  { producerEpoch, producerId, transactionTimeoutMs }: InitProducerIdRequest,
  { transactions, transactionTopic }: Services<'transactionTopic' | 'transactions'>,
): Promise<ProducerIdAndEpoch | Failure> {
  const missing = await transactionTopic.readyForProducers();
  if (missing !== undefined) return missing;
  const known = { producerId: asProducerId(producerId), producerEpoch: asProducerEpoch(producerEpoch) };
  return await transactions.start(transactionalId, {
    timeoutMs: transactionTimeoutMs,
    known: producerId === NO_PRODUCER_ID ? undefined : known,
  });
}
