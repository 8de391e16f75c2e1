import type { PartitionLog } from '../../log/partition_log.ts';
import type { ListOffsets, ListOffsetsRequest } from '../../messages/02_list_offsets.ts';
import {
  EARLIEST_LOCAL_TIMESTAMP,
  EARLIEST_PENDING_UPLOAD_TIMESTAMP,
  EARLIEST_TIMESTAMP,
  LATEST_TIERED_TIMESTAMP,
  LATEST_TIMESTAMP,
  MAX_TIMESTAMP,
} from '../../messages/02_list_offsets.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import {
  asOffset,
  type LeaderEpoch,
  type Offset,
  UNKNOWN_LEADER_EPOCH,
  UNKNOWN_OFFSET,
} from '../../model/ids.ts';
import type { Clock } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { countDeliveries } from '../../share/partitions/count_deliveries.ts';
import { accessOf } from '../authorization/access.ts';
import type { Services } from '../broker_services.ts';
import { findPartition } from '../find_partition.ts';
import type { RequestContext } from '../request_context.ts';

type Uses = Services<'authorizer' | 'clock' | 'metadata' | 'replicas' | 'sharePartitions'>;

type Response = MessageInput<(typeof ListOffsets)['response']>;
type PartitionRequest = ListOffsetsRequest['topics'][number]['partitions'][number];
type PartitionResponse = Response['topics'][number]['partitions'][number];

/** The first version that has each special timestamp. */
const FIRST_VERSIONS: ReadonlyMap<bigint, number> = new Map([
  [LATEST_TIMESTAMP, 1],
  [EARLIEST_TIMESTAMP, 1],
  [MAX_TIMESTAMP, 7],
  [EARLIEST_LOCAL_TIMESTAMP, 8],
  [LATEST_TIERED_TIMESTAMP, 9],
  [EARLIEST_PENDING_UPLOAD_TIMESTAMP, 11],
]);

const FIRST_VERSION_WITH_EPOCH = 4;
const FIRST_VERSION_WITH_NOT_AVAILABLE = 5;
const CONSUMER_ID = -1;
const READ_COMMITTED = 1;
/** A search by time reads index pages on the event loop, so a request starts only this many in one turn. */
const SEARCHES_PER_TURN = 64;

interface Found {
  readonly timestamp: bigint;
  readonly offset: Offset;
  readonly leaderEpoch: LeaderEpoch;
}

const NOTHING: Found = { timestamp: -1n, offset: UNKNOWN_OFFSET, leaderEpoch: UNKNOWN_LEADER_EPOCH };

/** Looks up offsets by timestamp. */
export async function handleListOffsets(
  request: ListOffsetsRequest,
  context: RequestContext,
  services: Uses,
): Promise<Response> {
  const seen = new Set<string>();
  const duplicates = new Set<string>();
  for (const { name, partitions } of request.topics) {
    for (const { partitionIndex } of partitions) {
      const key = `${name}-${partitionIndex}`;
      if (seen.has(key)) duplicates.add(key);
      seen.add(key);
    }
  }
  const access = accessOf(context, services);
  const { shareGroup } = request;
  const countsShares = shareGroup !== '' && access.check('DESCRIBE Group', shareGroup) === undefined;
  const nextTurn = searchTurns(services.clock);
  const topics = request.topics.map(async ({ name, partitions }) => {
    const denied = access.check('DESCRIBE Topic', name);
    const answers = firstOfEach(partitions).map(partition => {
      const { partitionIndex } = partition;
      if (denied !== undefined) return { partitionIndex, errorCode: denied.code };
      const isDuplicate = duplicates.has(`${name}-${partitionIndex}`);
      const question = { request, name, partition, isDuplicate, countsShares };
      const isSearch = partition.timestamp >= 0n || partition.timestamp === MAX_TIMESTAMP;
      const turn = isSearch ? nextTurn() : undefined;
      const respond = () => answer(question, context, services);
      return turn === undefined ? respond() : turn.then(respond);
    });
    return { name, partitions: await Promise.all(answers) };
  });
  return { topics: await Promise.all(topics) };
}

/** @returns a function that gives the turn of the next search; undefined for the present one */
function searchTurns(clock: Clock): () => Promise<void> | undefined {
  let count = 0;
  let turn: Promise<void> | undefined;
  return () => {
    if (count > 0 && count % SEARCHES_PER_TURN === 0) turn = Promise.resolve(turn).then(() => wait(clock, 0));
    count++;
    return turn;
  };
}

/** A partition gets one response, however often the request names it. */
function firstOfEach(partitions: readonly PartitionRequest[]): PartitionRequest[] {
  const byIndex = new Map(partitions.map(partition => [partition.partitionIndex, partition]));
  return byIndex.size === partitions.length ? [...partitions] : [...byIndex.values()];
}

interface Question {
  readonly request: ListOffsetsRequest;
  readonly name: string;
  readonly partition: PartitionRequest;
  readonly isDuplicate: boolean;
  /** Whether to count the deliveries of the share group. */
  readonly countsShares: boolean;
}

