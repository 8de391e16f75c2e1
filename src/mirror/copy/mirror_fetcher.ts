import type { ClusterClient } from '../../client/cluster_client.ts';
import { FIRST_FETCH_BY_ID } from '../../client/consumer/fetch_request.ts';
import { findLogBounds } from '../../client/log_bounds.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { Fetch, type FetchResponse } from '../../messages/01_fetch.ts';
import type { Mirror } from '../../metadata/image/mirror_image.ts';
import { type ErrorCode, Errors, errorText } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { NO_NODE, type NodeId } from '../../model/ids.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { wait } from '../../model/wait.ts';
import type { PeerClient } from '../../peers/peer_client.ts';
import { checkSourceId, isOtherTopic, unreachable } from '../source/source_client.ts';
import type { FetchPosition, PartitionCopy } from './partition_copy.ts';

const MAX_FETCH_BYTES = 16 * 1024 ** 2;
const MAX_PARTITION_BYTES = 4 * 1024 ** 2;
const MAX_WAIT_MS = 500;
/** The wait while a partition is left out until its batches are committed. */
const SHORT_WAIT_MS = 10;
const IDLE_MS = 100;
const FETCH_TIMEOUT_MS = 30_000;
/** A leader that hangs gives no error, so only fresh metadata shows its successor. */
const METADATA_AGE_MS = 3_000;

interface FetcherOptions {
  readonly source: ClusterClient;
  readonly mirror: () => Mirror;
  readonly received: (bytes: number) => void;
}

/**
 * Fetches the partitions that this broker leads, with one loop for each broker of the source. It reads as a consumer
 * with `read_uncommitted`: up to the high watermark, with aborted records and transaction markers.
 */
export class MirrorFetcher {
  readonly #options: FetcherOptions;
  readonly #lane: PeerClient;
  #byLeader: ReadonlyMap<NodeId, readonly PartitionCopy[]> = new Map();
  readonly #loops = new Set<NodeId>();
  #topics: ReadonlySet<string> = new Set();
  #refreshDueMs = 0;
  #isRefreshing = false;
  #isFindingBounds = false;
  #metadataFailure: Failure | undefined;
  /** The throttle allows no fetch before this time. */
  #throttledUntilMs = 0;
  /** Halved after a timeout, so that a slow link still makes progress. */
  #maxBytes = MAX_FETCH_BYTES;

  constructor(options: FetcherOptions) {
    this.#options = options;
    this.#lane = options.source.openLane();
  }

  stop(): void {
    this.#byLeader = new Map();
    this.#options.source.close();
  }

