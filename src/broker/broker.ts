import type { BrokerServices } from '../handlers/broker_services.ts';
import type { ClientInfo } from '../handlers/request_context.ts';
import { isLackOfSpace } from '../log/space/reserve_file.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import type { NodeId } from '../model/ids.ts';
import type { Clock } from '../model/ports.ts';
import { wait } from '../model/wait.ts';
import { lockout } from '../settings/open_access.ts';
import type { BrokerOptions } from './broker_options.ts';
import type { BrokerParts } from './broker_parts.ts';
import { endSession } from './connections/end_session.ts';
import type { ServedListener } from './connections/served_listeners.ts';
import { watchCondition } from './start/condition.ts';
import { openController } from './start/controller.ts';
import { followMetadata } from './start/follow_metadata.ts';
import { logMemory } from './start/log_memory.ts';
import { joinCluster, makeMembership } from './start/membership.ts';
import { type NodeMetadata, openMetadata } from './start/metadata.ts';
import { checkMetadata } from './start/metadata_repair.ts';
import { listen, makeNetwork, type NodeNetwork } from './start/network.ts';
import { makeReplication } from './start/replication.ts';
import { type CoreParts, makeServices, type StartFeatures } from './start/services.ts';
import { type StartContext, startContext } from './start/start_context.ts';
import { type NodeStorage, openStorage } from './start/storage.ts';

/** Partitions that {@link Broker.waitsFor} names. */
const MAX_NAMED_PARTITIONS = 10;
const ROOM_CHECK_MS = 1_000;
const STOPPED = new Failure(Errors.BROKER_NOT_AVAILABLE, 'The node was stopped');

/**
 * The part of a node that speaks Kafka's protocol: broker, controller, or both. It starts in stages, one file of
 * `start/` each. `node/` gives it its features, and adds the monitor and the HTTP routes.
 *
 *     starting → running → stopping → stopped
 */
export class Broker {
  readonly #context: StartContext;
  readonly #network: NodeNetwork;
  readonly #watch: ((services: BrokerServices) => void) | undefined;
  readonly #startFeatures: StartFeatures;
  #isNewNode = false;
  /** Set while the start waits for room on a disk. */
  #lackOfSpace: string | undefined;
  #started: Promise<Failure | undefined> | undefined;
  #isServing = false;
  #stopped: Promise<void> | undefined;
  /** Resolves when {@link stop} is called, which ends every wait of the start. */
  readonly #stopAsked: Promise<void>;
  #askToStop = () => {};

