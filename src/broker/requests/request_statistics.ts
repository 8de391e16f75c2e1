import { Fetch, type FetchRequest } from '../../messages/01_fetch.ts';
import type { Clock } from '../../model/ports.ts';
import { RecentHistogram } from '../../model/recent_histogram.ts';
import type { Api } from '../../protocol/schema.ts';
import { countOwnError, type ErrorCounter, errorCounter } from './response_errors.ts';

/** The consecutive stages of a request, in milliseconds. */
export interface RequestTimes {
  /** Waiting for earlier requests of the connection, or for memory. */
  readonly queueMs: number;
  /** In the handler. */
  readonly localMs: number;
  /** Waiting for other replicas, the disk or new records. */
  readonly remoteMs: number;
  /** Waiting for earlier responses of the connection. */
  readonly responseQueueMs: number;
  /** Writing the response to the connection. */
  readonly sendMs: number;
}

export interface RequestSizes {
  readonly requestBytes: number;
  readonly responseBytes: number;
}

const STAGES = ['queue', 'local', 'remote', 'responseQueue', 'send', 'total'] as const;
export type Stage = (typeof STAGES)[number];

const MICROSECONDS_A_MS = 1000;

/** The statistics of one request name. */
export class RequestKind {
  /** Number of requests by version. */
  readonly versions = new Map<number, number>();
  /** Number of errors in responses by error code; 0 for successes. */
  readonly errors = new Map<number, number>();
  /** In microseconds. */
  readonly stages: Readonly<Record<Stage, RecentHistogram>>;
  readonly requestBytes: RecentHistogram;
  readonly responseBytes: RecentHistogram;

  constructor(nowMs: number) {
    const histogram = () => new RecentHistogram(nowMs);
    this.stages = {
      queue: histogram(),
      local: histogram(),
      remote: histogram(),
      responseQueue: histogram(),
      send: histogram(),
      total: histogram(),
    };
    this.requestBytes = histogram();
    this.responseBytes = histogram();
  }

  /** Adds the times and sizes of a request, as {@link RequestCounter} keeps them. */
  record(values: Float64Array, at: number): void {
    const nowMs = values[at]!;
    const { queue, local, remote, responseQueue, send, total } = this.stages;
    let totalMs = 0;
    let next = at + 1;
    for (const stage of [queue, local, remote, responseQueue, send]) {
      const stageMs = values[next++]!;
      stage.record(stageMs * MICROSECONDS_A_MS, nowMs);
      totalMs += stageMs;
    }
    total.record(totalMs * MICROSECONDS_A_MS, nowMs);
    this.requestBytes.record(values[next]!, nowMs);
    this.responseBytes.record(values[next + 1]!, nowMs);
  }
}

/** The values of a request: the time of its end, the times of five stages, and two sizes. */
const VALUES = 8;
/** The values of so many requests are kept before they go into the histograms. */
const KEPT_REQUESTS = 32;

/**
 * Counts requests for one or more {@link RequestKind}s. Their times and sizes go into the histograms later, many at once:
 * between two requests, the histograms leave the CPU's caches.
 */
export class RequestCounter {
  readonly #kinds: readonly RequestKind[];
  readonly #errorsOf: ErrorCounter;
  readonly #values = new Float64Array(KEPT_REQUESTS * VALUES);
  #length = 0;

  constructor(kinds: readonly RequestKind[], errorsOf: ErrorCounter) {
    this.#kinds = kinds;
    this.#errorsOf = errorsOf;
  }

  begun(version: number): void {
    for (const { versions } of this.#kinds) versions.set(version, (versions.get(version) ?? 0) + 1);
  }

  answered(response: unknown): void {
    this.#errorsOf(response, this.#countError);
  }

  readonly #countError = (code: number): void => {
    for (const { errors } of this.#kinds) errors.set(code, (errors.get(code) ?? 0) + 1);
  };

  done(times: RequestTimes, sizes: RequestSizes, nowMs: number): void {
    const values = this.#values;
    const at = this.#length;
    values[at] = nowMs;
    values[at + 1] = times.queueMs;
    values[at + 2] = times.localMs;
    values[at + 3] = times.remoteMs;
    values[at + 4] = times.responseQueueMs;
    values[at + 5] = times.sendMs;
    values[at + 6] = sizes.requestBytes;
    values[at + 7] = sizes.responseBytes;
    this.#length += VALUES;
    if (this.#length === values.length) this.flush();
  }

  /** Puts the values that were kept into the histograms. */
  flush(): void {
    for (const kind of this.#kinds) {
      for (let at = 0; at < this.#length; at += VALUES) kind.record(this.#values, at);
    }
    this.#length = 0;
  }
}

/** The key of followers' fetches among those of the APIs. */
const FOLLOWER_FETCH = -1;

/** Counts requests under the names that Kafka uses in its metrics. */
export class RequestStatistics {
  readonly #clock: Clock;
  readonly #kinds = new Map<string, RequestKind>();
  /** By API key, or by the name of a private call. */
  readonly #counters = new Map<number | string, RequestCounter>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** By name, with all requests up to now. A fetch counts as `Fetch`, and as either `FetchConsumer` or `FetchFollower`. */
  get kinds(): ReadonlyMap<string, RequestKind> {
    for (const counter of this.#counters.values()) counter.flush();
    return this.#kinds;
  }

  /** Counts a decoded request. @returns the counter for its response */
  begun(api: Api, version: number, body: unknown): RequestCounter {
    const key = api.key === Fetch.key && isFollowers(body as FetchRequest) ? FOLLOWER_FETCH : api.key;
    let counter = this.#counters.get(key);
    if (counter === undefined) {
      const kinds = [this.#kind(api.name)];
      if (api.key === Fetch.key)
        kinds.push(this.#kind(key === FOLLOWER_FETCH ? 'FetchFollower' : 'FetchConsumer'));
      counter = new RequestCounter(kinds, errorCounter(api));
      this.#counters.set(key, counter);
    }
    counter.begun(version);
    return counter;
  }

  /** Counts a private call. @returns the counter for an object with its `errorCode` */
  begunCall(name: string): RequestCounter {
    const counter = this.#counters.get(name) ?? new RequestCounter([this.#kind(name)], countOwnError);
    this.#counters.set(name, counter);
    counter.begun(0);
    return counter;
  }

  #kind(name: string): RequestKind {
    let kind = this.#kinds.get(name);
    if (kind === undefined) {
      kind = new RequestKind(this.#clock.monotonicMs());
      this.#kinds.set(name, kind);
    }
    return kind;
  }
}

function isFollowers({ replicaId, replicaState }: FetchRequest): boolean {
  return replicaId >= 0 || replicaState.replicaId >= 0;
}