  /** Sets the partitions to copy. Called several times a second, which also drives all retries. */
  assign(copies: readonly PartitionCopy[]): void {
    const { source } = this.#options;
    const topics = new Set(copies.map(({ topic }) => topic));
    for (const topic of this.#topics) if (!topics.has(topic)) source.forgetTopic(topic);
    for (const topic of topics) source.watchTopic(topic);
    this.#topics = topics;
    this.#byLeader = groupBy(copies, copy => this.#leaderOf(copy));
    for (const leader of this.#byLeader.keys())
      if (leader !== NO_NODE && !this.#loops.has(leader)) void this.#loop(leader);
    if (copies.length > 0) void this.#refreshIfDue();
    void this.#findBounds(copies.filter(({ needsBounds }) => needsBounds));
  }

  /** Finds a partition's leader at the source, or tells the partition why it has none. */
  #leaderOf(copy: PartitionCopy): NodeId {
    const { metadata } = this.#options.source;
    const topic = metadata.topic(copy.topic);
    const leader = metadata.partition(copy)?.leader ?? NO_NODE;
    if (this.#metadataFailure !== undefined) copy.interrupt(this.#metadataFailure.message);
    else if (topic === undefined) this.#refreshDueMs = 0;
    else if (topic.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION) copy.stop('deleted');
    else if (topic.errorCode !== Errors.NONE) copy.interrupt(refusalText(topic.errorCode));
    else if (isOtherTopic(copy.entry.sourceTopicId, topic.topicId)) copy.stop('recreated');
    else if (metadata.brokers.has(leader)) return leader;
    else this.#retry(copy, 'The partition has no leader at the source');
    return NO_NODE;
  }

  #retry(copy: PartitionCopy, problem: string): void {
    copy.interrupt(problem);
    this.#refreshDueMs = 0;
  }

  async #refreshIfDue(): Promise<void> {
    const { mirror, source } = this.#options;
    const nowMs = source.ports.clock.monotonicMs();
    if (this.#isRefreshing || nowMs < this.#refreshDueMs) return;
    this.#isRefreshing = true;
    this.#refreshDueMs = nowMs + METADATA_AGE_MS;
    const failure = await source.refreshMetadata();
    this.#isRefreshing = false;
    this.#metadataFailure =
      failure === undefined
        ? checkSourceId(mirror(), source.metadata.clusterId)
        : unreachable(mirror(), failure);
    if (failure === undefined && this.#metadataFailure !== undefined) source.metadata.forgetBrokers();
  }

  async #findBounds(copies: readonly PartitionCopy[]): Promise<void> {
    if (this.#isFindingBounds || copies.length === 0) return;
    this.#isFindingBounds = true;
    const asked = copies.map(({ endOffset, partition, topic }) => ({ topic, partition, endOffset }));
    const found = await findLogBounds(this.#options.source, asked, { isolationLevel: 'read_uncommitted' });
    this.#isFindingBounds = false;
    for (const [index, copy] of copies.entries()) {
      const bounds = found.get(partitionKey(copy));
      if (bounds !== undefined) copy.boundsFound(bounds, asked[index]!.endOffset);
    }
  }

  async #loop(leader: NodeId): Promise<void> {
    const { metadata, ports } = this.#options.source;
    this.#loops.add(leader);
    // A full response has room for the first partitions only, so those that got records go to the end.
    const servedMs = new WeakMap<PartitionCopy, number>();
    for (let copies = this.#byLeader.get(leader); copies !== undefined; copies = this.#byLeader.get(leader)) {
      const nowMs = ports.clock.monotonicMs();
      if (this.#options.mirror().throttle > 0n && nowMs < this.#throttledUntilMs) {
        await wait(ports.clock, Math.min(MAX_WAIT_MS, this.#throttledUntilMs - nowMs));
        continue;
      }
      const positions = copies.flatMap(copy => {
        const known = metadata.partition(copy);
        return (known?.leader === leader ? copy.position(known.leaderEpoch, nowMs) : undefined) ?? [];
      });
      const isAnyAhead = copies.some(({ isAhead }) => isAhead);
      positions.sort((one, other) => (servedMs.get(one.copy) ?? 0) - (servedMs.get(other.copy) ?? 0));
      if (positions.length === 0) await wait(ports.clock, isAnyAhead ? SHORT_WAIT_MS : IDLE_MS);
      else
        for (const copy of await this.#fetch(leader, positions, isAnyAhead ? SHORT_WAIT_MS : MAX_WAIT_MS))
          servedMs.set(copy, nowMs);
    }
    this.#loops.delete(leader);
  }

  /** @returns the partitions that got records */
  async #fetch(
    leader: NodeId,
    positions: readonly FetchPosition[],
    maxWaitMs: number,
  ): Promise<PartitionCopy[]> {
    const { mirror, received, source } = this.#options;
    const response = await this.#send(leader, positions, maxWaitMs);
    if (source.isClosed) return [];
    if (failed(response) || response.errorCode !== Errors.NONE) {
      if (failed(response) && response.code === Errors.REQUEST_TIMED_OUT)
        this.#maxBytes = Math.ceil(this.#maxBytes / 2);
      const problem = failed(response)
        ? unreachable(mirror(), response).message
        : refusalText(response.errorCode);
      for (const { copy } of positions) this.#retry(copy, problem);
      return [];
    }
    this.#maxBytes = Math.min(MAX_FETCH_BYTES, Math.ceil(this.#maxBytes * 1.05));
    const isById = response.responses[0]?.topic === '';
    const asked = new Map(
      positions.map(each => [
        `${isById ? each.copy.entry.sourceTopicId : each.copy.topic}-${each.copy.partition}`,
        each,
      ]),
    );
    const served: PartitionCopy[] = [];
    let bytes = 0;
    for (const { partitions, topic, topicId } of response.responses) {
      for (const answer of partitions) {
        const position = asked.get(`${isById ? topicId : topic}-${answer.partitionIndex}`);
        if (position === undefined) continue;
        const { copy } = position;
        const sizeBytes = answer.records?.[0]?.length ?? 0;
        bytes += sizeBytes;
        if (sizeBytes > 0) served.push(copy);
        if (answer.errorCode === Errors.NONE) copy.fetched(position, answer);
        else if (answer.errorCode === Errors.OFFSET_OUT_OF_RANGE) copy.outOfRange();
        else this.#retry(copy, refusalText(answer.errorCode));
      }
    }
    received(bytes);
    this.#charge(bytes);
    return served;
  }

  #charge(bytes: number): void {
    const throttle = Number(this.#options.mirror().throttle);
    const nowMs = this.#options.source.ports.clock.monotonicMs();
    this.#throttledUntilMs =
      throttle === 0 ? 0 : Math.max(this.#throttledUntilMs, nowMs - MAX_WAIT_MS) + (1000 * bytes) / throttle;
  }

  async #send(
    leader: NodeId,
    positions: readonly FetchPosition[],
    maxWaitMs: number,
  ): Promise<FetchResponse | Failure> {
    const { mirror, source } = this.#options;
    const endpoint = source.metadata.brokers.get(leader);
    if (endpoint === undefined) return new Failure(Errors.BROKER_NOT_AVAILABLE, `Broker ${leader} is down`);
    const topics = Array.from(
      groupBy(positions, ({ copy }) => copy.topic),
      ([topic, ofTopic]) => ({
        topic,
        topicId: ofTopic[0]!.copy.entry.sourceTopicId,
        partitions: ofTopic.map(({ copy, fetchOffset, sourceEpoch }) => ({
          partition: copy.partition,
          currentLeaderEpoch: sourceEpoch,
          fetchOffset,
          partitionMaxBytes: MAX_PARTITION_BYTES,
        })),
      }),
    );
    const maxBytes = Math.min(this.#maxBytes, Math.ceil(Number(mirror().throttle) / 4) || Infinity);
    return await this.#lane.send(
      endpoint,
      Fetch,
      { maxWaitMs, minBytes: 1, maxBytes, topics, forgottenTopicsData: [] },
      {
        timeoutMs: FETCH_TIMEOUT_MS,
        connectTimeoutMs: source.timeouts.connectTimeoutMs,
        ...(topics.some(({ topicId }) => topicId === ZERO_UUID) && { maxVersion: FIRST_FETCH_BY_ID - 1 }),
      },
    );
  }
}

function refusalText(code: number): string {
  if (code === Errors.TOPIC_AUTHORIZATION_FAILED) return "The source's user needs Read on the topic";
  return `The source refuses to serve it: ${errorText(code as ErrorCode)}`;
}
