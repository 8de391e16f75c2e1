import type { ClusterClient } from '../../client/cluster_client.ts';
import { FIRST_FETCH_BY_ID } from '../../client/consumer/fetch_request.ts';
import { findLogBounds } from '../../client/log_bounds.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import { Fetch, type FetchResponse } from '../../messages/01_fetch.ts';
import type { Mirror } from '../../metadata/image/mirror_image.ts';
import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { NodeId } from '../../model/ids.ts';
import { Pacer } from '../../model/pacer.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { wait } from '../../model/wait.ts';
import type { PeerClient } from '../../peers/peer_client.ts';
import { splitList } from '../../settings/setting.ts';
import { unreachable } from '../source/source_client.ts';
import { isWithheld, readTopicConfigs } from '../sync/topic_configs.ts';
import type { FetchPosition, PartitionCopy } from './partition_copy.ts';
import { refusalText, SourceLeaders } from './source_leaders.ts';
import { SourceSession } from './source_session.ts';

const MAX_FETCH_BYTES = 16 * 1024 ** 2;
const MIN_FETCH_BYTES = 64 * 1024;
const MAX_WAIT_MS = 500;
/** The wait while a partition is left out until its batches are committed. */
const SHORT_WAIT_MS = 10;
const IDLE_MS = 100;
const FETCH_TIMEOUT_MS = 30_000;
/** A leader that hangs gives no error, so only fresh metadata shows its successor. */
const OVERDUE_MS = 3_000;
/** A source may ask for any pause, but is asked again after this time. */
const MAX_QUOTA_PAUSE_MS = 60_000;
const AT_QUOTA_MS = 10_000;
/** The source has dropped the session, as it may to make room for others. */
const SESSION_ERRORS: ReadonlySet<number> = new Set([
  Errors.FETCH_SESSION_ID_NOT_FOUND,
  Errors.INVALID_FETCH_SESSION_EPOCH,
  Errors.FETCH_SESSION_TOPIC_ID_ERROR,
]);

interface FetcherOptions {
  readonly source: ClusterClient;
  readonly mirror: () => Mirror;
  readonly received: (bytes: number) => void;
}

/** The state of the fetches from one broker of the source. */
interface Loop {
  readonly leader: NodeId;
  readonly session: SourceSession;
  /** A full response has room for the first partitions only, so those that got records go to the end. */
  readonly servedMs: WeakMap<PartitionCopy, number>;
  /** The start of the running fetch; Infinity between two. */
  sentMs: number;
  /** The broker's quota allows no fetch before this time. */
  quotaUntilMs: number;
}

/**
 * Fetches the partitions that this broker leads, with one loop for each broker of the source. It reads as a consumer
 * with `read_uncommitted`: up to the high watermark, with aborted records and transaction markers.
 */
export class MirrorFetcher {
  readonly #options: FetcherOptions;
  readonly #lane: PeerClient;
  readonly #leaders: SourceLeaders;
  #byLeader: ReadonlyMap<NodeId, readonly PartitionCopy[]> = new Map();
  readonly #loops = new Map<NodeId, Loop>();
  #isFindingBounds = false;
  #isFindingPolicies = false;
  /** The throttle allows no fetch before this time. */
  #throttledUntilMs = 0;
  /** Halved after a timeout or a pause for the quota, so that a slow link still makes steady progress. */
  #maxBytes = MAX_FETCH_BYTES;

  constructor(options: FetcherOptions) {
    this.#options = options;
    this.#lane = options.source.openLane();
    this.#leaders = new SourceLeaders(options.source, options.mirror);
  }

