import { Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import { MAX_FETCH_SESSION_PARTITIONS } from '../model/limits.ts';
import type { Random } from '../model/ports.ts';
import type { FollowerProgress } from './follower_progress.ts';
import { type FetchPartition, type SessionPartition, SessionPartitions } from './session_partitions.ts';

/*
 * Incremental fetch sessions (KIP-227). A client lists its partitions once. Later requests and responses contain only
 * partitions that have changed. The broker remembers the partitions of each session.
 *
 * A request has a session id and an epoch:
 *
 *     epoch -1      no session; the one with this id ends
 *     epoch 0       a new session; the one with this id ends
 *     epoch n       the next request of the session; n must be the expected epoch
 */

export const NO_SESSION = 0;
const HIGHEST_SESSION_ID = 0x7ffffffe;
const FINAL_EPOCH = -1;
const INITIAL_EPOCH = 0;
/** A client that is killed leaves its session behind. After this time without use it goes, also if there is room. */
const ABANDONED_MS = 600_000;

/** The parts of a partition's result that a session compares. */
export interface FetchAnswer {
  readonly errorCode: number;
  readonly highWatermark: bigint;
  readonly logStartOffset: bigint;
  readonly recordsBytes: number;
  /** Whether the result has something else that the client needs: a diverging epoch or a preferred read replica. */
  readonly mustBeSent: boolean;
}

export interface FetchSessionRequest {
  readonly sessionId: number;
  readonly sessionEpoch: number;
  readonly partitions: readonly FetchPartition[];
  readonly forgotten: readonly Pick<FetchPartition, 'topic' | 'topicId' | 'index'>[];
  readonly usesTopicIds: boolean;
  /** Whether a follower sent the request. Its session may replace a consumer's. */
  readonly isFollower: boolean;
  /** The state of the request's connection. */
  readonly client: { sharesSessions?: true };
}

interface Session {
  readonly id: number;
  readonly usesTopicIds: boolean;
  readonly isFollower: boolean;
  readonly createdMs: number;
  readonly partitions: SessionPartitions;
  /** The epoch of the next request: from 1 up, and after the highest number 1 again. */
  nextEpoch: number;
  lastUsedMs: number;
}

/** The partitions of one fetch request, and which of their results go into the response. */
export interface FetchContext {
  /** The session id in the response; {@link NO_SESSION} without a session. */
  readonly sessionId: number;
  readonly partitions: Iterable<FetchPartition>;
  /** Whether the response leaves out partitions that have not changed. */
  readonly isIncremental: boolean;
  /**
   * Whether the response has to contain this result. Also remembers what the client will know then.
   * @param at the partition's position in {@link partitions}
   */
  include(at: number, answer: FetchAnswer): boolean;
  /** The partitions that fetches skip; undefined if the session is new, or there is none. */
  readonly idle?: IdlePartitions;
}

/** The partitions of a follower's session in which nothing happens, so that its fetches skip them. */
export interface IdlePartitions {
  readonly hasAny: boolean;
  /** Calls `woken` when the fetch can't skip one any more; undefined ends that. */
  watch(woken: (() => void) | undefined): void;
  /** Those that the fetch can't skip any more. They follow the others in {@link FetchContext.include}. */
  takeWoken(): Iterable<FetchPartition>;
  /** Skips a partition from the next fetch on, until the follower is woken. */
  add(at: number, follower: FollowerProgress): void;
}

interface FetchSessionsOptions {
  readonly random: Random;
  /** `max.incremental.fetch.session.cache.slots`. */
  readonly maxSessions: number;
  /** The partitions of all sessions together. */
  readonly maxPartitions?: number;
  /** After this long without use a session may be replaced (Kafka's fixed value is 2 minutes). */
  readonly evictionMs: number;
}

export class FetchSessions {
  readonly #options: FetchSessionsOptions;
  readonly #sessions = new Map<number, Session>();
  /** The partitions of all sessions together: at most {@link #maxPartitions} after a request. */
  #partitionCount = 0;
  readonly #maxPartitions: number;

  constructor(options: FetchSessionsOptions) {
    this.#maxPartitions = options.maxPartitions ?? MAX_FETCH_SESSION_PARTITIONS;
    this.#options = options;
  }

  get sessionCount(): number {
    return this.#sessions.size;
  }

  get partitionCount(): number {
    return this.#partitionCount;
  }

  /** Finds or creates the session of a request, and returns the partitions to read. `nowMs` is monotonic. */
  open(request: FetchSessionRequest, nowMs: number): FetchContext | Failure {
    const { sessionId, sessionEpoch } = request;
    if (sessionEpoch === FINAL_EPOCH || sessionEpoch === INITIAL_EPOCH) {
      this.#remove(sessionId);
      const session = sessionEpoch === INITIAL_EPOCH ? this.#create(request, nowMs) : undefined;
      return fullContext(request.partitions, session);
    }
    const session = this.#sessions.get(sessionId);
    if (session === undefined) {
      return new Failure(
        Errors.FETCH_SESSION_ID_NOT_FOUND,
        `There is no fetch session ${sessionId}: start a new one with epoch 0`,
      );
    }
    if (session.nextEpoch !== sessionEpoch) {
      if (isOfSecondReader(request, session)) {
        request.client.sharesSessions = true;
        this.#remove(sessionId);
      }
      return new Failure(
        Errors.INVALID_FETCH_SESSION_EPOCH,
        `Fetch session ${sessionId} expects epoch ${session.nextEpoch}, not ${sessionEpoch}`,
      );
    }
    if (session.usesTopicIds !== request.usesTopicIds) {
      return new Failure(
        Errors.FETCH_SESSION_TOPIC_ID_ERROR,
        `Fetch session ${sessionId} was started ${session.usesTopicIds ? 'with topic ids' : 'with topic names'}: start a new one`,
      );
    }
    this.#update(session, request, nowMs);
    return session.partitions.size === 0 ? this.#emptied(session) : new IncrementalContext(session);
  }

  #update(session: Session, request: FetchSessionRequest, nowMs: number): void {
    const { partitions } = session;
    const before = partitions.size;
    for (const want of request.partitions) partitions.set(want);
    for (const forgotten of request.forgotten) partitions.remove(forgotten);
    partitions.fetched(nowMs);
    this.#partitionCount += partitions.size - before;
    session.nextEpoch = session.nextEpoch === 0x7fffffff ? 1 : session.nextEpoch + 1;
    session.lastUsedMs = nowMs;
    if (this.#partitionCount > this.#maxPartitions) this.#remove(session.id);
  }

  #emptied(session: Session): FetchContext {
    this.#remove(session.id);
    return fullContext([], undefined);
  }

  #remove(sessionId: number): void {
    const session = this.#sessions.get(sessionId);
    if (session === undefined) return;
    this.#sessions.delete(sessionId);
    this.#partitionCount -= session.partitions.size;
    session.partitions.close();
  }

  #create(request: FetchSessionRequest, nowMs: number): Session | undefined {
    const { partitions, usesTopicIds, isFollower } = request;
    if (partitions.length === 0 || request.client.sharesSessions === true || !this.#makeRoom(request, nowMs))
      return undefined;
    const session: Session = {
      id: this.#newId(),
      usesTopicIds,
      isFollower,
      createdMs: nowMs,
      partitions: new SessionPartitions(partitions, nowMs),
      nextEpoch: 1,
      lastUsedMs: nowMs,
    };
    this.#sessions.set(session.id, session);
    this.#partitionCount += session.partitions.size;
    return session;
  }

  /** Makes room for a new session, by removing unused ones or a less valuable one. @returns whether there is room */
  #makeRoom(request: FetchSessionRequest, nowMs: number): boolean {
    const fits = () => this.#partitionCount + request.partitions.length <= this.#maxPartitions;
    const hasSlot = () => this.#sessions.size < this.#options.maxSessions;
    const staleMs = fits() && hasSlot() ? ABANDONED_MS : this.#options.evictionMs;
    for (const { id, lastUsedMs } of this.#sessions.values())
      if (nowMs - lastUsedMs > staleMs) this.#remove(id);
    if (!fits() || hasSlot()) return fits();
    const evicted = this.#lessValuable(request, nowMs);
    if (evicted === undefined) return false;
    this.#remove(evicted.id);
    return true;
  }

  /**
   * The least valuable session, if the new one is more valuable: followers come before consumers, then large sessions
   * before small ones.
   */
  #lessValuable(request: FetchSessionRequest, nowMs: number): Session | undefined {
    let least: Session | undefined;
    for (const session of this.#sessions.values()) {
      const isYoung = nowMs - session.createdMs <= this.#options.evictionMs;
      const mayReplace = session.isFollower ? request.isFollower && !isYoung : request.isFollower || !isYoung;
      if (mayReplace && (least === undefined || isWorthLess(session, least))) least = session;
    }
    if (least === undefined) return undefined;
    const isOutranked = request.isFollower && !least.isFollower;
    return isOutranked || least.partitions.size < request.partitions.length ? least : undefined;
  }

  #newId(): number {
    let id = 1 + Math.floor(this.#options.random.fraction() * HIGHEST_SESSION_ID);
    while (this.#sessions.has(id)) id = 1 + (id % HIGHEST_SESSION_ID);
    return id;
  }
}

