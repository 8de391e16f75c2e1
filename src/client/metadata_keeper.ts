import { Metadata, type MetadataResponse } from '../messages/03_metadata.ts';
import { type ErrorCode, Errors, errorText, isRetriable } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { MAX_WATCHED_TOPICS } from '../model/limits.ts';
import { shuffled } from '../model/shuffled.ts';
import { Deadline } from '../model/tasks/deadline.ts';
import { wait } from '../model/wait.ts';
import type { PeerClient } from '../peers/peer_client.ts';
import type { Endpoint } from '../peers/peer_sender.ts';
import { formatHostPort, isSameAddress } from '../settings/address.ts';
import type { ClientPorts, ClientTimeouts } from './client_options.ts';
import type { ClusterGate } from './cluster_gate.ts';
import { ClusterMetadata } from './cluster_metadata.ts';
import { retryPauseMs } from './retries.ts';

interface MetadataKeeperOptions {
  readonly ports: ClientPorts;
  readonly timeouts: ClientTimeouts;
  readonly bootstrapServers: readonly Endpoint[];
  readonly allowAutoTopicCreation: boolean;
  readonly lane: PeerClient;
  readonly gate: ClusterGate;
}

/** From this version on, an empty list means no topics, and null means all topics. */
const FIRST_VERSION_WITH_NONE = 1;
const FIRST_VERSION_WITHOUT_CREATION = 4;

/**
 * Keeps the {@link ClusterMetadata} up to date. It is requested when it is first needed, when it turned out to be
 * wrong, and when it is old. There is one request at a time, and the pause between two grows while they fail. Callers
 * that need metadata in the meantime share the next request.
 */
export class MetadataKeeper {
  readonly metadata = new ClusterMetadata();
  readonly #options: MetadataKeeperOptions;
  /** The topics that each request asks for; at most {@link MAX_WATCHED_TOPICS}. */
  readonly #watched = new Set<string>();
  /** When the last response came; undefined before the first one, and after the metadata turned out to be wrong. */
  #learnedMs: number | undefined;
  /** The earliest time for the next request. */
  #notBeforeMs = 0;
  #failures = 0;
  /** The broker that sent the last response. Without a quorum, dead brokers stay in the metadata. */
  #answering: Endpoint | undefined;
  /** Why the last request failed; undefined after a response. */
  lastFailure: Failure | undefined;
  #isIndirect = false;
  /** Whether a request has failed since the last response, so that another broker may know better. */
  #isInDoubt = false;
  #isClosed = false;
  /** A request that is not sent yet. All callers until then share it. */
  #next: Promise<Failure | undefined> | undefined;
  /** The last request that was sent. */
  #current: Promise<unknown> = Promise.resolve();
  #reportReplaced: (failure: Failure) => void = () => {};
  readonly replaced = new Promise<Failure>(resolve => {
    this.#reportReplaced = resolve;
  });

  constructor(options: MetadataKeeperOptions) {
    this.#options = options;
  }