  get isAtQuota(): boolean {
    const nowMs = this.#options.source.ports.clock.monotonicMs();
    return [...this.#loops.values()].some(({ quotaUntilMs }) => nowMs < quotaUntilMs + AT_QUOTA_MS);
  }

  stop(): void {
    this.#byLeader = new Map();
    this.#options.source.close();
  }

  /** Sets the partitions to copy. Called several times a second, which also drives all retries. */
  assign(copies: readonly PartitionCopy[]): void {
    const nowMs = this.#options.source.ports.clock.monotonicMs();
    for (const { leader, sentMs } of this.#loops.values())
      if (nowMs - sentMs > OVERDUE_MS && this.#byLeader.has(leader)) this.#leaders.doubt();
    this.#byLeader = this.#leaders.sort(copies);
    for (const leader of this.#byLeader.keys()) if (!this.#loops.has(leader)) void this.#loop(leader);
    void this.#findBounds(copies.filter(({ needs }) => needs === 'bounds'));
    void this.#findPolicies(copies.filter(({ needs }) => needs === 'policy'));
  }

  leadersChanged(): void {
    this.#leaders.doubt();
  }

  #retry(copy: PartitionCopy, problem: string): void {
    copy.interrupt(problem);
    this.#leaders.doubt();
  }

  async #findPolicies(copies: readonly PartitionCopy[]): Promise<void> {
    if (this.#isFindingPolicies || copies.length === 0) return;
    this.#isFindingPolicies = true;
    const configs = await readTopicConfigs(this.#options.source, [
      ...new Set(copies.map(({ topic }) => topic)),
    ]);
    this.#isFindingPolicies = false;
    for (const copy of copies) {
      const entries = failed(configs) ? configs : configs.get(copy.topic)!;
      const policy = failed(entries)
        ? undefined
        : entries.find(({ name }) => name === 'cleanup.policy')?.value;
      const mayCompact = typeof policy !== 'string' || splitList(policy).includes('compact');
      copy.policyFound(failed(entries) && !isWithheld(entries) ? entries : { mayCompact });
    }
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
    const session = new SourceSession();
    const loop: Loop = {
      leader,
      session,
      servedMs: new WeakMap(),
      sentMs: Infinity,
      quotaUntilMs: -Infinity,
    };
    this.#loops.set(leader, loop);
    for (let copies = this.#byLeader.get(leader); copies !== undefined; copies = this.#byLeader.get(leader)) {
      const nowMs = ports.clock.monotonicMs();
      const pausedUntilMs = Math.max(
        loop.quotaUntilMs,
        this.#options.mirror().throttle > 0n ? this.#throttledUntilMs : -Infinity,
      );
      if (nowMs < pausedUntilMs) {
        for (const copy of copies) copy.notAsked(nowMs);
        await wait(ports.clock, Math.min(MAX_WAIT_MS, pausedUntilMs - nowMs));
        continue;
      }
      const positions: FetchPosition[] = [];
      for (const copy of copies) {
        const known = metadata.partition(copy);
        const position = known?.leader === leader ? copy.position(known.leaderEpoch, nowMs) : undefined;
        if (position !== undefined) positions.push(position);
      }
      const isAnyAhead = copies.some(({ isAhead }) => isAhead);
      // Within a session, the source lets the partitions take turns.
      if (!session.isOpen)
        positions.sort(
          (one, other) => (loop.servedMs.get(one.copy) ?? 0) - (loop.servedMs.get(other.copy) ?? 0),
        );
      if (positions.length === 0) await wait(ports.clock, isAnyAhead ? SHORT_WAIT_MS : IDLE_MS);
      else await this.#fetch(loop, positions, isAnyAhead ? SHORT_WAIT_MS : MAX_WAIT_MS);
    }
    this.#loops.delete(leader);
  }

  async #fetch(loop: Loop, positions: readonly FetchPosition[], maxWaitMs: number): Promise<void> {
    const { mirror, source } = this.#options;
    const { session } = loop;
    loop.sentMs = source.ports.clock.monotonicMs();
    const response = await this.#send(loop, positions, maxWaitMs);
    loop.sentMs = Infinity;
    if (source.isClosed) return;
    if (!failed(response) && response.errorCode === Errors.NONE) return await this.#take(loop, response);
    const wasOpen = session.isOpen;
    session.failed();
    if (!failed(response) && wasOpen && SESSION_ERRORS.has(response.errorCode)) return;
    if (failed(response) && response.code === Errors.REQUEST_TIMED_OUT)
      this.#maxBytes = Math.ceil(this.#maxBytes / 2);
    const problem = failed(response)
      ? unreachable(mirror(), response).message
      : refusalText(response.errorCode);
    for (const { copy } of positions) this.#retry(copy, problem);
  }

  async #take(loop: Loop, response: FetchResponse): Promise<void> {
    const { clock } = this.#options.source.ports;
    const nowMs = clock.monotonicMs();
    const { throttleTimeMs } = response;
    if (throttleTimeMs > 0) loop.quotaUntilMs = nowMs + Math.min(throttleTimeMs, MAX_QUOTA_PAUSE_MS);
    this.#maxBytes =
      throttleTimeMs > 0
        ? Math.max(MIN_FETCH_BYTES, Math.ceil(this.#maxBytes / 2))
        : Math.min(MAX_FETCH_BYTES, Math.ceil(this.#maxBytes * 1.05));
    const pacer = new Pacer(clock);
    let bytes = 0;
    for (const [position, answer] of loop.session.answersIn(response, nowMs)) {
      const { copy } = position;
      const sizeBytes = answer.records?.[0]?.length ?? 0;
      bytes += sizeBytes;
      if (sizeBytes > 0) loop.servedMs.set(copy, nowMs);
      if (answer.errorCode === Errors.NONE) copy.fetched(position, answer);
      else if (answer.errorCode === Errors.OFFSET_OUT_OF_RANGE) copy.outOfRange();
      else this.#retry(copy, refusalText(answer.errorCode));
      if (copy.hasOldFormats) await pacer.turn();
    }
    this.#options.received(bytes);
    this.#charge(bytes);
  }

  #charge(bytes: number): void {
    const throttle = Number(this.#options.mirror().throttle);
    const nowMs = this.#options.source.ports.clock.monotonicMs();
    this.#throttledUntilMs =
      throttle === 0 ? 0 : Math.max(this.#throttledUntilMs, nowMs - MAX_WAIT_MS) + (1000 * bytes) / throttle;
  }

  async #send(
    { leader, session }: Loop,
    positions: readonly FetchPosition[],
    maxWaitMs: number,
  ): Promise<FetchResponse | Failure> {
    const { mirror, source } = this.#options;
    const endpoint = source.metadata.brokers.get(leader);
    if (endpoint === undefined) return new Failure(Errors.BROKER_NOT_AVAILABLE, `Broker ${leader} is down`);
    const maxBytes = Math.min(this.#maxBytes, Math.ceil(Number(mirror().throttle) / 4) || Infinity);
    return await this.#lane.send(
      endpoint,
      Fetch,
      { maxWaitMs, minBytes: 1, maxBytes, ...session.request(positions) },
      {
        timeoutMs: FETCH_TIMEOUT_MS,
        connectTimeoutMs: source.timeouts.connectTimeoutMs,
        ...(positions.some(({ copy }) => copy.entry.sourceTopicId === ZERO_UUID) && {
          maxVersion: FIRST_FETCH_BY_ID - 1,
        }),
      },
    );
  }
}