async function answer(
  question: Question,
  { apiVersion }: RequestContext,
  services: Uses,
): Promise<PartitionResponse> {
  const { partitionIndex } = question.partition;
  const found = await find(question, apiVersion, services);
  if (failed(found)) return { partitionIndex, errorCode: errorCode(found, apiVersion) };
  const { timestamp, offset, leaderEpoch } = found;
  const hasEpoch = apiVersion >= FIRST_VERSION_WITH_EPOCH;
  return {
    partitionIndex,
    errorCode: Errors.NONE,
    timestamp,
    offset,
    leaderEpoch: hasEpoch ? leaderEpoch : UNKNOWN_LEADER_EPOCH,
    ...(question.countsShares && { deliveries: deliveriesOf(question, services) }),
  };
}

function deliveriesOf(
  { name, partition: { partitionIndex }, request }: Question,
  services: Uses,
): PartitionResponse['deliveries'] {
  const replica = findPartition(name, partitionIndex, services);
  const table = failed(replica)
    ? undefined
    : services.sharePartitions.find(request.shareGroup, replica)?.table;
  return table === undefined ? [] : [countDeliveries(table)];
}

/** Older clients don't know OFFSET_NOT_AVAILABLE, and retry after LEADER_NOT_AVAILABLE. */
function errorCode({ code }: Failure, apiVersion: number) {
  const isUnknown = code === Errors.OFFSET_NOT_AVAILABLE && apiVersion < FIRST_VERSION_WITH_NOT_AVAILABLE;
  return isUnknown ? Errors.LEADER_NOT_AVAILABLE : code;
}

async function find(
  { request, name, partition, isDuplicate }: Question,
  apiVersion: number,
  services: Uses,
): Promise<Found | Failure> {
  const { partitionIndex, timestamp, currentLeaderEpoch } = partition;
  if (isDuplicate) {
    return new Failure(Errors.INVALID_REQUEST, `The request names ${name}-${partitionIndex} more than once`);
  }
  if (timestamp < 0n && apiVersion < (FIRST_VERSIONS.get(timestamp) ?? Infinity)) {
    return new Failure(
      Errors.UNSUPPORTED_VERSION,
      `ListOffsets version ${apiVersion} has no special timestamp ${timestamp}`,
    );
  }
  const replica = findPartition(name, partitionIndex, services);
  if (failed(replica)) return replica;
  const isConsumer = request.replicaId === CONSUMER_ID;
  const dependsOnEnd = timestamp >= LATEST_TIMESTAMP || timestamp === MAX_TIMESTAMP;
  if (isConsumer && dependsOnEnd) await replica.awaitAcknowledged();
  const log = replica.leaderLog(currentLeaderEpoch);
  if (failed(log)) return log;
  const visibleEnd = !isConsumer
    ? log.endOffset
    : request.isolationLevel === READ_COMMITTED
      ? log.lastStableOffset
      : log.highWatermark;
  const unavailable = isConsumer ? (replica.isolationFailure() ?? replica.offsetsUnavailable()) : undefined;
  if (timestamp === LATEST_TIMESTAMP) {
    return unavailable ?? { timestamp: -1n, offset: visibleEnd, leaderEpoch: replica.leaderEpoch };
  }
  if (timestamp === EARLIEST_TIMESTAMP) return foundAt(log, log.logStartOffset);
  if (timestamp === EARLIEST_LOCAL_TIMESTAMP) return foundAt(log, log.localLogStartOffset);
  if (timestamp === LATEST_TIERED_TIMESTAMP || timestamp === EARLIEST_PENDING_UPLOAD_TIMESTAMP) {
    const end = await endOfTier(log, timestamp);
    return failed(end) || end.offset < visibleEnd ? end : NOTHING;
  }
  const tierTimeoutMs = request.timeoutMs > 0 ? request.timeoutMs : undefined;
  const found =
    timestamp === MAX_TIMESTAMP
      ? await log.reads.maxTimestamp()
      : await log.reads.offsetForTimestamp(timestamp, tierTimeoutMs);
  if (failed(found)) return found;
  if (found !== undefined && found.offset < visibleEnd) return found;
  return unavailable ?? NOTHING;
}

async function endOfTier(log: PartitionLog, timestamp: bigint): Promise<Found | Failure> {
  const end = log.config.remoteStorageEnable === true ? await log.tiering.remote?.tieredEnd() : undefined;
  if (end === undefined || failed(end)) return end ?? NOTHING;
  if (timestamp === EARLIEST_PENDING_UPLOAD_TIMESTAMP) return foundAt(log, end);
  return end > log.logStartOffset ? foundAt(log, asOffset(end - 1n)) : NOTHING;
}

function foundAt(log: PartitionLog, offset: Offset): Found {
  return { timestamp: -1n, offset, leaderEpoch: log.leaderEpochAt(offset) ?? UNKNOWN_LEADER_EPOCH };
}
