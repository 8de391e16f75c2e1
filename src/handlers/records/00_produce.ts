import type { Appended } from '../../log/log_types.ts';
import type { TransactionGuard } from '../../log/producers/transaction_guards.ts';
import type { Produce, ProduceRequest } from '../../messages/00_produce.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex, asUuid, type Offset, offsetAfter } from '../../model/ids.ts';
import { MAX_CHECKED_AT_ONCE_BYTES } from '../../model/limits.ts';
import { isInternalTopic, topicNameProblem } from '../../model/topic_name.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { checkProducedRecords } from '../../records/check_produced.ts';
import { BATCH_OVERHEAD_BYTES, RecordBatch } from '../../records/record_batch.ts';
import { InvalidRecordsFailure, type ValidationBudget } from '../../records/validate_records.ts';
import { type Admission, nameById } from '../../replica/admission.ts';
import type { Partition } from '../../replica/partition.ts';
import { NoResponse } from '../api_handler.ts';
import { type Access, accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { traitsOfProducer } from '../client_software.ts';
import { findPartition, topicNameOf } from '../find_partition.ts';
import type { RequestContext } from '../request_context.ts';
import { admitTransaction } from '../transactions/transaction_admission.ts';
import { countProduced } from './count_produced.ts';
import { CurrentLeaders, isLeadershipError } from './current_leader.ts';
import { handleDurableReport } from './durable_report.ts';

type Uses = Services<
  | 'authorizer'
  | 'clock'
  | 'metadata'
  | 'quotas'
  | 'replicas'
  | 'settings'
  | 'topicSchemas'
  | 'transactionGate'
>;

type Response = MessageInput<(typeof Produce)['response']>;
type PartitionResponse = Response['responses'][number]['partitionResponses'][number];
type TopicData = ProduceRequest['topicData'][number];

/** The first version whose response names the current leader (KIP-951). */
const FIRST_VERSION_WITH_LEADER = 10;
/** The first version whose clients know TRANSACTION_ABORTABLE. */
const FIRST_VERSION_WITH_ABORTABLE = 11;
/** From this version on, the first records add their partition to the transaction (KIP-890). */
const FIRST_VERSION_OF_V2 = 12;
const ALL = -1;
const NONE = 0;
const LEADER = 1;
/** The only client id that may write to internal topics. */
const ADMIN_CLIENT_ID = '__admin_client';

/** The result for one partition. */
interface Produced {
  readonly topic: TopicData;
  readonly index: number;
  /** Set if the records were appended, now or by an earlier attempt. */
  readonly partition: Partition | undefined;
  readonly baseOffset: bigint;
  /** The offset after the last record. */
  readonly endOffset: Offset | undefined;
  readonly logAppendTimeMs: bigint;
  readonly logStartOffset: bigint;
  failure: Failure | undefined;
  /** Whether the records were committed, or will not be. Only for acks -1. */
  isSettled: boolean;
}

/**
 * Checks whether the client may write transactional batches, if there are any. Without the right, all batches are
 * refused.
 */
function checkTransaction(
  { topicData, transactionalId }: ProduceRequest,
  access: Access,
): Failure | undefined {
  const denied =
    transactionalId === null ? undefined : access.check('WRITE TransactionalId', transactionalId);
  if (denied === undefined) return undefined;
  const hasTransactional = topicData.some(({ partitionData }) =>
    partitionData.some(({ records }) => {
      const batch = records?.[0] ?? EMPTY;
      return batch.length >= BATCH_OVERHEAD_BYTES && new RecordBatch(batch).isTransactional;
    }),
  );
  return hasTransactional ? denied : undefined;
}

/** Appends record batches, and responds when they have the acknowledgements that the producer asks for. */
export function handleProduce(
  request: ProduceRequest,
  context: RequestContext,
  services: Uses,
): Response | NoResponse | Promise<Response | NoResponse> {
  if (request.durableReport.replicaId >= 0 && request.acks === NONE && request.topicData.length === 0)
    return handleDurableReport(request.durableReport, context, services);
  const append: AppendContext = {
    acks: request.acks,
    transactionalId: request.transactionalId,
    context,
    services,
    budget: { bytes: MAX_CHECKED_AT_ONCE_BYTES },
  };
  const access = accessOf(context, services);
  const refused = checkTransaction(request, access);
  const throttleTimeMs = services.quotas.produced(recordBytes(request), context);
  if (throttleTimeMs > 0) context.isThrottled = true;
  const results: (Produced | Promise<Produced>)[] = [];
  for (const topic of request.topicData) {
    const named = refused ?? topicNameOf(topic.name, topic.topicId, services);
    const name = failed(named) ? named : (access.check('WRITE Topic', named) ?? named);
    for (const { index, records } of topic.partitionData) {
      const settled = (outcome: Outcome | Failure): Produced => {
        countProduced(outcome, records?.[0]?.length ?? 0, services.replicas.topicStatistics);
        return settle(outcome, { topic, index });
      };
      const outcome = !failed(name)
        ? appendTo(name, index, records, append)
        : name.code === Errors.UNKNOWN_TOPIC_ID
          ? refuseAbsent(name, { partition: nameOfAbsent(topic.topicId, index, services), records }, append)
          : name;
      results.push(outcome instanceof Promise ? outcome.then(settled) : settled(outcome));
    }
  }
  if (!results.some(each => each instanceof Promise)) {
    return whenAppended(results as Produced[], request, { context, services, throttleTimeMs });
  }
  return Promise.all(results).then(all => whenAppended(all, request, { context, services, throttleTimeMs }));
}

/** Responds at once, or with acks -1 when the records are committed. */
function whenAppended(
  results: readonly Produced[],
  request: ProduceRequest,
  { context, services, throttleTimeMs }: { context: RequestContext; services: Uses; throttleTimeMs: number },
): Response | NoResponse | Promise<Response> {
  const { acks, timeoutMs } = request;
  if (acks === NONE) return withoutResponse(results, throttleTimeMs);
  const respond = (): Response => {
    const { responses, nodeEndpoints } = response(request, results, context, services);
    return { responses, nodeEndpoints, throttleTimeMs };
  };
  const waiting = acks === ALL ? results.filter(each => each.failure === undefined) : [];
  if (waiting.length === 0) return respond();
  return whenAllCommitted(waiting, timeoutMs, services).then(respond);
}

const NOTHING = {
  partition: undefined,
  baseOffset: -1n,
  endOffset: undefined,
  logAppendTimeMs: -1n,
  logStartOffset: -1n,
};

type Outcome = Omit<Produced, 'topic' | 'index' | 'isSettled'>;

function settle(outcome: Outcome | Failure, { topic, index }: Pick<Produced, 'topic' | 'index'>): Produced {
  const { partition, baseOffset, endOffset, logAppendTimeMs, logStartOffset, failure } = failed(outcome)
    ? { ...NOTHING, failure: outcome }
    : outcome;
  return {
    topic,
    index,
    partition,
    baseOffset,
    endOffset,
    logAppendTimeMs,
    logStartOffset,
    failure,
    isSettled: false,
  };
}

interface AppendContext {
  readonly acks: number;
  readonly transactionalId: string | null;
  readonly context: RequestContext;
  readonly services: Uses;
  /** Shared by all batches of the request. */
  readonly budget: ValidationBudget;
}

function appendTo(
  topic: string,
  index: number,
  records: readonly Buffer[] | null,
  { acks, transactionalId, context, services, budget }: AppendContext,
): Outcome | Failure | Promise<Outcome | Failure> {
  if (acks !== ALL && acks !== NONE && acks !== LEADER) {
    return new Failure(Errors.INVALID_REQUIRED_ACKS, `acks ${acks} is not -1 (all), 0 or 1`);
  }
  const partition = findPartition(topic, index, services);
  if (failed(partition)) {
    const name = topicNameProblem(topic) === undefined ? `${topic}-${index}` : undefined;
    return refuseAbsent(partition, { partition: name, records }, { context, services });
  }
  const batch = checkProducedRecords(records?.[0] ?? EMPTY, context.apiVersion);
  if (failed(batch)) return batch;
  if (isInternalTopic(topic) && context.clientId !== ADMIN_CLIENT_ID) {
    return new Failure(
      Errors.INVALID_TOPIC_EXCEPTION,
      `Cannot write to ${topic}: only brokers write to internal topics`,
    );
  }
  if (batch.isTransactional && transactionalId === null) {
    return new Failure(
      Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
      'The record batch is transactional, but the request has no transactional id',
    );
  }
  const verify =
    batch.isTransactional && transactionalId !== null
      ? () => verifyTransaction(partition, batch, transactionalId, { context, services })
      : undefined;
  const gate = services.topicSchemas.gateOf(topic, partition.config);
  const { suspectFits } = traitsOfProducer(context);
  const appended = partition.produce(batch, {
    requiredAcks: acks,
    suspectFits,
    budget,
    gate,
    verify,
    log: partition.log,
  });
  return appended instanceof Promise
    ? appended.then(each => outcomeOf(each, partition))
    : outcomeOf(appended, partition);
}

/** A deleted topic goes by its name, because the producer's next batch may have the id of a new topic with that name. */
function nameOfAbsent(topicId: string, index: number, { metadata }: Uses): string {
  const deleted = metadata.image.configs.trash.ofTopic(topicId).at(-1);
  return deleted === undefined ? nameById(topicId, index) : `${deleted.topic}-${index}`;
}

/**
 * Refuses the records of a partition that has no replica here. It may have one when the producer's next batch arrives.
 * @param partition undefined if no partition can have this name
 */
function refuseAbsent(
  failure: Failure,
  {
    partition,
    records,
  }: { readonly partition: string | undefined; readonly records: readonly Buffer[] | null },
  { context, services }: Pick<AppendContext, 'context' | 'services'>,
): Failure {
  const { admission } = services.replicas;
  const refusal = admission.unavailable(failure);
  const batch = checkProducedRecords(records?.[0] ?? EMPTY, context.apiVersion);
  if (partition !== undefined && !failed(batch)) admission.answered(partition, batch, refusal);
  return refusal;
}

/** Makes sure that the partition belongs to the producer's transaction. */
function verifyTransaction(
  partition: Partition,
  { baseSequence, producerEpoch, producerId }: RecordBatch,
  transactionalId: string,
  { context: { apiVersion }, services }: Pick<AppendContext, 'context' | 'services'>,
): Verified | Promise<Verified> {
  const protocol = apiVersion >= FIRST_VERSION_OF_V2 ? 'v2' : 'v1';
  const write = { baseSequence, producerEpoch, producerId, transactionalId, protocol } as const;
  const forProducer = (verified: Verified) =>
    failed(verified) ? failureForProducer(verified, apiVersion, services.replicas.admission) : verified;
  const verified = admitTransaction(partition, write, services);
  return verified instanceof Promise ? verified.then(forProducer) : forProducer(verified);
}

type Verified = TransactionGuard | 'open' | Failure;

/** The failure for a producer whose partition the transaction coordinator refused or could not check. */
function failureForProducer(failure: Failure, apiVersion: number, admission: Admission): Failure {
  const { code, message } = failure;
  switch (code) {
    case Errors.PRODUCER_FENCED:
      return new Failure(Errors.INVALID_PRODUCER_EPOCH, message);
    case Errors.TRANSACTION_ABORTABLE:
      return apiVersion < FIRST_VERSION_WITH_ABORTABLE
        ? new Failure(Errors.INVALID_TXN_STATE, message)
        : failure;
    case Errors.CONCURRENT_TRANSACTIONS:
      return admission.refuse(
        apiVersion < FIRST_VERSION_OF_V2 ? 'transaction_unverified' : 'transaction_ending',
        message,
      );
    case Errors.COORDINATOR_LOAD_IN_PROGRESS:
    case Errors.COORDINATOR_NOT_AVAILABLE:
    case Errors.NOT_COORDINATOR:
    case Errors.NETWORK_EXCEPTION:
    case Errors.REQUEST_TIMED_OUT:
      return admission.refuse('transaction_unverified', message);
    default:
      return failure;
  }
}

function outcomeOf(appended: Appended | Failure, partition: Partition): Outcome | Failure {
  if (failed(appended)) return refused(appended, partition);
  return {
    partition,
    baseOffset: appended.firstOffset,
    endOffset: offsetAfter(appended.lastOffset, 1),
    logAppendTimeMs: appended.timestamp,
    logStartOffset: appended.logStartOffset,
    failure: undefined,
  };
}

/** Errors whose response has no log start offset. */
const ERRORS_WITHOUT_LOG_START: ReadonlySet<ErrorCode> = new Set([
  Errors.NOT_LEADER_OR_FOLLOWER,
  Errors.MESSAGE_TOO_LARGE,
  Errors.RECORD_LIST_TOO_LARGE,
  Errors.CORRUPT_MESSAGE,
  Errors.KAFKA_STORAGE_ERROR,
]);

/** Most errors come with the log start offset: it tells a producer that its earlier records were deleted (KIP-360). */
function refused(failure: Failure, { log }: Partition): Outcome {
  const logStartOffset = ERRORS_WITHOUT_LOG_START.has(failure.code) ? undefined : log?.logStartOffset;
  return { ...NOTHING, logStartOffset: logStartOffset ?? NOTHING.logStartOffset, failure };
}

const EMPTY = Buffer.alloc(0);

function recordBytes({ topicData }: ProduceRequest): number {
  let bytes = 0;
  for (const { partitionData } of topicData)
    for (const { records } of partitionData) bytes += records?.[0]?.length ?? 0;
  return bytes;
}

/** Waits until all records are committed or the timeout has passed, and notes the failure of those that are not. */
function whenAllCommitted(
  waiting: readonly Produced[],
  timeoutMs: number,
  { clock }: Services<'clock'>,
): Promise<void> {
  return new Promise(resolve => {
    let left = waiting.length;
    let isOver = false;
    const timer = clock.startTimer(Math.max(0, timeoutMs), () => {
      isOver = true;
      for (const each of waiting) {
        if (!each.isSettled) each.failure = timedOut(each, timeoutMs);
      }
      resolve();
    });
    const wait = (each: Produced): void =>
      each.partition!.whenCommitted(each.endOffset!, failure => {
        if (isOver) return;
        // A replica may return in time. The retry of a producer without idempotence would store the records twice.
        if (failure?.code === Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND) wait(each);
        else settled(each, failure);
      });
    const settled = (each: Produced, failure: Failure | undefined): void => {
      each.isSettled = true;
      each.failure = failure ?? notEnoughReplicas(each.partition!);
      left--;
      if (left > 0) return;
      timer.cancel();
      resolve();
    };
    for (const each of waiting) wait(each);
  });
}

function timedOut({ partition }: Produced, timeoutMs: number): Failure {
  return new Failure(
    Errors.REQUEST_TIMED_OUT,
    `The in-sync replicas of ${partition!.name} did not replicate the records within ${timeoutMs} ms`,
  );
}

function notEnoughReplicas(partition: Partition): Failure | undefined {
  const missing = partition.underMinIsr();
  if (missing === undefined) return undefined;
  return new Failure(
    Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
    `${missing}: the records were written, but may be lost`,
  );
}

function withoutResponse(results: readonly Produced[], throttleTimeMs: number): NoResponse {
  const problem = results.find(each => each.failure !== undefined);
  if (problem === undefined) return new NoResponse({ throttleTimeMs });
  return new NoResponse({ closeReason: `a Produce with acks 0 failed: ${problem.failure}` });
}

function response(
  request: ProduceRequest,
  results: readonly Produced[],
  { client, apiVersion }: RequestContext,
  services: Uses,
): Response {
  const canNameLeaders = apiVersion >= FIRST_VERSION_WITH_LEADER;
  const { metadata } = services;
  const leaders = new CurrentLeaders(services, client.listenerName, { canNameLeaders });
  let at = 0;
  const responses = request.topicData.map(({ name, topicId, partitionData }) => ({
    name,
    topicId,
    partitionResponses: partitionData.map(() => partitionResponse(results[at++]!, leaders, metadata.image)),
  }));
  return { responses, nodeEndpoints: leaders.nodeEndpoints };
}

function partitionResponse(
  produced: Produced,
  leaders: CurrentLeaders,
  image: Uses['metadata']['image'],
): PartitionResponse {
  const { failure, index, logAppendTimeMs, logStartOffset, topic } = produced;
  if (failure === undefined) {
    return {
      index,
      errorCode: Errors.NONE,
      baseOffset: produced.baseOffset,
      logAppendTimeMs,
      logStartOffset,
    };
  }
  const errorCode: ErrorCode = failure.code;
  const name = topic.name === '' ? image.topics.byId(asUuid(topic.topicId))?.name : topic.name;
  const currentLeader =
    isLeadershipError(errorCode) && name !== undefined
      ? leaders.of(name, asPartitionIndex(index))
      : undefined;
  return {
    index,
    errorCode,
    // Also set for records that were appended but not acknowledged in time.
    baseOffset: produced.baseOffset,
    logAppendTimeMs,
    logStartOffset,
    recordErrors: failure instanceof InvalidRecordsFailure ? recordErrors(failure) : [],
    errorMessage: failure.message,
    currentLeader,
  };
}

function recordErrors({ recordErrors }: InvalidRecordsFailure): PartitionResponse['recordErrors'] {
  return recordErrors.map(({ batchIndex, message }) => ({ batchIndex, batchIndexErrorMessage: message }));
}
