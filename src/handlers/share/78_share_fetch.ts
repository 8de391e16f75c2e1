import type { ShareFetch, ShareFetchRequest } from '../../messages/78_share_fetch.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex, asUuid } from '../../model/ids.ts';
import { wait } from '../../model/wait.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { joinRanges } from '../../share/partitions/read_batches.ts';
import { type ShareFetched, ShareFetchOperation, type ShareFetchTarget } from '../../share/share_fetch.ts';
import {
  FINAL_EPOCH,
  INITIAL_EPOCH,
  keyOf,
  noteResult,
  type ShareMember,
  type ShareSession,
} from '../../share/share_sessions.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { CurrentLeaders } from '../records/current_leader.ts';
import type { RequestContext } from '../request_context.ts';
import { countAcknowledged, countShareFetched } from './count_shared.ts';
import {
  type Acknowledged,
  acknowledge,
  byTopic,
  leaderFor,
  memberIn,
  partitionsIn,
  readablePartition,
} from './share_requests.ts';

type Uses = Services<
  | 'authorizer'
  | 'clock'
  | 'fetchMemory'
  | 'metadata'
  | 'quotas'
  | 'replicas'
  | 'settings'
  | 'sharePartitions'
  | 'shareSessions'
>;

type Response = MessageInput<(typeof ShareFetch)['response']>;

/** The acquire mode in which batches are divided to keep to the number of records. */
const RECORD_LIMIT = 1;

/**
 * Gives records to a member of a share group, and takes what it says of earlier ones. Waits for records as long as the
 * request allows.
 */
export async function handleShareFetch(
  request: ShareFetchRequest,
  context: RequestContext,
  services: Uses,
): Promise<Response> {
  const member = memberIn(request, context, services);
  const session = failed(member) ? member : openSession(request, member, services);
  if (failed(member) || failed(session)) {
    const failure = session as Failure;
    // The client asks again as soon as it has this answer.
    if (failure.code === Errors.SHARE_SESSION_LIMIT_REACHED) await wait(services.clock, request.maxWaitMs);
    return refuseShareFetch(request, failure);
  }
  const { maxBytes, maxRecords, shareSessionEpoch } = request;
  const acknowledging = acknowledge(member, request, context, services);
  const isFetching = shareSessionEpoch !== FINAL_EPOCH && maxRecords > 0 && maxBytes > 0;
  const targets = isFetching ? targetsOf(session, context, services) : [];
  const fetched = isFetching ? await acquire(targets, { request, session }, context, services) : [];
  const acknowledged = await acknowledging;
  const { topicStatistics } = services.replicas;
  countShareFetched(targets, fetched, topicStatistics);
  countAcknowledged(acknowledged, topicStatistics);
  if (shareSessionEpoch === FINAL_EPOCH) services.shareSessions.end(session);
  const sizeBytes = fetched.reduce(
    (sum, { records }) => sum + records.reduce((bytes, { length }) => bytes + length, 0),
    0,
  );
  return {
    ...respond({ request, session, targets, fetched, acknowledged }, context, services),
    throttleTimeMs: services.quotas.acquired(sizeBytes, context),
  };
}

export function refuseShareFetch(_request: unknown, { code, message }: Failure): Response {
  return {
    throttleTimeMs: 0,
    errorCode: code,
    errorMessage: message,
    acquisitionLockTimeoutMs: 0,
    responses: [],
    nodeEndpoints: [],
  };
}

function openSession(
  request: ShareFetchRequest,
  member: ShareMember,
  { shareSessions }: Services<'shareSessions'>,
): ShareSession | Failure {
  const { isRenewAck, maxBytes, maxRecords, maxWaitMs, minBytes, shareSessionEpoch } = request;
  if (isRenewAck && (maxBytes !== 0 || minBytes !== 0 || maxRecords !== 0 || maxWaitMs !== 0)) {
    return new Failure(Errors.INVALID_REQUEST, 'A request that renews locks must not ask for records');
  }
  const partitions = partitionsIn(request);
  if (shareSessionEpoch === INITIAL_EPOCH) {
    if (partitions.some(each => each.acknowledgementBatches.length > 0)) {
      return new Failure(Errors.INVALID_REQUEST, 'The first request of a share session can not acknowledge');
    }
    return shareSessions.begin(member, partitions);
  }
  const session = shareSessions.next(member, shareSessionEpoch);
  if (failed(session) || shareSessionEpoch === FINAL_EPOCH) return session;
  const forgotten = request.forgottenTopicsData.flatMap(({ topicId, partitions: indexes }) =>
    indexes.map(index => ({ topicId: asUuid(topicId), index: asPartitionIndex(index) })),
  );
  return shareSessions.update(session, partitions, forgotten) ?? session;
}

