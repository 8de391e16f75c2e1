import type { LogDirectoryDescription } from '../../log/directories/log_directories.ts';
import type { PartitionLog } from '../../log/partition_log.ts';
import type { DescribeLogDirs, DescribeLogDirsRequest } from '../../messages/35_describe_log_dirs.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import type { Services } from '../broker_services.ts';
import type { RequestContext } from '../request_context.ts';

type Response = MessageInput<(typeof DescribeLogDirs)['response']>;
type Result = Response['results'][number];
type TopicResult = Result['topics'][number];

type IsWanted = (log: PartitionLog) => boolean;

/** Describes this broker's log directories: their replicas, total and free space (KIP-113, KIP-827). */
export function handleDescribeLogDirs(
  { topics }: DescribeLogDirsRequest,
  _context: RequestContext,
  { directories, replicas }: Services<'directories' | 'replicas'>,
): Response {
  const isWanted = wanted(topics);
  const servedBytesOf = (log: PartitionLog) => {
    const partition = replicas.partition(log.topic, log.partition);
    return failed(partition) ? 0 : partition.servedBytes;
  };
  return {
    throttleTimeMs: 0,
    errorCode: Errors.NONE,
    results: directories.describe().map(directory => describe(directory, isWanted, servedBytesOf)),
  };
}

/** Null asks for all logs, an empty list for none. */
function wanted(topics: DescribeLogDirsRequest['topics']): IsWanted {
  if (topics === null) return () => true;
  const partitions = new Map<string, Set<number>>();
  for (const { topic, partitions: indexes } of topics) {
    partitions.set(topic, new Set([...(partitions.get(topic) ?? []), ...indexes]));
  }
  return ({ topic, partition }) => partitions.get(topic)?.has(partition) === true;
}

function describe(
  { path, failure, isCordoned, space, trashBytes, logs, futureLogs }: LogDirectoryDescription,
  isWanted: IsWanted,
  servedBytesOf: (log: PartitionLog) => number,
): Result {
  if (failure !== undefined || space === undefined) {
    return { errorCode: failure?.code ?? Errors.KAFKA_STORAGE_ERROR, logDir: path, topics: [], isCordoned };
  }
  const topics = new Map<string, TopicResult['partitions'][number][]>();
  const held = [
    ...logs.map(log => ({ log, offsetLag: lagOf(log), isFutureKey: false })),
    ...futureLogs.map(({ log, lag }) => ({ log, offsetLag: lag, isFutureKey: true })),
  ];
  for (const { log, offsetLag, isFutureKey } of held) {
    if (!isWanted(log)) continue;
    let partitions = topics.get(log.topic);
    if (partitions === undefined) {
      partitions = [];
      topics.set(log.topic, partitions);
    }
    partitions.push({
      partitionIndex: log.partition,
      partitionSize: BigInt(log.sizeBytes),
      remoteSize: BigInt(log.tiering.remote?.status.sizeBytes ?? 0),
      servedBytes: BigInt(servedBytesOf(log)),
      offsetLag,
      isFutureKey,
    });
  }
  return {
    errorCode: Errors.NONE,
    logDir: path,
    topics: Array.from(topics, ([name, partitions]) => ({ name, partitions })),
    totalBytes: BigInt(space.totalBytes),
    usableBytes: BigInt(space.usableBytes),
    trashBytes: BigInt(trashBytes),
    isCordoned,
  };
}

/** How far the log of a new follower is behind the high watermark. */
function lagOf({ highWatermark, endOffset }: PartitionLog): bigint {
  return highWatermark > endOffset ? highWatermark - endOffset : 0n;
}