  constructor(options: BrokerOptions, startFeatures: StartFeatures) {
    this.#startFeatures = startFeatures;
    this.#context = startContext(options);
    this.#network = makeNetwork(this.#context);
    this.#watch = options.watch;
    this.#stopAsked = new Promise(resolve => {
      this.#askToStop = resolve;
    });
  }

  get #services(): BrokerServices {
    return this.#context.late.opened.value.services;
  }

  /** The clock of the node, which corrects the machine's while that is in doubt. */
  get clock(): Clock {
    return this.#context.ports.clock;
  }

  get nodeId(): NodeId {
    return this.#context.node.current.nodeId;
  }

  /** Empty while the node belongs to no cluster. */
  get clusterId(): string {
    return this.#context.late.opened.ifSet?.services.clusterId ?? '';
  }

  get isActiveController(): boolean {
    return this.#context.late.controller.ifSet?.controller.isActive === true;
  }

  /** The metadata that this node has applied. */
  get image(): MetadataImage {
    return this.#services.metadata.image;
  }

  /** Why the start takes long, if the node knows. */
  get waitsFor(): string | undefined {
    if (this.#lackOfSpace !== undefined) return this.#lackOfSpace;
    const { broker, opened } = this.#context.late;
    const missing = broker.ifSet?.lostData.missing ?? [];
    if (missing.length === 0) return opened.ifSet?.services.quorum.waitsFor;
    const named = missing.slice(0, MAX_NAMED_PARTITIONS).join(', ');
    const more = missing.length - MAX_NAMED_PARTITIONS;
    return `the broker restarted without its log directories, and no other broker has an in-sync replica of ${named}${more > 0 ? ` and ${more} more` : ''}`;
  }

  get listeners(): readonly ServedListener[] {
    return this.#network.served.all;
  }

  /** The connected clients and nodes. */
  clients(): Iterable<ClientInfo> {
    return this.#network.listeners.clients();
  }

  /** The parts of the node for monitoring and the console. They exist once the node has opened its metadata log. */
  get parts(): BrokerParts {
    const { audit, late, loop, node } = this.#context;
    const { listeners, peers, quorumPeers, requests } = this.#network;
    const {
      authorizer,
      controller: channel,
      credentials,
      directories,
      metadata,
      quorum,
      replicas,
      sharePartitions,
      transactions,
    } = this.#services;
    return {
      nodeId: this.nodeId,
      clusterId: this.clusterId,
      state: this.#stopped !== undefined ? 'stopping' : this.#isServing ? 'running' : 'starting',
      node,
      metadata,
      quorum,
      isNewNode: this.#isNewNode,
      controller: late.controller.ifSet?.controller,
      channel,
      toControllers: this.#network.toControllers,
      disk: this.#context.ports.disk,
      backup: this.#services.backup,
      healthReports: this.#services.healthReports,
      mirrors: this.#services.mirrors,
      registry: this.#services.registry,
      tokenValidators: this.#network.tokenValidators,
      membership: late.broker.ifSet?.membership,
      replicas,
      sharePartitions,
      transactions,
      directories,
      listeners,
      diskWatch: late.opened.value.diskWatch,
      loop,
      guardedClock: this.#context.guardedClock,
      requests,
      authorizer,
      credentials,
      audit,
      peers,
      quorumPeers,
    };
  }

  /**
   * Starts the node. Resolves when the node serves its clients, so not before the quorum has a leader; {@link stop} ends
   * the wait at any time.
   * @returns why the node can't start
   */
  start(): Promise<Failure | undefined> {
    this.#started ??= this.#start();
    return this.#started;
  }

  async #start(): Promise<Failure | undefined> {
    if (this.#stopped !== undefined) return STOPPED;
    const parts = await this.#open();
    if (failed(parts)) return parts;
    const failure = this.#unlessStopped(await this.#join(parts));
    if (failure !== undefined) return failure;
    this.#isServing = true;
    this.#warnOfLockout(parts);
    return undefined;
  }

  /** Runs the stages that need no cluster. Each gets the parts that the stages before it made. */
  async #open(): Promise<CoreParts | Failure> {
    const context = this.#context;
    const network = this.#network;
    const storage = this.#unlessStopped(await this.#openStorage());
    if (failed(storage)) return storage;
    this.#isNewNode = storage.isNewNode;
    const damage = await checkMetadata(
      context,
      { ...network, ...storage },
      () => this.#stopped !== undefined,
    );
    if (damage !== undefined) return damage;
    const listening = this.#unlessStopped(await listen(context, network));
    if (failed(listening)) return listening;
    const metadata = this.#unlessStopped(await openMetadata(context, { ...network, ...storage }));
    if (failed(metadata)) return metadata;
    const opened = { ...network, ...storage, ...metadata };
    const parts = { ...opened, ...makeReplication(context, opened) };
    const { features, services: ofFeatures } = this.#startFeatures(context, parts);
    for (const feature of features) context.shutdown.at('fail waiting requests', () => feature.stop?.());
    const services = makeServices(context, parts, ofFeatures);
    context.late.opened.set({ services, features, diskWatch: parts.diskWatch, reports: parts.reports });
    watchCondition(context, parts);
    this.#watch?.(services);
    return this.#unlessStopped(await followMetadata(context, parts, features)) ?? parts;
  }

  async #openStorage(): Promise<NodeStorage | Failure> {
    const { hadFullDisk, loggers, ports } = this.#context;
    const memory = logMemory(this.#context);
    if (!hadFullDisk) return await openStorage(this.#context, memory);
    for (let cause = 'A disk had no room'; ; ) {
      this.#lackOfSpace = `${cause}. Make room or enlarge the disk: the node then starts again by itself`;
      await Promise.race([wait(ports.clock, ROOM_CHECK_MS), this.#stopAsked]);
      if (this.#stopped !== undefined) return STOPPED;
      const storage = await openStorage(this.#context, memory);
      if (!failed(storage) || !isLackOfSpace(storage)) {
        this.#lackOfSpace = undefined;
        return storage;
      }
      if (storage.message !== cause)
        loggers.of('broker').error('This node waits for room', { error: storage.message });
      cause = storage.message;
    }
  }

  /** Waits until the node belongs to a cluster, and takes up its roles there. */
  async #join(parts: CoreParts): Promise<Failure | undefined> {
    const context = this.#context;
    const { roles } = context.node.current;
    const clusterId = await Promise.race([parts.joinedCluster, this.#stopAsked]);
    if (clusterId === undefined) return STOPPED;
    if (roles.includes('controller')) {
      const host = await openController(context, parts, clusterId);
      if (failed(host)) return host;
      context.late.controller.set(host);
      // Requests of this node may wait for its own controller already.
      parts.channel.leaderChanged();
    }
    if (this.#stopped !== undefined) return STOPPED;
    parts.directories.start();
    if (roles.includes('broker')) {
      const membership = makeMembership(context, parts);
      context.late.broker.set(membership);
      await Promise.race([joinCluster(context, { ...parts, ...membership }), this.#stopAsked]);
    }
    return undefined;
  }

  /** Clients would only see that they lack a right, whoever logs in. */
  #warnOfLockout({ metadata: { image, isCaughtUp } }: NodeMetadata): void {
    const problem = isCaughtUp ? lockout(this.#context.node.current, image.acls.size) : undefined;
    if (problem !== undefined) this.#context.loggers.of('broker').warn(problem);
  }

  /** @returns the result of a stage, or a failure if the node was stopped during it */
  #unlessStopped<Result>(result: Result): Result | Failure {
    return failed(result) || this.#stopped === undefined ? result : STOPPED;
  }

  /** Runs the tasks that depend on the date now, instead of at their next interval: for tests that advance the clock. */
  async runDatedTasks(): Promise<void> {
    const { features, services } = this.#context.late.opened.value;
    await services.directories.runDatedTasks();
    await Promise.all(features.map(feature => feature.runDatedTasks?.()));
  }

  /** See {@link endSession}. */
  async endSession(groupId: string, memberId: string): Promise<boolean> {
    return await endSession(this.#services.groups, groupId, memberId);
  }

  /** Stops the node cleanly: all acknowledged records are on disk afterwards. May be called twice. */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    this.#askToStop();
    return this.#stopped;
  }

  async #stop(): Promise<void> {
    await this.#started;
    await this.#context.shutdown.run();
  }
}
