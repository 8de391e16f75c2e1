import { Fetch, type FetchResponse } from '../../messages/01_fetch.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import { asLeaderEpoch, asOffset, type NodeId, type Offset } from '../../model/ids.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';
import type { RecordBatch } from '../../records/record_batch.ts';
import { splitBatches } from '../../records/split_batches.ts';
import { type FollowerState, leaderEndpointOf } from '../election/quorum_state.ts';
import { endpointsFromResponse } from '../metadata_partition.ts';
import type { OffsetAndEpoch } from '../offset_and_epoch.ts';
import type { QuorumCore } from '../quorum_core.ts';
import { FETCH_MAX_WAIT_MS, METADATA_PARTITION, METADATA_TOPIC_ID } from '../quorum_settings.ts';
import { directoryIdOrZero } from '../replica_key.ts';
import { SnapshotDownload } from '../snapshots/snapshot_download.ts';

const NEVER = Number.POSITIVE_INFINITY;
const LANE = 'fetch';
/** The first version with topic ids. The other fields that the quorum needs are older. */
const MIN_FETCH_VERSION = 13;
/** A node that knows no leader asks one other node at a time, at this interval. */
const SEARCH_INTERVAL_MS = 50;

interface FetchLoopOptions {
  readonly core: QuorumCore;
  /** Where to look for a leader: `controller.quorum.bootstrap.servers`, else the voters. */
  readonly bootstrap: readonly Endpoint[];
  /** The id to fetch with: -1 while the leader must not count this node's log. */
  readonly replicaId: () => number;
  /** The connection to the leader broke. */
  readonly leaderLost: (leader: NodeId) => void;
  /** The leader reported this high watermark. The local log may end before it. */
  readonly committed: (highWatermark: Offset) => void;
  /** The leader's snapshot with this end is installed. The high watermark may be far beyond it. */
  readonly installed: (endOffset: Offset) => void;
}

type ResponsePartition = FetchResponse['responses'][number]['partitions'][number];

/**
 * Fetches the metadata log from the leader, one request at a time. Each fetch starts at the durable end of the local
 * log, and so acknowledges everything before it. A node that knows no leader sends the same request to other nodes,
 * whose responses name the leader.
 */
export class FetchLoop {
  readonly #options: FetchLoopOptions;
  readonly #core: QuorumCore;
  readonly #download: SnapshotDownload;
  #searchAtMs = Number.NEGATIVE_INFINITY;
  /** The last fetch from the leader failed: an observer also asks other nodes who leads. */
  #isLeaderDoubtful = false;

  constructor(options: FetchLoopOptions) {
    this.#options = options;
    this.#core = options.core;
    this.#download = new SnapshotDownload(options.core, LANE, id => options.installed(id.offset));
  }

  /** Called after every change of the role: a snapshot is not continued from another leader. */
  transitioned(): void {
    this.#download.abandon();
    this.#isLeaderDoubtful = false;
  }

  /** Does what is due now; returns when it next has something to do. */
  advance(nowMs: number): number {
    const { quorum, store, log } = this.#core;
    // The fetch offset tells the leader that everything before it is durable here.
    if (!store.isDurable || log.durableEnd < log.endOffset) return NEVER;
    if (log.isChanging) return NEVER;
    const { state } = quorum;
    if (state.role === 'unattached') return this.#search(nowMs);
    if (state.role !== 'follower') return NEVER;
    const isDoubtful = this.#isLeaderDoubtful || nowMs >= state.fetchDeadlineMs;
    // This node still waits for the leader to tell it the cluster id, and that leader may be gone.
    if (this.#core.clusterId === undefined) return isDoubtful ? this.#search(nowMs) : state.fetchDeadlineMs;
    const readyAtMs = this.#core.requests.readyAtMs(LANE);
    if (nowMs >= readyAtMs) {
      this.#follow(state);
      return NEVER;
    }
    return quorum.isVoter || !isDoubtful ? readyAtMs : Math.min(readyAtMs, this.#search(nowMs));
  }

  #follow(state: FollowerState): void {
    const endpoint = leaderEndpointOf(state);
    if (this.#download.isUnderWay) {
      this.#download.fetch(endpoint, this.#options.replicaId());
      return;
    }
    this.#core.requests.send(
      { lane: LANE, endpoint, isLong: true },
      Fetch,
      this.#request(),
      answer => this.#handleResponse(answer, state),
      {
        minVersion: MIN_FETCH_VERSION,
      },
    );
  }

