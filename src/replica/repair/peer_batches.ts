import type { Expired } from '../../log/compaction/deletion_expiry.ts';
import { type Hole, isFiller } from '../../log/files/holes.ts';
import type { PartitionLog } from '../../log/partition_log.ts';
import { sizeOf } from '../../log/size_of.ts';
import { Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { asOffset, maxOffset, type Offset } from '../../model/ids.ts';
import { fetchOnce } from '../../peers/partition_reads.ts';
import type { Endpoint, PeerSender } from '../../peers/peer_sender.ts';
import { AbortedBatches } from '../../records/aborted_batches.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { splitBatches } from '../../records/split_batches.ts';
import type { Partition } from '../partition.ts';

const REQUEST_TIMEOUT_MS = 10_000;
const FETCH_BYTES = 1024 * 1024;
/** The first version with topic ids that followers answer too. */
const MIN_FETCH_VERSION = 13;

export interface FetchedBatches {
  readonly batches: readonly { readonly batch: RecordBatch; readonly isAborted: boolean }[];
  /** Set if tombstones or markers have expired above the fetched offset. Kafka and earlier releases don't say. */
  readonly expired?: Expired | undefined;
}

type Fetched = FetchedBatches | NoBatches;

/** Fetches at least one batch, from the one that has the offset on. */
export type BatchFetcher = (offset: Offset, dropsAborted: boolean) => Promise<Fetched>;

interface Peer extends Pick<Source, 'partition' | 'dropsAborted'> {
  readonly peers: PeerSender;
  readonly endpoint: Endpoint;
  /** Whether the other replica leads. */
  readonly isLeader: boolean;
  /** Whether the batches are for adopt_compaction.ts. */
  readonly isAdopting: boolean;
  /** See the field of Fetch. */
  readonly readsWholeLog: boolean;
}

interface Source {
  readonly fetcher: BatchFetcher;
  readonly partition: Partition;
  /** The search ends once the batches have this size. */
  readonly maxBytes: number;
  /** Whether to leave out aborted records, which this replica may have compacted away with their index entries. */
  readonly dropsAborted: boolean;
}

/** A replica that is `behind` can't serve the offsets yet. One that `lacks` them has no intact records of their epoch. One that is `damaged` there waits for a repair itself, or is being truncated. */
export type NoBatches = 'unreachable' | 'behind' | 'damaged' | 'lacks';

interface PeerBatches {
  readonly batches: readonly RecordBatch[];
  /** The offset from which the rest of the hole has to be fetched; undefined if there is none. */
  readonly nextOffset: Offset | undefined;
  /** Whether the replica has no batch for some of these offsets. */
  readonly hasGap: boolean;
}

/** Fetches the batches of a hole from another replica, leader or not. */
export async function peerBatches(
  source: Source,
  hole: Pick<Hole, 'offset' | 'endOffset'>,
): Promise<PeerBatches | NoBatches> {
  const log = source.partition.log!;
  const batches: RecordBatch[] = [];
  let sizeBytes = 0;
  let previousEnd = hole.offset;
  let hasGap = false;
  while (sizeBytes < source.maxBytes) {
    const fetched = await source.fetcher(maxOffset(previousEnd, log.logStartOffset), source.dropsAborted);
    // The start of a hole may be at this replica, and the rest at another.
    if (typeof fetched === 'string')
      return batches.length === 0 ? fetched : { batches, hasGap, nextOffset: previousEnd };
    for (const { batch, isAborted } of fetched.batches) {
      const fit = fitOf(batch, log, { offset: previousEnd, endOffset: hole.endOffset });
      if (fit === 'wrong') return 'lacks';
      if (fit === 'ours' && !isAborted) batches.push(batch);
      hasGap ||= batch.baseOffset > maxOffset(previousEnd, log.logStartOffset);
      sizeBytes += batch.sizeBytes;
      previousEnd = batch.nextOffset;
      if (previousEnd >= hole.endOffset) return { batches, hasGap, nextOffset: undefined };
    }
  }
  return { batches, hasGap, nextOffset: previousEnd };
}

/** Fetches a hole from an offset on, and keeps nothing. */
export async function measureRest(
  source: Source,
  { endOffset }: Hole,
  from: Offset | undefined,
): Promise<{ readonly sizeBytes: number; readonly hasGap: boolean } | NoBatches> {
  const rest = { sizeBytes: 0, hasGap: false };
  for (let offset = from; offset !== undefined; ) {
    const found = await peerBatches(source, { offset, endOffset });
    if (typeof found === 'string') return found;
    rest.sizeBytes += sizeOf(found.batches);
    rest.hasGap ||= found.hasGap;
    offset = found.nextOffset;
  }
  return rest;
}

/** The batches of a hole, fetched while they are used. */
export async function* streamBatches(source: Source, hole: Hole): AsyncIterable<RecordBatch | 'interrupted'> {
  for (let offset: Offset | undefined = hole.offset; offset !== undefined; ) {
    const found: PeerBatches | NoBatches = await peerBatches(source, { offset, endOffset: hole.endOffset });
    if (typeof found === 'string') return yield 'interrupted';
    yield* found.batches;
    offset = found.nextOffset;
  }
}

/** Whether a batch belongs at the start of the rest of a hole. The same offset and leader epoch mean the same records. */
function fitOf(
  batch: RecordBatch,
  log: PartitionLog,
  rest: Pick<Hole, 'offset' | 'endOffset'>,
): 'ours' | 'unneeded' | 'wrong' {
  const { baseOffset, nextOffset, partitionLeaderEpoch } = batch;
  const { logStartOffset, highWatermark, config } = log;
  if (!batch.isCrcValid() || isFiller(batch) || baseOffset < rest.offset) return 'wrong';
  const isOurs =
    nextOffset <= rest.endOffset &&
    log.leaderEpochAt(maxOffset(baseOffset, logStartOffset)) === partitionLeaderEpoch;
  if (isOurs) return 'ours';
  if (!config.cleanupPolicy.compact) return baseOffset >= rest.endOffset ? 'unneeded' : 'wrong';
  // Below the high watermark, two replicas differ only in what each has compacted away.
  return rest.endOffset <= highWatermark ? 'unneeded' : 'wrong';
}

/** Tiered logs are not compacted, so aborted records are never left out. */
export async function fetchFromTier({ tiering: { remote } }: PartitionLog, offset: Offset): Promise<Fetched> {
  if (remote === undefined || failed(await remote.tieredEnd())) return 'unreachable';
  const file = remote.files.find(({ baseOffset, endOffset }) => baseOffset <= offset && offset < endOffset);
  const read = await file?.read(offset);
  if (failed(read)) return 'unreachable';
  if (read === undefined || read.sizeBytes === 0) return 'lacks';
  const { batches } = splitBatches(Buffer.concat(read.chunks));
  return { batches: batches.map(batch => ({ batch, isAborted: false })) };
}

export async function fetchFromPeer(
  { peers, endpoint, isLeader, partition, dropsAborted, isAdopting, readsWholeLog }: Peer,
  fetchOffset: Offset,
): Promise<Fetched> {
  const { index, topic, topicId } = partition;
  const [answer] = await fetchOnce(
    { peers, endpoint, timeoutMs: REQUEST_TIMEOUT_MS, minVersion: MIN_FETCH_VERSION },
    [{ topic, topicId, partition: index, offset: fetchOffset, maxBytes: FETCH_BYTES }],
    { maxBytes: FETCH_BYTES, onlyCommitted: dropsAborted, isAdopting, readsWholeLog },
  );
  if (answer === undefined || failed(answer)) return 'unreachable';
  // A follower's hole goes when it follows its leader's log start, or truncates its log.
  if (answer.errorCode === Errors.OFFSET_OUT_OF_RANGE && isLeader) return 'behind';
  if (answer.errorCode === Errors.OFFSET_OUT_OF_RANGE || answer.errorCode === Errors.CORRUPT_MESSAGE)
    return 'lacks';
  if (answer.errorCode === Errors.REPLICA_NOT_AVAILABLE) return 'damaged';
  const { batches } = splitBatches(answer.records?.[0] ?? Buffer.alloc(0));
  if (answer.errorCode !== Errors.NONE || batches.length === 0) return 'behind';
  const aborted = new AbortedBatches(answer.abortedTransactions);
  const judged = batches.map(batch => ({ batch, isAborted: aborted.isAborted(batch) }));
  const { count, endOffset } = answer.expired;
  return { batches: judged, expired: endOffset < 0n ? undefined : { count, endOffset: asOffset(endOffset) } };
}