/**
 * Whether a consumer uses the last epoch again, for other partitions. @platformatic/kafka does so when a partition has moved
 * to a broker from which it fetches already. Each of its retries would collide with the other fetch, until it gives up.
 */
function isOfSecondReader(
  { forgotten, isFollower, sessionEpoch }: FetchSessionRequest,
  session: Session,
): boolean {
  return !isFollower && sessionEpoch === session.nextEpoch - 1 && forgotten.length > 0;
}

function isWorthLess(left: Session, right: Session): boolean {
  if (left.isFollower !== right.isFollower) return right.isFollower;
  return left.partitions.size < right.partitions.size;
}

/** The first request of a session, or one without a session: the response contains all partitions. */
function fullContext(partitions: readonly FetchPartition[], session: Session | undefined): FetchContext {
  return {
    sessionId: session?.id ?? NO_SESSION,
    partitions,
    isIncremental: false,
    include(at, answer) {
      const known = session?.partitions.find(partitions[at]!);
      if (known !== undefined) noteAnswer(known, answer);
      return true;
    },
  };
}

/** The context of a request in a session. A generator function that is made for each request would be slow. */
class IncrementalContext implements FetchContext, IdlePartitions {
  readonly isIncremental = true;
  readonly partitions: Iterable<FetchPartition> = this.#readAwake();
  readonly #session: Session;
  /** The partitions that were read so far. A full response needs no more. */
  readonly #read: SessionPartition[] = [];
  /** Partitions that were idle when the others were read, and are not any more. */
  #woken: SessionPartition[] = [];