  /** Asks a random node who leads; returns when to ask the next. */
  #search(nowMs: number): number {
    const lane = 'search';
    const dueAtMs = Math.max(this.#searchAtMs, this.#core.requests.readyAtMs(lane));
    if (nowMs < dueAtMs) return dueAtMs;
    const endpoints = this.#searchable();
    if (endpoints.length === 0) return NEVER;
    this.#searchAtMs = nowMs + SEARCH_INTERVAL_MS;
    const endpoint = endpoints[Math.floor(this.#core.random.fraction() * endpoints.length)]!;
    const request = { ...this.#request(), maxWaitMs: 0 };
    this.#core.requests.send(
      { lane, endpoint, isLong: true },
      Fetch,
      request,
      answer => this.#handleResponse(answer, undefined),
      {
        minVersion: MIN_FETCH_VERSION,
      },
    );
    return this.#searchAtMs;
  }

  #searchable(): readonly Endpoint[] {
    const { voters, local, localVoter } = this.#core;
    const isOwn = (each: Endpoint) =>
      localVoter.endpoints.some(own => own.host === each.host && own.port === each.port);
    const known = voters.others(local).map(voter => voter.endpoints[0]!);
    const others = [...this.#options.bootstrap, ...known].filter(each => !isOwn(each));
    const names = new Set<string>();
    return others.filter(each => {
      const name = `${each.host}:${each.port}`;
      if (names.has(name)) return false;
      names.add(name);
      return true;
    });
  }

  #request() {
    const { clusterId, quorum, log, local, settings } = this.#core;
    const { offset, epoch } = log.end;
    const partition = {
      partition: METADATA_PARTITION,
      currentLeaderEpoch: quorum.epoch,
      fetchOffset: offset,
      lastFetchedEpoch: epoch,
      partitionMaxBytes: settings.fetchMaxBytes,
      replicaDirectoryId: directoryIdOrZero(local),
      highWatermark: this.#core.committedEnd ?? asOffset(-1n),
    };
    const replicaId = this.#options.replicaId();
    return {
      clusterId: clusterId ?? null,
      foundingId: offset > 0n ? this.#core.founding.id : null,
      replicaState: { replicaId, replicaEpoch: -1n },
      maxWaitMs: Math.min(FETCH_MAX_WAIT_MS, Math.floor(settings.fetchTimeoutMs / 4)),
      minBytes: 0,
      maxBytes: settings.fetchMaxBytes,
      topics: [{ topicId: METADATA_TOPIC_ID, partitions: [partition] }],
      forgottenTopicsData: [],
    };
  }

  /** @param asked the state in which the leader was asked; undefined for a search */
  #handleResponse(answer: FetchResponse | Failure, asked: FollowerState | undefined): boolean {
    const core = this.#core;
    if (failed(answer)) {
      if (asked === undefined) return false;
      this.#isLeaderDoubtful = true;
      if (answer.code === Errors.NETWORK_EXCEPTION) this.#options.leaderLost(asked.leaderId);
      return false;
    }
    const partition = partitionOf(answer);
    if (answer.errorCode !== Errors.NONE || partition === undefined) {
      if (answer.errorCode !== Errors.BROKER_NOT_AVAILABLE) core.unexpected('a fetch', answer.errorCode);
      else if (asked !== undefined) this.#isLeaderDoubtful = true;
      return false;
    }
    const { leaderId, leaderEpoch } = partition.currentLeader;
    const endpoints = endpointsFromResponse(leaderId, answer.nodeEndpoints, core.listenerName);
    const isHandled = core.checkResponse(partition.errorCode, { epoch: leaderEpoch, leaderId, endpoints });
    if (isHandled !== undefined) return isHandled;
    const { state } = core.quorum;
    // A search that happens to reach the leader counts as a fetch.
    if (state.role !== 'follower' || (asked !== undefined && asked !== state)) return true;
    if (core.log.isChanging || core.clusterId === undefined) return false;
    this.#isLeaderDoubtful = false;
    if (answer.foundingId !== null && answer.foundingId !== core.founding.id) {
      void core.founding.adopt(answer.foundingId).then(failure => failure && core.fatal(failure));
    }
    const isUsed = this.#take(partition);
    if (isUsed) core.quorum.noteFetched(core.now());
    return isUsed;
  }

