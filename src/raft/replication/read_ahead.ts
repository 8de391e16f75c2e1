import { Fetch, type FetchResponse } from '../../messages/01_fetch.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asOffset, NO_NODE, type Offset } from '../../model/ids.ts';
import { STALL_MS } from '../../model/stalls.ts';
import { intactBatches } from '../../records/intact_batches.ts';
import { endpointsFromResponse } from '../metadata_partition.ts';
import { compareOffsetAndEpoch } from '../offset_and_epoch.ts';
import type { QuorumCore } from '../quorum_core.ts';
import { METADATA_PARTITION, METADATA_TOPIC_ID } from '../quorum_settings.ts';
import type { ListenerFeed } from './listener_feed.ts';

const NEVER = Number.POSITIVE_INFINITY;
const LANE = 'read ahead';
/** The first version with topic ids. */
const MIN_FETCH_VERSION = 13;
/** Listeners wait this long for the local disk. */
const PATIENCE_MS = 250;
/** These fetches don't wait at the leader, because the next regular one shares their connection. */
const POLL_MS = 100;
/** A leader resigns when it has been behind its followers for this long. It demotes its own broker before that. */
const MAX_BEHIND_MS = STALL_MS + 1_000;

/**
 * Keeps a node informed while its metadata disk is stalled or slow, so that it stops leading replaced partitions and
 * sends clients to their new leaders.
 *
 * A follower fetches committed records like a consumer, which acknowledges nothing, and passes them to the listeners
 * from memory. Its log catches up later in the regular way. A leader passes on what its followers have committed
 * without it, and resigns if that goes on. Votes, acknowledgements and snapshots still wait for the disk.
 */
export class ReadAhead {
  readonly #core: QuorumCore;
  readonly #feeds: () => Iterable<ListenerFeed>;
  readonly #resign: () => void;
  /** Set while the node waits for its disk. */
  #waiting: { readonly durableEnd: Offset; readonly sinceMs: number } | undefined;
  #pollAtMs = Number.NEGATIVE_INFINITY;
  /** Failed fetches in a row. Every second one goes to the next voter, which may know another leader. */
  #failures = 0;
  /** Grows while this leader is behind its followers, and shrinks while it is not. */
  #behindMs = 0;
  #advancedMs = 0;

  constructor(core: QuorumCore, feeds: () => Iterable<ListenerFeed>, resign: () => void) {
    this.#core = core;
    this.#feeds = feeds;
    this.#resign = resign;
  }

  /** Does what is due now; returns when it next has something to do. */
  advance(nowMs: number): number {
    const { log, quorum, knownHighWatermark } = this.#core;
    const overdueAtMs = this.#overdueAtMs(nowMs);
    const isLeader = quorum.role === 'leader';
    const isBehind = isLeader && nowMs >= overdueAtMs && (knownHighWatermark ?? 0n) > log.durableEnd;
    this.#countBehind(isBehind, nowMs);
    if (nowMs < overdueAtMs) return overdueAtMs;
    if (!isLeader) return this.#poll(nowMs);
    if (isBehind) for (const feed of this.#feeds()) feed.allowUnsynced(knownHighWatermark!);
    return nowMs + POLL_MS;
  }

  #overdueAtMs(nowMs: number): number {
    const { log, store } = this.#core;
    const { durableEnd } = log;
    if (store.isDurable && durableEnd >= log.endOffset && !log.isChanging) this.#waiting = undefined;
    else if (this.#waiting?.durableEnd !== durableEnd) this.#waiting = { durableEnd, sinceMs: nowMs };
    return (this.#waiting?.sinceMs ?? NEVER) + PATIENCE_MS;
  }

  #countBehind(isBehind: boolean, nowMs: number): void {
    const elapsedMs = nowMs - this.#advancedMs;
    this.#advancedMs = nowMs;
    // A pause of the process is not the disk's fault.
    this.#behindMs = Math.max(0, this.#behindMs + (isBehind ? Math.min(elapsedMs, POLL_MS) : -elapsedMs));
    if (this.#behindMs < MAX_BEHIND_MS) return;
    this.#behindMs = 0;
    this.#core.logger.warn(
      'the leader resigns because its metadata disk is far slower than those of the other voters',
    );
    this.#resign();
  }

  #poll(nowMs: number): number {
    const { clusterId, local, quorum, requests, settings, voters } = this.#core;
    const dueAtMs = Math.max(this.#pollAtMs, requests.readyAtMs(LANE));
    if (nowMs < dueAtMs) return dueAtMs;
    const [position] = [...this.#feeds()]
      .flatMap(feed => feed.aheadPosition ?? [])
      .sort(compareOffsetAndEpoch);
    const others = voters.others(local).map(voter => this.#core.endpointOf(voter));
    const asksLeader = quorum.leaderId !== local.id && this.#failures % 2 === 0;
    const endpoint =
      (asksLeader ? quorum.leaderEndpoints[0] : undefined) ??
      others[Math.floor(this.#failures / 2) % others.length];
    if (position === undefined || endpoint === undefined || clusterId === undefined) return NEVER;
    this.#pollAtMs = nowMs + POLL_MS;
    const partition = {
      partition: METADATA_PARTITION,
      currentLeaderEpoch: quorum.epoch,
      fetchOffset: position.offset,
      lastFetchedEpoch: position.epoch,
      partitionMaxBytes: settings.fetchMaxBytes,
    };
    const request = {
      clusterId,
      replicaState: { replicaId: NO_NODE, replicaEpoch: -1n },
      maxWaitMs: 0,
      minBytes: 0,
      maxBytes: settings.fetchMaxBytes,
      topics: [{ topicId: METADATA_TOPIC_ID, partitions: [partition] }],
      forgottenTopicsData: [],
    };
    const handle = (answer: FetchResponse | Failure) => {
      this.#failures = this.#handleResponse(answer) ? 0 : this.#failures + 1;
      return true;
    };
    requests.send({ lane: LANE, endpoint, isLong: true }, Fetch, request, handle, {
      minVersion: MIN_FETCH_VERSION,
    });
    return NEVER;
  }

  /** @returns whether the response came from the leader, or named a new one */
  #handleResponse(answer: FetchResponse | Failure): boolean {
    const core = this.#core;
    if (failed(answer) || answer.errorCode !== Errors.NONE) return false;
    const partition = answer.responses[0]?.partitions[0];
    if (partition === undefined) return false;
    const { leaderId, leaderEpoch: epoch } = partition.currentLeader;
    const endpoints = endpointsFromResponse(leaderId, answer.nodeEndpoints, core.listenerName);
    const isHandled = core.checkResponse(partition.errorCode, { epoch, leaderId, endpoints });
    if (isHandled !== undefined) return isHandled;
    // The leader is alive. An election would only cut this node's broker off from it.
    core.quorum.noteFetched(core.now());
    const records = Buffer.concat(partition.records ?? []);
    const batches = records.length === 0 ? [] : intactBatches([records]);
    if (failed(batches)) return false;
    for (const feed of [...this.#feeds()]) feed.deliverAhead(batches, asOffset(partition.highWatermark));
    return true;
  }
}
