import { Fetch, type FetchResponse } from '../messages/01_fetch.ts';
import { ListOffsets } from '../messages/02_list_offsets.ts';
import { OffsetForLeaderEpoch } from '../messages/23_offset_for_leader_epoch.ts';
import { type ErrorCode, Errors, errorText } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { groupBy } from '../model/group_by.ts';
import type { Endpoint, PeerSender, SendOptions } from './peer_sender.ts';

/*
 * Single reads of partitions at another broker, for every part of a node that looks into a log. Followers, mirrors and
 * consumers, which wait for new records, have loops of their own.
 */

/** A broker, and the way to it. */
export interface Peer extends SendOptions {
  readonly peers: Pick<PeerSender, 'send'>;
  readonly endpoint: Endpoint;
}

interface Asked {
  readonly topic: string;
  readonly partition: number;
}

const CONSUMER = -1;
/** Later versions of Fetch identify topics by id. */
const LAST_VERSION_WITH_NAMES = 12;

const failureOf = (code: number) => new Failure(code as ErrorCode, errorText(code as ErrorCode));
const UNANSWERED = new Failure(Errors.UNKNOWN_SERVER_ERROR, 'The response lacks the partition');

/**
 * Asks for the offset of a timestamp in each partition.
 * @returns the answers in the order of the partitions; -1 where no record is that late
 */
export async function askOffsets(
  { endpoint, peers, ...options }: Peer,
  partitions: readonly (Asked & { readonly currentLeaderEpoch?: number })[],
  { timestamp, replicaId = CONSUMER }: { readonly timestamp: bigint; readonly replicaId?: number },
): Promise<(bigint | Failure)[]> {
  const topics = Array.from(
    groupBy(partitions, each => each.topic),
    ([name, some]) => ({
      name,
      partitions: some.map(({ currentLeaderEpoch, partition }) => ({
        partitionIndex: partition,
        currentLeaderEpoch,
        timestamp,
      })),
    }),
  );
  const request = { replicaId, isolationLevel: 0, topics, timeoutMs: options.timeoutMs };
  const response = await peers.send(endpoint, ListOffsets, request, options);
  if (failed(response)) return partitions.map(() => response);
  const answers = new Map<string, bigint | Failure>();
  for (const { name, partitions: ofTopic } of response.topics) {
    for (const { errorCode, offset, partitionIndex } of ofTopic)
      answers.set(`${name}-${partitionIndex}`, errorCode === Errors.NONE ? offset : failureOf(errorCode));
  }
  return partitions.map(({ partition, topic }) => answers.get(`${topic}-${partition}`) ?? UNANSWERED);
}

/**
 * Asks where a leader epoch ends in each partition: there the next leader began to write.
 * @returns the answers in the order of the partitions; -1 where the leader does not know the epoch
 */
export async function askEpochEnds(
  { endpoint, peers, ...options }: Peer,
  partitions: readonly (Asked & { readonly leaderEpoch: number })[],
): Promise<(bigint | Failure)[]> {
  const topics = Array.from(
    groupBy(partitions, each => each.topic),
    ([topic, some]) => ({ topic, partitions: some }),
  );
  const response = await peers.send(endpoint, OffsetForLeaderEpoch, { replicaId: CONSUMER, topics }, options);
  if (failed(response)) return partitions.map(() => response);
  const answers = new Map<string, bigint | Failure>();
  for (const { partitions: ofTopic, topic } of response.topics) {
    for (const { endOffset, errorCode, partition } of ofTopic)
      answers.set(`${topic}-${partition}`, errorCode === Errors.NONE ? endOffset : failureOf(errorCode));
  }
  return partitions.map(({ partition, topic }) => answers.get(`${topic}-${partition}`) ?? UNANSWERED);
}

interface Read extends Asked {
  /** If all reads have one, the broker checks it. */
  readonly topicId?: string;
  readonly offset: bigint;
  readonly maxBytes: number;
}

interface FetchOptions {
  /** For all partitions together. */
  readonly maxBytes: number;
  /** Whether to read as with read_committed. `AbortedBatches` then tells what to skip. */
  readonly onlyCommitted?: boolean;
  /** See the fields of Fetch. */
  readonly isAdopting?: boolean;
  readonly readsWholeLog?: boolean;
}

export type FetchedPartition = FetchResponse['responses'][number]['partitions'][number];

/**
 * Fetches what the partitions have now.
 * @returns the answers in the order of the reads
 */
export async function fetchOnce(
  { endpoint, peers, ...options }: Peer,
  reads: readonly Read[],
  { isAdopting, readsWholeLog, maxBytes, onlyCommitted = false }: FetchOptions,
): Promise<(FetchedPartition | Failure)[]> {
  const topics = Array.from(
    groupBy(reads, each => each.topic),
    ([topic, some]) => ({
      topic,
      topicId: some[0]!.topicId,
      partitions: some.map(read => ({
        partition: read.partition,
        fetchOffset: read.offset,
        partitionMaxBytes: read.maxBytes,
      })),
    }),
  );
  const isolationLevel = onlyCommitted ? 1 : 0;
  const request = {
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes,
    isolationLevel,
    topics,
    forgottenTopicsData: [],
    isAdopting,
    readsWholeLog,
  };
  const hasIds = reads.every(({ topicId }) => topicId !== undefined);
  const response = await peers.send(
    endpoint,
    Fetch,
    request,
    hasIds ? options : { maxVersion: LAST_VERSION_WITH_NAMES, ...options },
  );
  if (failed(response)) return reads.map(() => response);
  if (response.errorCode !== Errors.NONE) return reads.map(() => failureOf(response.errorCode));
  const answers = new Map<string, FetchedPartition>();
  for (const { partitions, topic, topicId } of response.responses)
    for (const answer of partitions) answers.set(`${topic || topicId}-${answer.partitionIndex}`, answer);
  return reads.map(
    ({ partition, topic, topicId }) =>
      answers.get(`${topic}-${partition}`) ?? answers.get(`${topicId}-${partition}`) ?? UNANSWERED,
  );
}

/** An answer without an error, or its error. */
export function unlessRefused(answer: FetchedPartition | Failure): FetchedPartition | Failure {
  return failed(answer) || answer.errorCode === Errors.NONE ? answer : failureOf(answer.errorCode);
}