function targetsOf(
  { groupId, partitions }: ShareSession,
  context: RequestContext,
  services: Uses,
): ShareFetchTarget[] {
  const access = accessOf(context, services);
  return Array.from(partitions.values(), ({ topicId, index }) => {
    const partition = readablePartition({ topicId, index }, access, services);
    return {
      topicId,
      index,
      share: failed(partition) ? partition : services.sharePartitions.of(groupId, partition),
    };
  });
}

async function acquire(
  targets: readonly ShareFetchTarget[],
  { request, session }: { readonly request: ShareFetchRequest; readonly session: ShareSession },
  context: RequestContext,
  services: Uses,
): Promise<readonly ShareFetched[]> {
  const { clock, fetchMemory: memory, quotas, settings, sharePartitions } = services;
  const maxBytes = Math.min(request.maxBytes, settings.fetchMaxBytes, quotas.maxFetchBytes(context));
  const operation = new ShareFetchOperation(
    targets,
    {
      memberId: session.memberId,
      minBytes: Math.min(request.minBytes, maxBytes),
      maxBytes,
      maxWaitMs: request.maxWaitMs,
      maxRecords: request.maxRecords,
      isExact: request.shareAcquireMode === RECORD_LIMIT,
      isGone: () => session.isEnded,
    },
    { clock, memory },
  );
  context.sent = () => operation.release();
  session.endWait = () => operation.end();
  const startedMs = clock.monotonicMs();
  const fetched = await operation.run();
  session.endWait = undefined;
  const filled = fetched.filter(({ acquired }) => acquired.length > 0).length;
  if (filled > 0) {
    sharePartitions.statistics.fetched(session.groupId, { startedMs, ratio: filled / targets.length });
  }
  return fetched;
}

interface Results {
  readonly request: ShareFetchRequest;
  readonly session: ShareSession;
  readonly targets: readonly ShareFetchTarget[];
  /** In the order of the targets. */
  readonly fetched: readonly ShareFetched[];
  readonly acknowledged: Acknowledged;
}

function respond(
  { request, session, targets, fetched, acknowledged }: Results,
  { client }: RequestContext,
  services: Uses,
): Response {
  const leaders = new CurrentLeaders(services, client.listenerName, { canNameLeaders: true });
  const unanswered = new Map(acknowledged);
  const results = [];
  for (const [at, { topicId, index }] of targets.entries()) {
    const partition = { topicId, index };
    const { acquired, failure, records } = fetched[at]!;
    const acknowledgement = unanswered.get(keyOf(partition));
    unanswered.delete(keyOf(partition));
    const isTold = noteResult(session, partition, {
      hasFailed: failure !== undefined,
      hasRecords: acquired.length > 0,
    });
    if (!isTold && acknowledgement === undefined) continue;
    results.push({
      topicId,
      result: {
        partitionIndex: index,
        errorCode: failure?.code ?? Errors.NONE,
        errorMessage: failure?.message ?? null,
        ...acknowledgeResult(acknowledgement?.failure),
        currentLeader: leaderFor(failure ?? acknowledgement?.failure, partition, leaders, services),
        records,
        acquiredRecords: joinRanges(acquired, request.batchSize).map(({ first, last, deliveryCount }) => ({
          firstOffset: first,
          lastOffset: last,
          deliveryCount,
        })),
      },
    });
  }
  // Acknowledgements may concern partitions that the session no longer has.
  for (const { partition, failure } of unanswered.values()) {
    results.push({
      topicId: partition.topicId,
      result: {
        partitionIndex: partition.index,
        errorCode: Errors.NONE,
        ...acknowledgeResult(failure),
        currentLeader: leaderFor(failure, partition, leaders, services),
        records: [],
        acquiredRecords: [],
      },
    });
  }
  const { shareRecordLockDurationMs } = services.sharePartitions.settingsOf(session.groupId);
  return {
    throttleTimeMs: 0,
    errorCode: Errors.NONE,
    acquisitionLockTimeoutMs: shareRecordLockDurationMs,
    responses: byTopic(results),
    nodeEndpoints: leaders.nodeEndpoints,
  };
}

function acknowledgeResult(failure: Failure | undefined) {
  return {
    acknowledgeErrorCode: failure?.code ?? Errors.NONE,
    acknowledgeErrorMessage: failure?.message ?? null,
  };
}
