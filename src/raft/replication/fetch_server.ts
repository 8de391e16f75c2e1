import type { FetchRequest, FetchResponse } from '../../messages/01_fetch.ts';
import { assert } from '../../model/assert.ts';
import { type ErrorCode, Errors } from '../../model/error_codes.ts';
import { failed } from '../../model/failure.ts';
import { asLeaderEpoch, asOffset, type Offset } from '../../model/ids.ts';
import { MAX_PARKED_QUORUM_FETCHES, MAX_QUORUM_FETCH_BYTES } from '../../model/limits.ts';
import type { Timer } from '../../model/ports.ts';
import type { MessageInput } from '../../protocol/schema.ts';
import { leaderEndpoint, type QuorumContext } from '../metadata_partition.ts';
import type { OffsetAndEpoch } from '../offset_and_epoch.ts';
import type { QuorumCore } from '../quorum_core.ts';
import { METADATA_PARTITION, METADATA_TOPIC, METADATA_TOPIC_ID } from '../quorum_settings.ts';
import { REPAIR_REPLICA_ID } from '../repair/metadata_copy.ts';
import { type ReplicaKey, replicaKey, replicaText } from '../replica_key.ts';

type Response = MessageInput<typeof FetchResponse>;
type RequestPartition = FetchRequest['topics'][number]['partitions'][number];

const TOPIC_IDS_VERSION = 13;
const REPLICA_STATE_VERSION = 15;
const NODE_ENDPOINTS_VERSION = 16;
/** A fetch waits this long for a new epoch to be stored. Then its sender has to find the leader through other nodes. */
const STORE_WAIT_MS = 100;
const NO_OFFSET = asOffset(-1n);

/** A fetch that is being answered. */
interface PendingFetch {
  readonly replica: ReplicaKey;
  readonly leaderEpoch: number;
  readonly position: OffsetAndEpoch;
  readonly maxBytes: number;
  /** The follower's high watermark; the highest offset when its version does not send one. */
  readonly highWatermark: Offset;
  readonly context: QuorumContext;
}

type FetchOutcome =
  | { readonly kind: 'error'; readonly errorCode: ErrorCode }
  | { readonly kind: 'diverging'; readonly end: OffsetAndEpoch }
  | { readonly kind: 'snapshot'; readonly id: OffsetAndEpoch }
  | { readonly kind: 'records' }
  | { readonly kind: 'highWatermark' }
  | { readonly kind: 'nothing' };

interface Parked {
  readonly pending: PendingFetch;
  readonly timer: Timer;
  release(): void;
}

/**
 * Answers fetches of the metadata log (KIP-595): with records, durable or not, with the position where the logs
 * diverge, or with the snapshot to load first. A fetch also acknowledges everything before its offset. It waits while
 * there is nothing new.
 */
export class FetchServer {
  readonly #core: QuorumCore;
  /** Called when a fetch moved the high watermark. */
  readonly #highWatermarkMoved: () => void;
  /** Waiting fetches, by replica. Each fetch of a consumer has a key of its own. */
  readonly #parked = new Map<unknown, Parked>();
  #storing: Promise<boolean> | undefined;

  constructor(core: QuorumCore, highWatermarkMoved: () => void) {
    this.#core = core;
    this.#highWatermarkMoved = highWatermarkMoved;
  }