  /** Applies the leader's response: a truncation, a snapshot to load, or records. */
  #take(partition: ResponsePartition): boolean {
    const { divergingEpoch, snapshotId } = partition;
    if (divergingEpoch.epoch >= 0 && divergingEpoch.endOffset >= 0n) {
      const { epoch, endOffset } = divergingEpoch;
      void this.#truncate({ epoch: asLeaderEpoch(epoch), offset: asOffset(endOffset) });
      return true;
    }
    if (snapshotId.epoch >= 0 && snapshotId.endOffset >= 0n) {
      const { epoch, endOffset } = snapshotId;
      return this.#download.begin({ epoch: asLeaderEpoch(epoch), offset: asOffset(endOffset) });
    }
    const isAppended = this.#append(partition.records ?? []);
    if (partition.highWatermark >= 0n) this.#options.committed(asOffset(partition.highWatermark));
    return isAppended;
  }

  async #truncate(divergence: OffsetAndEpoch): Promise<void> {
    const core = this.#core;
    const { endOffset } = core.log;
    const end = await core.log.truncateTo(divergence, core.committedEnd);
    if (failed(end)) {
      core.fatal(end);
      return;
    }
    if (end < endOffset) {
      core.logger.info("truncated the log where it diverges from the leader's", {
        endOffset: end,
        ...divergence,
      });
    }
    core.wake();
  }

  #append(records: readonly Buffer[]): boolean {
    const core = this.#core;
    if (records.every(chunk => chunk.length === 0)) return true;
    const bytes = records.length === 1 ? records[0]! : Buffer.concat(records);
    const { batches, failure } = splitBatches(bytes);
    const used = this.#usable(batches);
    const wrong = failure ?? used.wrong;
    const unappended = used.batches.length === 0 ? undefined : core.log.append(used.batches);
    if (wrong === undefined && unappended === undefined) return true;
    core.logger.error('rejected records from the leader', { error: (unappended ?? wrong)!.message });
    return false;
  }

  /** The batches before the first one that is damaged or does not continue the log. */
  #usable(batches: readonly RecordBatch[]): { batches: RecordBatch[]; wrong: Failure | undefined } {
    const { log, quorum } = this.#core;
    let { offset, epoch } = log.end;
    const usable: RecordBatch[] = [];
    for (const batch of batches) {
      const batchEpoch = batch.partitionLeaderEpoch;
      let wrong: string | undefined;
      if (batch.baseOffset !== offset) wrong = `starts at ${batch.baseOffset}, but the log ends at ${offset}`;
      else if (batchEpoch < epoch || batchEpoch > quorum.epoch)
        wrong = `has epoch ${batchEpoch}, outside of ${epoch} to ${quorum.epoch}`;
      else if (!batch.isCrcValid()) wrong = 'fails its checksum';
      if (wrong !== undefined) {
        const message = `The batch at ${batch.baseOffset} ${wrong}`;
        return { batches: usable, wrong: new Failure(Errors.CORRUPT_MESSAGE, message) };
      }
      usable.push(batch);
      offset = batch.nextOffset;
      epoch = batchEpoch;
    }
    return { batches: usable, wrong: undefined };
  }
}

function partitionOf(answer: FetchResponse): ResponsePartition | undefined {
  const [topic] = answer.responses;
  const [partition] = topic?.partitions ?? [];
  return partition?.partitionIndex === METADATA_PARTITION ? partition : undefined;
}