  watch(topic: string): void {
    if (this.#watched.has(topic) || this.#watched.size >= MAX_WATCHED_TOPICS) return;
    this.#watched.add(topic);
    this.#learnedMs = undefined;
  }

  forget(topic: string): void {
    this.#watched.delete(topic);
    this.metadata.forgetTopic(topic);
  }

  /** Stops sending requests. */
  close(): void {
    this.#isClosed = true;
  }

  markStale(): void {
    this.#learnedMs = undefined;
    this.#isInDoubt = true;
  }

  /** Whether no broker advertises the bootstrap address that answered. The advertised ones may then be out of reach. */
  get isIndirect(): boolean {
    return this.#isIndirect;
  }

  get #isFresh(): boolean {
    const { ports, timeouts } = this.#options;
    if (this.#learnedMs === undefined) return false;
    return ports.clock.monotonicMs() - this.#learnedMs < timeouts.metadataMaxAgeMs;
  }

  /** Requests the metadata again if it is older than `metadata.max.age.ms`, which finds new partitions. */
  async refreshIfOld(): Promise<void> {
    if (this.#learnedMs === undefined || this.#isFresh || this.#next !== undefined) return;
    const { ports, timeouts } = this.#options;
    await this.refresh(new Deadline(ports.clock, timeouts.requestTimeoutMs));
  }

  /** Picks the broker that answered last. After a failure, the refresh finds a random one that works. */
  async anyBroker(deadline: Deadline): Promise<Endpoint | Failure> {
    if (!this.#isFresh) {
      const failure = await this.refresh(deadline);
      if (failure !== undefined) return failure;
    }
    return this.#answering!;
  }

  /** Waits until the metadata has the topic without an error. */
  async waitForTopic(topic: string, deadline: Deadline): Promise<Failure | undefined> {
    this.watch(topic);
    // A caller that waits for a missing topic marks the metadata as stale, but the shared response holds for this one.
    for (let isRefreshed = false; ; isRefreshed = true) {
      const known = isRefreshed || this.#isFresh ? this.metadata.topic(topic) : undefined;
      if (known !== undefined && known.errorCode === Errors.NONE) return undefined;
      if (known !== undefined) {
        const failure = topicFailure(topic, known.errorCode);
        if (!isRetriable(known.errorCode) || deadline.isOver) return failure;
        this.#learnedMs = undefined;
      }
      const failure = await this.refresh(deadline);
      if (failure !== undefined) return known === undefined ? failure : topicFailure(topic, known.errorCode);
    }
  }

  /** Requests the metadata again, with retries until the deadline. Concurrent calls share a request. */
  async refresh(deadline: Deadline): Promise<Failure | undefined> {
    for (;;) {
      const failure = await this.#refreshSoon(deadline);
      if (failure === undefined || this.#isClosed || deadline.isOver || !isRetriable(failure.code))
        return failure;
      if (this.#options.ports.clock.monotonicMs() + deadline.leftMs <= this.#notBeforeMs) return failure;
    }
  }

  #refreshSoon(deadline: Deadline): Promise<Failure | undefined> {
    this.#next ??= this.#sendWhenDue(deadline);
    return this.#next;
  }

  async #sendWhenDue(deadline: Deadline): Promise<Failure | undefined> {
    const { clock } = this.#options.ports;
    await this.#current;
    const waitMs = this.#notBeforeMs - clock.monotonicMs();
    if (waitMs > 0) await wait(clock, waitMs);
    this.#next = undefined;
    // An attempt without time could only time out, and hide the cause.
    if (deadline.isOver && this.lastFailure !== undefined) return this.lastFailure;
    const sent = this.#ask([...this.#watched], new Deadline(clock, Math.max(1, deadline.leftMs)));
    this.#current = sent;
    return await sent;
  }

  async connect(deadline: Deadline): Promise<Failure | undefined> {
    return await this.#askWhileSilent([...this.#watched], deadline);
  }

  async refreshAllTopics(deadline: Deadline): Promise<Failure | undefined> {
    return await this.#askWhileSilent(null, deadline);
  }

  /** Retries after timeouts until the deadline. Other errors are returned at once. */
  async #askWhileSilent(topics: readonly string[] | null, deadline: Deadline): Promise<Failure | undefined> {
    for (;;) {
      const failure = await this.#ask(topics, deadline);
      const hasTime = deadline.leftMs > this.#options.timeouts.retryBackoffMs;
      if (failure?.code !== Errors.REQUEST_TIMED_OUT || !hasTime) return failure;
    }
  }

  /** Asks the known brokers and then the bootstrap servers, one after the other, until one answers. */
  async #ask(topics: readonly string[] | null, deadline: Deadline): Promise<Failure | undefined> {
    const { clock, random } = this.#options.ports;
    if (this.#isClosed) return new Failure(Errors.NETWORK_EXCEPTION, 'The client is closed');
    let failure = new Failure(Errors.NETWORK_EXCEPTION, 'There are no bootstrap servers');
    const places = this.#places();
    if ((topics === null && this.#isFresh) || (this.#isIndirect && !this.#isInDoubt))
      places.unshift(this.#answering!);
    for (const [index, place] of places.entries()) {
      const response = await this.#askOne(place, topics, { deadline, others: places.length - index });
      if (!failed(response)) {
        this.#answering = place;
        if (place.nodeId === undefined)
          this.#isIndirect = !response.brokers.some(broker => isSameAddress(broker, place));
        this.#learn(response);
        return undefined;
      }
      // The others would refuse the same login.
      const isFinal = response.code === Errors.SASL_AUTHENTICATION_FAILED;
      // A silent server may answer later, even if the others are down.
      if (isFinal || failure.code !== Errors.REQUEST_TIMED_OUT) failure = response;
      if (deadline.isOver || isFinal) break;
    }
    this.#failures++;
    this.lastFailure = failure;
    const { replacement } = this.#options.gate;
    if (replacement !== undefined) this.#reportReplaced(replacement);
    this.#notBeforeMs = clock.monotonicMs() + retryPauseMs(this.#failures, this.#options.timeouts, random);
    return failure;
  }

  /** The known brokers in random order, followed by the bootstrap servers that are not among them. */
  #places(): Endpoint[] {
    const { bootstrapServers, gate, ports } = this.#options;
    const known = shuffled([...this.metadata.brokers.values()], ports.random);
    const addresses = new Set(known.map(formatHostPort));
    const others = bootstrapServers.filter(each => !addresses.has(formatHostPort(each)));
    if (known.length === 0) return shuffled(others, ports.random);
    // Brokers that a tunnel does not reach come last, because each would cost a timeout again.
    const last = new Set(known.filter(({ nodeId }) => this.#isIndirect && gate.isUnreached(nodeId)));
    return [...known.filter(each => !last.has(each)), ...others, ...last];
  }

  async #askOne(
    place: Endpoint,
    topics: readonly string[] | null,
    { deadline, others }: { readonly deadline: Deadline; readonly others: number },
  ): Promise<MetadataResponse | Failure> {
    const { allowAutoTopicCreation, lane, timeouts } = this.#options;
    // Leaves enough time to ask the others if this one does not answer.
    const share = Math.max(deadline.leftMs / others, Math.min(deadline.leftMs, timeouts.retryBackoffMs));
    const timeoutMs = Math.max(1, Math.min(timeouts.requestTimeoutMs, share));
    const response = await lane.send(
      place,
      Metadata,
      {
        topics: topics?.map(name => ({ name })) ?? null,
        allowAutoTopicCreation,
        includeClusterAuthorizedOperations: false,
        includeTopicAuthorizedOperations: false,
      },
      {
        timeoutMs,
        connectTimeoutMs: timeouts.connectTimeoutMs,
        minVersion: allowAutoTopicCreation ? FIRST_VERSION_WITH_NONE : FIRST_VERSION_WITHOUT_CREATION,
      },
    );
    if (failed(response)) return response;
    const code = response.errorCode as ErrorCode;
    if (code !== Errors.NONE) {
      if (code === Errors.REBOOTSTRAP_REQUIRED) this.metadata.forgetBrokers();
      return new Failure(code, `Cannot get the metadata from ${formatHostPort(place)}: ${errorText(code)}`);
    }
    return response;
  }

  #learn(response: MetadataResponse): void {
    const { clock } = this.#options.ports;
    this.metadata.apply(response);
    this.#learnedMs = clock.monotonicMs();
    this.#failures = 0;
    this.lastFailure = undefined;
    this.#isInDoubt = false;
    // A broker may return outdated metadata several times, so the next request waits a little.
    this.#notBeforeMs = this.#learnedMs + this.#options.timeouts.retryBackoffMs;
  }
}

function topicFailure(topic: string, code: ErrorCode): Failure {
  return new Failure(code, `Cannot use the topic "${topic}": ${errorText(code)}`);
}