  async handle(request: FetchRequest, context: QuorumContext): Promise<Response> {
    const partition = metadataPartition(request, context.version);
    if (partition === undefined) return topLevel(Errors.INVALID_REQUEST);
    const { fetchOffset, lastFetchedEpoch, currentLeaderEpoch } = partition;
    const isValid =
      request.maxWaitMs >= 0 &&
      fetchOffset >= 0n &&
      lastFetchedEpoch >= 0 &&
      lastFetchedEpoch <= currentLeaderEpoch;
    if (!isValid) return this.#response({ errorCode: Errors.INVALID_REQUEST }, context);
    if (!(await this.#whenEpochStored())) return topLevel(Errors.BROKER_NOT_AVAILABLE);
    const { replicaId } = context.version >= REPLICA_STATE_VERSION ? request.replicaState : request;
    const pending: PendingFetch = {
      replica: replicaKey(replicaId, partition.replicaDirectoryId),
      leaderEpoch: currentLeaderEpoch,
      position: { offset: asOffset(fetchOffset), epoch: asLeaderEpoch(lastFetchedEpoch) },
      maxBytes: Math.min(request.maxBytes, partition.partitionMaxBytes, MAX_QUORUM_FETCH_BYTES),
      highWatermark: asOffset(partition.highWatermark),
      context,
    };
    if (replicaId === REPAIR_REPLICA_ID) return await this.#answerRepair(pending);
    let outcome = this.#outcomeOf(pending);
    this.#acknowledge(pending, outcome);
    // The acknowledgement may have moved the high watermark, which this follower waits for.
    if (outcome.kind === 'nothing') outcome = this.#outcomeOf(pending);
    if (outcome.kind === 'nothing' && request.maxWaitMs > 0) {
      await this.#park(pending, request.maxWaitMs);
      outcome = this.#outcomeOf(pending);
    }
    return await this.#answer(pending, outcome);
  }

  /** Gives a node with damaged metadata this node's log, in any role. That acknowledges nothing. */
  async #answerRepair(pending: PendingFetch): Promise<Response> {
    const { log } = this.#core;
    const { position, maxBytes, context } = pending;
    const fit = log.fit(position);
    if (fit.kind !== 'valid') return await this.#answer(pending, fit);
    const records = await log.read(position.offset, maxBytes);
    if (failed(records)) return this.#response({ errorCode: records.code }, context);
    const isSame = !log.isChanging && log.fit(position).kind === 'valid';
    return this.#response(
      isSame ? { errorCode: Errors.NONE, records } : { errorCode: Errors.REPLICA_NOT_AVAILABLE },
      context,
    );
  }

