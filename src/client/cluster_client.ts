import { FindCoordinator, type FindCoordinatorResponse } from '../messages/10_find_coordinator.ts';
import { type ErrorCode, Errors, errorText, isRetriable } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { NO_NODE, type NodeId } from '../model/ids.ts';
import { NO_SECURITY } from '../model/security.ts';
import { Deadline } from '../model/tasks/deadline.ts';
import { wait } from '../model/wait.ts';
import { NotSent } from '../peers/not_sent.ts';
import { PeerClient } from '../peers/peer_client.ts';
import type { RequestOf } from '../peers/peer_connection.ts';
import type { Endpoint } from '../peers/peer_sender.ts';
import type { Api, MessageOf } from '../protocol/schema.ts';
import { ConnectionSecurity } from '../security/login/connection_security.ts';
import { formatHostPort } from '../settings/address.ts';
import { type ClientTimeouts, type ClusterClientOptions, DEFAULT_TIMEOUTS } from './client_options.ts';
import { ClusterGate } from './cluster_gate.ts';
import type { ClusterMetadata } from './cluster_metadata.ts';
import { MetadataKeeper } from './metadata_keeper.ts';
import { retryPauseMs } from './retries.ts';
import type { CoordinatorKey, Target } from './target.ts';
import { partitionKey, type TopicPartition } from './topic_partition.ts';
import { targetText, withLastAttempt } from './wait_texts.ts';

export interface RequestOptions<A extends Api> {
  /** Limits all attempts together; the default is `default.api.timeout.ms`. */
  readonly timeoutMs?: number;
  /** Limits each attempt, for requests that a node may answer later than after `request.timeout.ms`. */
  readonly attemptTimeoutMs?: number;
  readonly minVersion?: number;
  readonly maxVersion?: number;
  /**
   * Finds the error in a response, if it has one. The request is retried if that can help, and fails with the error in
   * the end. Without this function every response is returned.
   */
  readonly errorOf?: (response: MessageOf<A['response']>) => Failure | undefined;
  /** Called before each retry: whether the response is still wanted. */
  readonly isWanted?: () => boolean;
  /** The connections to use, instead of the client's shared ones. */
  readonly lane?: PeerClient;
}

interface LastAttempt {
  failure: Failure | undefined;
}

const COORDINATOR_TYPES = { group: 0, transaction: 1 } as const;
/** From this version on FindCoordinator takes several keys. */
const FIRST_VERSION_WITH_KEYS = 4;

/**
 * A client of a cluster. Keeps the cluster's metadata, sends each request to the right broker, and retries it when that
 * can help. With each broker it uses the newest version of an API that both support.
 */
export class ClusterClient {
  readonly timeouts: ClientTimeouts;
  readonly ports: ClusterClientOptions['ports'];
  readonly #options: ClusterClientOptions;
  readonly #security: ConnectionSecurity | undefined;
  readonly #gate: ClusterGate;
  readonly #lane: PeerClient;
  readonly #lanes = new Set<PeerClient>();
  readonly #keeper: MetadataKeeper;
  /** The coordinators of the groups and transactional ids that the program uses. */
  readonly #coordinators = new Map<string, NodeId>();
  #isClosed = false;