  constructor(session: Session) {
    this.#session = session;
  }

  get sessionId(): number {
    return this.#session.id;
  }

  get idle(): IdlePartitions {
    return this;
  }

  get hasAny(): boolean {
    return this.#session.partitions.hasIdle;
  }

  *#readAwake(): Iterable<FetchPartition> {
    for (const partition of this.#session.partitions.awake) {
      this.#read.push(partition);
      yield partition.want;
    }
  }

  watch(woken: (() => void) | undefined): void {
    this.#session.partitions.whenWoken =
      woken &&
      (partition => {
        this.#woken.push(partition);
        woken();
      });
  }

  *takeWoken(): Iterable<FetchPartition> {
    const woken = this.#woken;
    this.#woken = [];
    for (const partition of woken) {
      this.#read.push(partition);
      yield partition.want;
    }
  }

  include(at: number, answer: FetchAnswer): boolean {
    const partition = this.#read[at]!;
    const isChanged = noteAnswer(partition, answer);
    if (answer.recordsBytes > 0) this.#session.partitions.moveToEnd(partition);
    return isChanged;
  }

  add(at: number, follower: FollowerProgress): void {
    this.#session.partitions.rest(this.#read[at]!, follower);
  }
}

/** Remembers what the client gets. @returns whether it has anything new */
function noteAnswer(known: SessionPartition, answer: FetchAnswer): boolean {
  const isError = answer.errorCode !== Errors.NONE;
  const isChanged =
    answer.recordsBytes > 0 ||
    answer.mustBeSent ||
    isError ||
    // The follower did not receive the response with the new log start.
    (known.want.logStartOffset >= 0n && known.want.logStartOffset < answer.logStartOffset) ||
    known.highWatermark !== answer.highWatermark ||
    known.logStartOffset !== answer.logStartOffset;
  // A client that is sent away or has to truncate ignores the high watermark.
  known.highWatermark = isError || answer.mustBeSent ? -1n : answer.highWatermark;
  known.logStartOffset = answer.logStartOffset;
  return isChanged;
}