  #whenEpochStored(): Promise<boolean> {
    const { clock, store } = this.#core;
    if (store.isDurable) return store.whenDurable();
    // All fetches share one wait, so a disk that hangs collects none.
    this.#storing ??= new Promise(resolve => {
      const timer = clock.startTimer(STORE_WAIT_MS, () => resolve(false));
      void store.whenDurable().then(isDurable => {
        timer.cancel();
        this.#storing = undefined;
        resolve(isDurable);
      });
    });
    return this.#storing.then(() => store.isDurable);
  }

  #outcomeOf(pending: PendingFetch): FetchOutcome {
    const errorCode = leaderOnlyError(this.#core.quorum, pending.leaderEpoch);
    if (errorCode !== undefined) return { kind: 'error', errorCode };
    const { log } = this.#core;
    const fit = log.fit(pending.position);
    if (fit.kind !== 'valid') return fit;
    if (pending.position.offset < log.endOffset) return { kind: 'records' };
    return this.#highWatermark > pending.highWatermark ? { kind: 'highWatermark' } : { kind: 'nothing' };
  }

  get #highWatermark(): Offset {
    const { state } = this.#core.quorum;
    return (state.role === 'leader' ? state.leader.highWatermark : undefined) ?? NO_OFFSET;
  }

  /** Counts everything before the fetch offset as replicated, if the two logs are the same up to there. */
  #acknowledge(pending: PendingFetch, outcome: FetchOutcome): void {
    const { quorum, log } = this.#core;
    const isSame =
      outcome.kind === 'records' || outcome.kind === 'highWatermark' || outcome.kind === 'nothing';
    if (!isSame || quorum.state.role !== 'leader' || pending.replica.id < 0) return;
    if (pending.replica.id === quorum.local.id) return;
    const at = { leaderEnd: log.endOffset, nowMs: this.#core.now() };
    const isMoved = quorum.state.leader.updateFollower(pending.replica, pending.position.offset, at);
    if (!isMoved) return;
    this.#highWatermarkMoved();
    this.#core.wake();
  }

  #park(pending: PendingFetch, maxWaitMs: number): Promise<void> {
    const key = pending.replica.id < 0 ? {} : replicaText(pending.replica);
    this.#parked.get(key)?.release();
    if (this.#parked.size >= MAX_PARKED_QUORUM_FETCHES) this.#parked.values().next().value?.release();
    return new Promise(resolve => {
      const release = () => {
        if (this.#parked.get(key) === parked) this.#parked.delete(key);
        parked.timer.cancel();
        resolve();
      };
      const parked = { pending, timer: this.#core.clock.startTimer(maxWaitMs, release), release };
      this.#parked.set(key, parked);
    });
  }

  /** Answers the waiting fetches that now have something to get. */
  release(): void {
    for (const parked of [...this.#parked.values()]) {
      if (this.#outcomeOf(parked.pending).kind !== 'nothing') parked.release();
    }
  }

  async #answer(pending: PendingFetch, outcome: FetchOutcome): Promise<Response> {
    const { context } = pending;
    switch (outcome.kind) {
      case 'error':
        return this.#response({ errorCode: outcome.errorCode }, context);
      case 'diverging': {
        const divergingEpoch = { epoch: outcome.end.epoch, endOffset: outcome.end.offset };
        return this.#response({ errorCode: Errors.NONE, divergingEpoch }, context);
      }
      case 'snapshot': {
        const snapshotId = { epoch: outcome.id.epoch, endOffset: outcome.id.offset };
        return this.#response({ errorCode: Errors.NONE, snapshotId }, context);
      }
      case 'records':
        return await this.#readRecords(pending);
      default:
        return this.#response({ errorCode: Errors.NONE }, context);
    }
  }

  async #readRecords(pending: PendingFetch): Promise<Response> {
    const { quorum, log } = this.#core;
    const { state } = quorum;
    const records = await log.read(pending.position.offset, pending.maxBytes);
    // A leader never truncates its log, so the records are valid if this node led the whole time.
    const errorCode = leaderOnlyError(quorum, pending.leaderEpoch);
    if (errorCode !== undefined || quorum.state !== state) {
      return this.#response({ errorCode: errorCode ?? Errors.NOT_LEADER_OR_FOLLOWER }, pending.context);
    }
    if (failed(records)) {
      const isGone = pending.position.offset < log.startOffset;
      if (!isGone) this.#core.fatal(records);
      const error = isGone ? Errors.OFFSET_OUT_OF_RANGE : Errors.UNKNOWN_SERVER_ERROR;
      return this.#response({ errorCode: error }, pending.context);
    }
    return this.#response({ errorCode: Errors.NONE, records }, pending.context);
  }

  #response(
    part: {
      readonly errorCode: ErrorCode;
      readonly records?: readonly Buffer[];
      readonly divergingEpoch?: { readonly epoch: number; readonly endOffset: bigint };
      readonly snapshotId?: { readonly epoch: number; readonly endOffset: bigint };
    },
    context: QuorumContext,
  ): Response {
    const { quorum, log } = this.#core;
    const endpoint = leaderEndpoint(quorum, context);
    return {
      errorCode: Errors.NONE,
      sessionId: 0,
      foundingId: this.#core.founding.id,
      responses: [
        {
          topic: METADATA_TOPIC,
          topicId: METADATA_TOPIC_ID,
          partitions: [
            {
              partitionIndex: METADATA_PARTITION,
              highWatermark: this.#highWatermark,
              logStartOffset: log.startOffset,
              currentLeader: { leaderId: quorum.leaderId ?? -1, leaderEpoch: quorum.epoch },
              abortedTransactions: null,
              ...part,
              records: part.records ?? [],
            },
          ],
        },
      ],
      ...(endpoint === undefined || context.version < NODE_ENDPOINTS_VERSION
        ? {}
        : { nodeEndpoints: [endpoint] }),
    };
  }

  /** Answers every waiting fetch, at shutdown. */
  releaseAll(): void {
    for (const parked of [...this.#parked.values()]) parked.release();
    assert(this.#parked.size === 0, 'no pending waits after its release');
  }
}

/** Why a node can't answer a request for the leader of `epoch`; undefined when it leads. */
export function leaderOnlyError(quorum: QuorumCore['quorum'], epoch: number): ErrorCode | undefined {
  if (epoch < quorum.epoch) return Errors.FENCED_LEADER_EPOCH;
  if (epoch > quorum.epoch) return Errors.UNKNOWN_LEADER_EPOCH;
  return quorum.role === 'leader' ? undefined : Errors.NOT_LEADER_OR_FOLLOWER;
}

function topLevel(errorCode: ErrorCode): Response {
  return { errorCode, sessionId: 0, responses: [] };
}

function metadataPartition(request: FetchRequest, version: number): RequestPartition | undefined {
  const [topic] = request.topics;
  if (request.topics.length !== 1 || topic === undefined || topic.partitions.length !== 1) return undefined;
  const isNamed =
    version >= TOPIC_IDS_VERSION ? topic.topicId === METADATA_TOPIC_ID : topic.topic === METADATA_TOPIC;
  const [partition] = topic.partitions;
  return isNamed && partition?.partition === METADATA_PARTITION ? partition : undefined;
}
