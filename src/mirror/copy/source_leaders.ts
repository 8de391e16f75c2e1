import type { ClusterClient } from '../../client/cluster_client.ts';
import type { Mirror } from '../../metadata/image/mirror_image.ts';
import { type ErrorCode, Errors, errorText } from '../../model/error_codes.ts';
import type { Failure } from '../../model/failure.ts';
import { groupBy } from '../../model/group_by.ts';
import { NO_NODE, type NodeId } from '../../model/ids.ts';
import { checkSourceId, isOtherTopic, unreachable } from '../source/source_client.ts';
import type { PartitionCopy } from './partition_copy.ts';

/** A leader that was replaced without knowing it gives no error. The sync notices that sooner, unless it fails. */
const MAX_AGE_MS = 60_000;
/** The pause between two refreshes grows to this while the metadata stays in doubt. */
const DOUBT_PAUSE = { firstMs: 250, maxMs: 3_000 };

export function refusalText(code: number): string {
  if (code === Errors.TOPIC_AUTHORIZATION_FAILED) return "The source's user needs Read on the topic";
  return `The source refuses to serve it: ${errorText(code as ErrorCode)}`;
}

/** Knows the leaders at the source. Its metadata grows with the partitions, so it is fetched only when there is a reason. */
export class SourceLeaders {
  readonly #source: ClusterClient;
  readonly #mirror: () => Mirror;
  #topics: ReadonlySet<string> = new Set();
  #isInDoubt = true;
  #refreshedMs = -Infinity;
  #pauseMs = 0;
  #isRefreshing = false;
  #failure: Failure | undefined;

  constructor(source: ClusterClient, mirror: () => Mirror) {
    this.#source = source;
    this.#mirror = mirror;
  }

  doubt(): void {
    this.#isInDoubt = true;
  }

  /** Sorts partitions by their leaders, and tells those without one why. */
  sort(copies: readonly PartitionCopy[]): ReadonlyMap<NodeId, readonly PartitionCopy[]> {
    const source = this.#source;
    const topics = new Set(copies.map(({ topic }) => topic));
    for (const topic of this.#topics) if (!topics.has(topic)) source.forgetTopic(topic);
    for (const topic of topics) source.watchTopic(topic);
    const byLeader = groupBy(copies, copy => this.#leaderOf(copy));
    if (byLeader.delete(NO_NODE)) this.doubt();
    this.#topics = topics;
    if (copies.length > 0) void this.#refreshIfDue();
    return byLeader;
  }

  #leaderOf(copy: PartitionCopy): NodeId {
    const { metadata } = this.#source;
    const topic = metadata.topic(copy.topic);
    const leader = metadata.partition(copy)?.leader ?? NO_NODE;
    if (this.#failure !== undefined) copy.interrupt(this.#failure.message);
    else if (topic === undefined) this.#pauseMs = 0;
    else if (topic.errorCode === Errors.UNKNOWN_TOPIC_OR_PARTITION) copy.stop('deleted');
    else if (topic.errorCode !== Errors.NONE) copy.interrupt(refusalText(topic.errorCode));
    else if (isOtherTopic(copy.entry.sourceTopicId, topic.topicId)) copy.stop('recreated');
    else if (metadata.brokers.has(leader)) return leader;
    else copy.interrupt('The partition has no leader at the source');
    return NO_NODE;
  }

  async #refreshIfDue(): Promise<void> {
    const source = this.#source;
    const ageMs = source.ports.clock.monotonicMs() - this.#refreshedMs;
    if (this.#isRefreshing || ageMs < (this.#isInDoubt ? this.#pauseMs : MAX_AGE_MS)) return;
    const { firstMs, maxMs } = DOUBT_PAUSE;
    this.#pauseMs = ageMs > 2 * maxMs ? 0 : Math.min(maxMs, this.#pauseMs + firstMs);
    [this.#isRefreshing, this.#isInDoubt] = [true, false];
    this.#refreshedMs = source.ports.clock.monotonicMs();
    const failure = await source.refreshMetadata();
    this.#isRefreshing = false;
    this.#failure =
      failure === undefined
        ? checkSourceId(this.#mirror(), source.metadata.clusterId)
        : unreachable(this.#mirror(), failure);
    if (failure === undefined && this.#failure !== undefined) source.metadata.forgetBrokers();
  }
}