  constructor(options: ClusterClientOptions) {
    const { ports, security } = options;
    this.#options = options;
    this.ports = ports;
    this.#security = security && new ConnectionSecurity({ ...ports, security });
    this.timeouts = { ...DEFAULT_TIMEOUTS, ...options.timeouts };
    this.#gate = new ClusterGate(options.bootstrapServers, options.clusterId);
    this.#lane = this.openLane();
    this.#keeper = new MetadataKeeper({
      ports: options.ports,
      timeouts: this.timeouts,
      bootstrapServers: options.bootstrapServers,
      allowAutoTopicCreation: options.allowAutoTopicCreation ?? false,
      lane: this.#lane,
      gate: this.#gate,
    });
  }

  get clientId(): string {
    return this.#options.clientId;
  }

  /** The cluster to which all connections lead; undefined until a broker has told it. */
  get clusterId(): string | undefined {
    return this.#gate.clusterId;
  }

  /** Why the last request for metadata failed; undefined after a response. */
  get metadataFailure(): Failure | undefined {
    return this.#keeper.lastFailure;
  }

  /** Resolves when no known broker answers, and each bootstrap address leads to another cluster. */
  get replaced(): Promise<Failure> {
    return this.#keeper.replaced;
  }

  /** Accepts the next cluster that answers, for a program that has replaced its cluster on purpose. */
  forgetCluster(): void {
    this.#gate.forgetCluster();
  }

  /** Whether connections use TLS or a login. */
  get hasSecurity(): boolean {
    const { sasl, tls } = this.#options.security?.() ?? NO_SECURITY;
    return sasl !== undefined || tls !== undefined;
  }

  /** The current metadata, which changes in place. */
  get metadata(): ClusterMetadata {
    return this.#keeper.metadata;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Opens separate connections, which are closed with the client. They are for requests that a node answers late, since
   * it answers the requests of a connection in order.
   */
  openLane(): PeerClient {
    const { clock, network } = this.ports;
    const lane = new PeerClient({
      clock,
      network,
      clientId: this.#options.clientId,
      security: this.#security,
      gate: this.#gate,
    });
    this.#lanes.add(lane);
    return lane;
  }

  /** A new client of the same cluster with the same options, which is closed separately. */
  another(): ClusterClient {
    return new ClusterClient({ ...this.#options, clusterId: this.clusterId });
  }

  closeLane(lane: PeerClient): void {
    lane.close();
    this.#lanes.delete(lane);
  }

  /** Closes all connections. Current requests fail and are not retried. */
  close(): void {
    this.#isClosed = true;
    this.#keeper.close();
    for (const lane of this.#lanes) lane.close();
    this.#lanes.clear();
  }

  /**
   * Asks the bootstrap servers for the cluster's metadata. Only silent servers are asked again, so that a program can
   * report a refusal at once.
   */
  async connect(timeoutMs: number): Promise<Failure | undefined> {
    return await this.#forMetadata(this.#keeper.connect(new Deadline(this.ports.clock, timeoutMs)));
  }

  /** Refreshes the metadata, after the pause that is due since the last refresh. */
  async refreshMetadata(timeoutMs = this.timeouts.apiTimeoutMs): Promise<Failure | undefined> {
    return await this.#forMetadata(this.#keeper.refresh(new Deadline(this.ports.clock, timeoutMs)));
  }

  /** Refreshes the metadata if it is older than `metadata.max.age.ms`. */
  async refreshOldMetadata(): Promise<void> {
    await this.#keeper.refreshIfOld();
  }

  /** Reads the metadata of all topics. */
  async refreshAllTopics(timeoutMs = this.timeouts.apiTimeoutMs): Promise<Failure | undefined> {
    return await this.#forMetadata(this.#keeper.refreshAllTopics(new Deadline(this.ports.clock, timeoutMs)));
  }

  /** Includes the topic in the metadata until {@link forgetTopic}. */
  watchTopic(topic: string): void {
    this.#keeper.watch(topic);
  }

  forgetTopic(topic: string): void {
    this.#keeper.forget(topic);
  }

  /**
   * Waits for the metadata of a topic.
   * @returns UNKNOWN_TOPIC_OR_PARTITION when the topic did not exist within the time
   */
  async waitForTopic(topic: string, timeoutMs = this.timeouts.apiTimeoutMs): Promise<Failure | undefined> {
    const what = () => {
      const code = this.metadata.topic(topic)?.errorCode ?? Errors.NONE;
      const state = code === Errors.NONE ? '' : ` (${errorText(code)})`;
      return withLastAttempt(`the topic "${topic}"${state}`, this.#keeper.lastFailure);
    };
    return await this.#during(
      what,
      this.#keeper.waitForTopic(topic, new Deadline(this.ports.clock, timeoutMs)),
    );
  }

  #forMetadata<Result>(work: Promise<Result>): Promise<Result> {
    const what = () => {
      const servers = this.#options.bootstrapServers.map(formatHostPort).join(', ');
      return withLastAttempt(`the cluster at ${servers} to answer`, this.#keeper.lastFailure);
    };
    return this.#during(what, work);
  }

  #during<Result>(what: () => string, work: Promise<Result>): Promise<Result> {
    return this.ports.waits?.during(what, work) ?? work;
  }

  /** Like {@link waitForTopic}, but the topics share their requests. @returns the failures by topic */
  async waitForTopics(topics: readonly string[], timeoutMs?: number): Promise<ReadonlyMap<string, Failure>> {
    const failures = new Map<string, Failure>();
    await Promise.all(
      Array.from(new Set(topics), async topic => {
        const failure = await this.waitForTopic(topic, timeoutMs);
        if (failure !== undefined) failures.set(topic, failure);
      }),
    );
    return failures;
  }

  /** Sends a request and waits for the response. Retries within the timeout if the error allows it. */
  request<A extends Api>(
    target: Target,
    api: A,
    request: RequestOf<A>,
    options: RequestOptions<A> = {},
  ): Promise<MessageOf<A['response']> | Failure> {
    const last: LastAttempt = { failure: undefined };
    const what = () =>
      withLastAttempt(
        `${targetText(target, this.metadata)} to answer ${api.name}`,
        last.failure ?? this.#keeper.lastFailure,
      );
    return this.#during(what, this.#retry(target, api, request, { options, last }));
  }

  async #retry<A extends Api>(
    target: Target,
    api: A,
    request: RequestOf<A>,
    { last, options }: { readonly options: RequestOptions<A>; readonly last: LastAttempt },
  ): Promise<MessageOf<A['response']> | Failure> {
    const { clock, random } = this.ports;
    const deadline = new Deadline(clock, options.timeoutMs ?? this.timeouts.apiTimeoutMs);
    for (let failures = 1; ; failures++) {
      const next = target === 'controller' && this.#goesThroughAnyBroker(last.failure) ? 'any' : target;
      const response = await this.#attempt(next, api, request, { ...options, deadline });
      const failure = failed(response) ? response : options.errorOf?.(response);
      if (failure === undefined) return response;
      last.failure = failure;
      if (this.#isClosed || deadline.isOver || !this.#mayHelp(target, failure.code)) return failure;
      if (options.isWanted?.() === false) return failure;
      this.#distrust(target);
      const waitMs = retryPauseMs(failures, this.timeouts, random);
      // The last error tells the caller more than a timeout would.
      if (waitMs >= deadline.leftMs) return failure;
      await wait(clock, waitMs);
      if (!mayHaveMoved(target, { isAnswered: !failed(response) })) continue;
      await this.#keeper.refresh(deadline);
      if (this.#isClosed || deadline.isOver) return failure;
    }
  }

  /** Whether a request for the controller goes to a broker that is known to answer, which forwards it. */
  #goesThroughAnyBroker(lastFailure: Failure | undefined): boolean {
    // Kafka's brokers with ZooKeeper do not forward.
    if (lastFailure?.code === Errors.NOT_CONTROLLER) return false;
    return this.#keeper.isIndirect || lastFailure instanceof NotSent;
  }

  async #attempt<A extends Api>(
    target: Target,
    api: A,
    request: RequestOf<A>,
    options: RequestOptions<A> & { readonly deadline: Deadline },
  ): Promise<MessageOf<A['response']> | Failure> {
    const { deadline, attemptTimeoutMs, lane = this.#lane, maxVersion, minVersion } = options;
    const endpoint = await this.locate(target, deadline);
    if (failed(endpoint)) return endpoint;
    // A send would open a connection that nobody closes.
    if (options.isWanted?.() === false && !this.#lanes.has(lane))
      return new Failure(Errors.NETWORK_EXCEPTION, 'The request was cancelled');
    const { connectTimeoutMs, requestTimeoutMs } = this.timeouts;
    return await lane.send(endpoint, api, request, {
      timeoutMs: Math.max(1, Math.min(attemptTimeoutMs ?? requestTimeoutMs, deadline.leftMs)),
      connectTimeoutMs,
      ...(minVersion !== undefined && { minVersion }),
      ...(maxVersion !== undefined && { maxVersion }),
    });
  }

  /** Sends a request once, to an endpoint from {@link locate}. */
  async requestOnce<A extends Api>(
    endpoint: Endpoint,
    api: A,
    request: RequestOf<A>,
    timeoutMs: number,
  ): Promise<MessageOf<A['response']> | Failure> {
    const { connectTimeoutMs } = this.timeouts;
    const sent = this.#lane.send(endpoint, api, request, { timeoutMs, connectTimeoutMs });
    return await this.#during(() => `${formatHostPort(endpoint)} to answer ${api.name}`, sent);
  }

  /** The address at which connections reach a broker: a bootstrap address, or else its advertised one. */
  placeOf(broker: Endpoint): Endpoint {
    return this.#gate.placeOf(broker);
  }

  /** Finds the endpoint for a request. */
  async locate(target: Target, deadline: Deadline): Promise<Endpoint | Failure> {
    if (target === 'any') return await this.#keeper.anyBroker(deadline);
    if (target === 'controller') return await this.#controller(deadline);
    if ('node' in target) return await this.#node(target.node, deadline);
    if ('leaderOf' in target) return await this.#leader(target.leaderOf, deadline);
    return await this.#coordinator(target.coordinatorOf, deadline);
  }

  async #node(nodeId: NodeId, deadline: Deadline): Promise<Endpoint | Failure> {
    const known = this.metadata.brokers.get(nodeId);
    if (known !== undefined) return known;
    const failure = await this.#keeper.refresh(deadline);
    if (failure !== undefined) return failure;
    return (
      this.metadata.brokers.get(nodeId) ??
      new Failure(
        Errors.BROKER_NOT_AVAILABLE,
        `There is no broker ${nodeId}: the brokers are ${[...this.metadata.brokers.keys()].join(', ')}`,
      )
    );
  }

  async #controller(deadline: Deadline): Promise<Endpoint | Failure> {
    const known = this.metadata.brokers.get(this.metadata.controllerId);
    if (known !== undefined) return known;
    const failure = await this.#keeper.refresh(deadline);
    if (failure !== undefined) return failure;
    // Any broker forwards the request.
    return this.metadata.brokers.get(this.metadata.controllerId) ?? (await this.#keeper.anyBroker(deadline));
  }

  async #leader(partition: TopicPartition, deadline: Deadline): Promise<Endpoint | Failure> {
    this.#keeper.watch(partition.topic);
    const known = this.#leaderNode(partition);
    if (known !== undefined) return known;
    const failure =
      (await this.#keeper.waitForTopic(partition.topic, deadline)) ??
      (this.#leaderNode(partition) === undefined ? await this.#keeper.refresh(deadline) : undefined);
    if (failure !== undefined) return failure;
    return (
      this.#leaderNode(partition) ??
      new Failure(
        this.metadata.partition(partition) === undefined
          ? Errors.UNKNOWN_TOPIC_OR_PARTITION
          : Errors.LEADER_NOT_AVAILABLE,
        this.metadata.partition(partition) === undefined
          ? `There is no partition ${partitionKey(partition)}: the number of partitions is ${this.metadata.topic(partition.topic)?.partitions.length ?? 0}`
          : `The partition ${partitionKey(partition)} has no leader at the moment`,
      )
    );
  }

  #leaderNode(partition: TopicPartition): Endpoint | undefined {
    const leader = this.metadata.partition(partition)?.leader;
    return leader === undefined ? undefined : this.metadata.brokers.get(leader);
  }

  /** Finds the broker that coordinates a group or a transactional id. */
  async findCoordinator(
    { type, key }: CoordinatorKey,
    deadline = new Deadline(this.ports.clock, this.timeouts.requestTimeoutMs),
  ): Promise<NodeId | Failure> {
    const known = this.#coordinators.get(`${type}:${key}`);
    if (known !== undefined) return known;
    const keyType = COORDINATOR_TYPES[type];
    const response = await this.#attempt(
      'any',
      FindCoordinator,
      version =>
        version >= FIRST_VERSION_WITH_KEYS
          ? { key: '', keyType, coordinatorKeys: [key] }
          : { key, keyType, coordinatorKeys: [] },
      { deadline },
    );
    if (failed(response)) return response;
    const found = coordinatorIn(response, { type, key });
    if (failed(found)) return found;
    this.metadata.learnBrokers([{ ...found, rack: this.metadata.brokers.get(found.nodeId)?.rack ?? null }]);
    this.#coordinators.set(`${type}:${key}`, found.nodeId);
    return found.nodeId;
  }

  async #coordinator(key: CoordinatorKey, deadline: Deadline): Promise<Endpoint | Failure> {
    const nodeId = await this.findCoordinator(key, deadline);
    return failed(nodeId) ? nodeId : await this.#node(nodeId, deadline);
  }

  /** Whether a retry can succeed after this error. */
  #mayHelp(target: Target, code: ErrorCode): boolean {
    // Another broker may take over as leader or coordinator, but not for a request to this very node.
    if (code === Errors.BROKER_NOT_AVAILABLE) return typeof target === 'object' && !('node' in target);
    return isRetriable(code);
  }

  /** Forgets what led to the target, since that may be why the request failed. */
  #distrust(target: Target): void {
    if (typeof target === 'object' && 'coordinatorOf' in target) this.forgetCoordinator(target.coordinatorOf);
    this.#keeper.markStale();
  }

  forgetCoordinator({ type, key }: CoordinatorKey): void {
    this.#coordinators.delete(`${type}:${key}`);
  }

  /** Makes the client refresh the metadata before it uses it again. */
  markMetadataStale(): void {
    this.#keeper.markStale();
  }
}

/** Whether only new metadata leads to the target. Any broker that answers can forward a request to the controller. */
function mayHaveMoved(target: Target, { isAnswered }: { readonly isAnswered: boolean }): boolean {
  return typeof target === 'object' ? 'leaderOf' in target : target === 'controller' && !isAnswered;
}

function coordinatorIn(
  response: FindCoordinatorResponse,
  { type, key }: CoordinatorKey,
): { nodeId: NodeId; host: string; port: number } | Failure {
  const found = response.coordinators.find(each => each.key === key) ?? response;
  const code = found.errorCode as ErrorCode;
  if (code !== Errors.NONE) {
    const why = found.errorMessage ?? errorText(code);
    return new Failure(code, `There is no coordinator of the ${type} "${key}": ${why}`);
  }
  const { host, nodeId, port } = found;
  if (nodeId === NO_NODE) {
    return new Failure(Errors.COORDINATOR_NOT_AVAILABLE, `There is no coordinator of the ${type} "${key}"`);
  }
  return { nodeId: nodeId as NodeId, host, port };
}
