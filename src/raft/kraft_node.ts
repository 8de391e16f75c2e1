import type { FetchRequest, FetchResponse } from '../messages/01_fetch.ts';
import type { VoteRequest, VoteResponse } from '../messages/52_vote.ts';
import type { BeginQuorumEpochRequest, BeginQuorumEpochResponse } from '../messages/53_begin_quorum_epoch.ts';
import type { EndQuorumEpochRequest, EndQuorumEpochResponse } from '../messages/54_end_quorum_epoch.ts';
import type { DescribeQuorumRequest, DescribeQuorumResponse } from '../messages/55_describe_quorum.ts';
import type { FetchSnapshotRequest, FetchSnapshotResponse } from '../messages/59_fetch_snapshot.ts';
import type { AddRaftVoterRequest, AddRaftVoterResponse } from '../messages/80_add_raft_voter.ts';
import type { RemoveRaftVoterRequest, RemoveRaftVoterResponse } from '../messages/81_remove_raft_voter.ts';
import type { UpdateRaftVoterRequest, UpdateRaftVoterResponse } from '../messages/82_update_raft_voter.ts';
import { assert } from '../model/assert.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asLeaderEpoch, asOffset, type LeaderEpoch, type NodeId, type Offset } from '../model/ids.ts';
import type { Disk, Timer } from '../model/ports.ts';
import { ZERO_UUID } from '../model/uuid.ts';
import type { Endpoint } from '../peers/peer_sender.ts';
import type { MessageInput } from '../protocol/schema.ts';
import { describeQuorum } from './describe_quorum.ts';
import { ElectionStore } from './election/election_store.ts';
import { Elections } from './election/elections.ts';
import { EpochRequests } from './election/epoch_requests.ts';
import {
  type ElectionState,
  leaderEndpointOf,
  QuorumState,
  type Role,
  type RoleState,
} from './election/quorum_state.ts';
import { ClusterFormation } from './formation/cluster_formation.ts';
import { FoundingMark } from './formation/founding_mark.ts';
import type { QuorumContext } from './metadata_partition.ts';
import type { LeaderAndEpoch, MetadataQuorum, QuorumListener, SnapshotId } from './metadata_quorum.ts';
import { type CorePorts, QuorumCore } from './quorum_core.ts';
import type { QuorumIdentity } from './quorum_identity.ts';
import { type QuorumSettings, SUPPORTED_KRAFT_VERSIONS } from './quorum_settings.ts';
import type { ReplicaKey } from './replica_key.ts';
import { FetchLoop } from './replication/fetch_loop.ts';
import { FetchServer } from './replication/fetch_server.ts';
import { ListenerFeed } from './replication/listener_feed.ts';
import type { MetadataLog } from './replication/metadata_log.ts';
import { QuorumLeadership } from './replication/quorum_leadership.ts';
import { RaftLog } from './replication/raft_log.ts';
import { ReadAhead } from './replication/read_ahead.ts';
import { SnapshotServer } from './snapshots/snapshot_server.ts';
import { SnapshotStore } from './snapshots/snapshot_store.ts';
import { SnapshotTaker } from './snapshots/snapshot_taker.ts';
import { KraftUpgrade } from './voters/kraft_upgrade.ts';
import { OlderVoters, type VoterReleases } from './voters/older_voters.ts';
import { ReplacementMark } from './voters/replacement_mark.ts';
import { VoterChanges } from './voters/voter_changes.ts';
import type { VoterHistory } from './voters/voter_history.ts';
import { type NamedEndpoint, VoterSet } from './voters/voter_set.ts';
import { VoterUpkeep } from './voters/voter_upkeep.ts';

/** How often old snapshots and old parts of the log are deleted. */
const CLEAN_INTERVAL_MS = 60_000;

/** The shortest timer: clocks are not finer, and work that is due now needs no timer. */
const MIN_TIMER_MS = 1;

/** A voter of `controller.quorum.voters`. */
interface StaticVoter {
  readonly id: NodeId;
  readonly endpoint: Endpoint;
}

export interface KraftNodeOptions {
  readonly identity: QuorumIdentity;
  /** Why the node must not create a cluster, although it has no data. */
  readonly missingData?: Failure | undefined;
  /** Asked before this node removes its lost directory from the voters. */
  readonly mayReplaceVoter?: () => boolean;
  /** A controller asks to become a voter while there are fewer than this. */
  readonly wantedVoters?: () => number;
  readonly releases?: VoterReleases;
  /** The known reason why the node finds no leader. */
  readonly whyLeaderless?: () => string | undefined;
  /** Asked when a peer has another cluster id: whether that shows a mistake in this node's settings. */
  readonly isMisconfigured?: (endpoint: Endpoint) => Promise<boolean>;
  /** Whether `process.roles` includes `controller`. Other nodes never vote. */
  readonly isController: boolean;
  /** `controller.quorum.voters`. A single node without that setting passes itself. */
  readonly staticVoters: readonly StaticVoter[];
  /** `controller.quorum.bootstrap.servers`. */
  readonly bootstrapServers: readonly Endpoint[];
  /** Whether connections to the endpoint certainly reach this process. */
  readonly isOwn: (endpoint: Endpoint) => boolean;
  /** The first of `controller.listener.names`, which the quorum uses. */
  readonly listenerName: string;
  /** Where other nodes reach this node's controller listeners, the quorum's first; empty on a broker. */
  readonly endpoints: readonly NamedEndpoint[];
  readonly settings: QuorumSettings;
  readonly log: MetadataLog;
  /** The log's own directory, which also has `quorum-state` and the snapshots. It must exist. */
  readonly directory: string;
  readonly ports: CorePorts & { readonly disk: Disk };
  /** Called when the node has stopped because its disk failed or its data contradicts the cluster's. */
  readonly fatal: (failure: Failure) => void;
  /** Called for a file that was wrong, and is repaired. */
  readonly fileDamaged?: (path: string, problem: string) => void;
}

/** The state of the quorum that monitoring reads. */
interface QuorumStatus {
  readonly role: Role;
  readonly isVoter: boolean;
  readonly epoch: LeaderEpoch;
  readonly leaderId: NodeId | undefined;
  readonly votedKey: ReplicaKey | undefined;
  readonly highWatermark: Offset | undefined;
  readonly logEndOffset: Offset;
  readonly logEndEpoch: LeaderEpoch;
  readonly voters: VoterSet;
  readonly kraftVersion: number;
}

/**
 * A node of the metadata quorum (KRaft: KIP-595, 630, 853, 996), voter or observer. Every event (a request, a
 * response, a timer, the end of a sync) changes the state at once and then calls {@link #advance}, in which each part
 * does what is due and returns when it next has something to do.
 *
 * Nothing that follows from an epoch or a vote leaves the node before these are durable (ElectionStore). A follower
 * fetches from its durable end on, and the leader counts its own log only up to its durable end (RaftLog). Listeners
 * get what is committed and durable here, unless they read ahead of a slow disk (ReadAhead).
 */
export class KraftNode implements MetadataQuorum {
  readonly nodeId: NodeId;
  readonly #core: QuorumCore;
  readonly #staticVoters: VoterSet;
  readonly #fatal: (failure: Failure) => void;
  #endedAtMs = Number.POSITIVE_INFINITY;
  readonly #whyLeaderless: KraftNodeOptions['whyLeaderless'];
  readonly #elections: Elections;
  readonly #epochs: EpochRequests;
  readonly #leadership: QuorumLeadership;
  readonly #fetches: FetchServer;
  readonly #snapshots: SnapshotServer;
  readonly #taker: SnapshotTaker;
  readonly #changes: VoterChanges;
  readonly #upgrade: KraftUpgrade;
  readonly #follower: FetchLoop;
  readonly #readAhead: ReadAhead;
  readonly #upkeep: VoterUpkeep;
  readonly #formation: ClusterFormation;
  readonly #feeds = new Map<QuorumListener, ListenerFeed>();
  /** Peers whose last response says that they belong to another cluster. */
  readonly #foreign = new Set<string>();
  #phase: 'opened' | 'running' | 'ending' | 'ended' = 'opened';
  #isAdvancing = false;
  #isDue = false;
  #cleanAtMs: number;
  #timer: Timer | undefined;
  #isHighWatermarkReported = false;
  /** Called when another node has taken over the leadership. */
  #handedOver: (() => void) | undefined;

  /**
   * Loads the node from its directory. It does nothing until {@link start}.
   * @returns KAFKA_STORAGE_ERROR or CORRUPT_MESSAGE when the directory can't be used
   */
  static async open(options: KraftNodeOptions): Promise<KraftNode | Failure> {
    const { ports, directory, identity } = options;
    const staticVoters = staticVoterSet(options);
    const snapshots = new SnapshotStore(ports.disk, directory);
    const isBlank = identity.clusterId === undefined;
    const unreadable =
      snapshots.load() ?? (isBlank ? deleteUnfinishedBootstrap(options, snapshots) : undefined);
    if (unreadable !== undefined) return unreadable;
    // The callbacks run after {@link start} only, when `node` is set.
    let node: KraftNode | undefined;
    const log = new RaftLog(
      { log: options.log, snapshots, staticVoters: isBlank ? VoterSet.EMPTY : staticVoters },
      { durable: () => node!.#logDurable(), failed: failure => node!.#fail(failure) },
      () => node!.#formation.sync(),
    );
    const store = new ElectionStore(ports.disk, directory, {
      durable: () => node!.#advance(),
      damaged: (path, problem) => options.fileDamaged?.(path, problem),
      failed: failure => node!.#fail(failure),
    });
    const election = store.load();
    if (failed(election)) return election;
    const founding = new FoundingMark(ports.disk, directory);
    const unusable = founding.load() ?? (await log.load());
    if (unusable !== undefined) return unusable;
    node = new KraftNode(options, { log, store, founding, election, staticVoters });
    return node;
  }

  private constructor(
    options: KraftNodeOptions,
    parts: {
      log: RaftLog;
      store: ElectionStore;
      founding: FoundingMark;
      election: ElectionState | undefined;
      staticVoters: VoterSet;
    },
  ) {
    const { identity, ports, settings, endpoints } = options;
    const { log, store } = parts;
    this.nodeId = identity.nodeId;
    this.#staticVoters = parts.staticVoters;
    this.#fatal = options.fatal;
    this.#whyLeaderless = options.whyLeaderless;
    const local = { id: identity.nodeId, directoryId: identity.directoryId };
    const nowMs = ports.clock.monotonicMs();
    let core: QuorumCore | undefined;
    const quorum = new QuorumState(
      {
        local,
        localEndpoints: endpoints,
        voters: () => log.history.voters,
        mayStartElection: () => isRemovalOpen(log.history, local, core?.committedEnd),
        timeouts: settings,
        fraction: () => ports.random.fraction(),
      },
      parts.election,
      { lastEpoch: log.end.epoch, nowMs },
    );
    const localVoter = { key: local, endpoints, supportedVersions: SUPPORTED_KRAFT_VERSIONS };
    const { listenerName } = options;
    core = new QuorumCore(
      ports,
      {
        settings,
        quorum,
        log,
        store,
        founding: parts.founding,
        olderVoters: new OlderVoters(options.releases, settings),
        localVoter,
        listenerName,
        clusterId: identity.clusterId,
        incarnationId: identity.incarnationId,
      },
      {
        transitioned: before => this.#transitioned(before),
        wake: () => this.#advance(),
        peerAnswered: (endpoint, isForeign) => {
          if (!isForeign || options.isMisconfigured === undefined) this.#peerAnswered(endpoint, isForeign);
          else void options.isMisconfigured(endpoint).then(isWrong => this.#peerAnswered(endpoint, isWrong));
        },
        fatal: failure => this.#fail(failure),
      },
    );
    this.#core = core;
    this.#epochs = new EpochRequests(core);
    this.#elections = new Elections(core, this.#epochs, () => this.#leadership.begin());
    this.#leadership = new QuorumLeadership(core, this.#epochs, {
      appended: () => this.#fetches.release(),
      committed: highWatermark => this.#reported(highWatermark),
    });
    this.#fetches = new FetchServer(core, () => this.#leadership.highWatermarkMoved());
    this.#snapshots = new SnapshotServer(core);
    this.#taker = new SnapshotTaker(core);
    this.#upgrade = new KraftUpgrade(core, this.#leadership);
    this.#changes = new VoterChanges(core, this.#leadership, this.#upgrade);
    const configured = options.staticVoters.map(voter => voter.endpoint);
    const known = options.bootstrapServers.length > 0 ? options.bootstrapServers : configured;
    this.#formation = new ClusterFormation(core, {
      identity,
      missingData: options.missingData,
      staticVoters: parts.staticVoters,
      known,
      isOwn: options.isOwn,
      useStaticVoters: () => log.useStaticVoters(parts.staticVoters),
    });
    const { isController, mayReplaceVoter = () => true, wantedVoters = () => 0 } = options;
    const replacement = new ReplacementMark(ports.disk, options.directory);
    this.#upkeep = new VoterUpkeep(core, { isController, mayReplaceVoter, wantedVoters, replacement });
    this.#follower = new FetchLoop({
      core,
      bootstrap: known,
      replicaId: () => this.#formation.replicaId,
      leaderLost: leader => this.#elections.peerGone(leader),
      committed: highWatermark => this.#reported(highWatermark),
      installed: endOffset => this.#committed(endOffset),
    });
    this.#readAhead = new ReadAhead(
      core,
      () => this.#feeds.values(),
      () => this.stepDown(),
    );
    this.#cleanAtMs = nowMs + CLEAN_INTERVAL_MS;
  }

  /** Starts taking part in the quorum. */
  start(): void {
    assert(this.#phase === 'opened', 'a node starts once');
    this.#phase = 'running';
    const core = this.#core;
    const { quorum, log, voters } = core;
    const { latestSnapshot } = log;
    if (latestSnapshot !== undefined && latestSnapshot.offset > 0n)
      core.noteHighWatermark(latestSnapshot.offset);
    core.logger.info('quorum started', {
      role: quorum.role,
      epoch: quorum.epoch,
      endOffset: log.endOffset,
      voters: voters.voters.map(voter => voter.key.id),
      kraftVersion: log.history.kraftVersion,
    });
    core.saveElection();
    this.#elections.startElectionSoon();
    this.#advance();
  }

  /** Runs all parts until none has anything due, and sets a timer for the next time that one has. */
  #advance(): void {
    this.#isDue = true;
    if (this.#isAdvancing || !this.#isRunning) return;
    this.#isAdvancing = true;
    let next = Number.POSITIVE_INFINITY;
    while (this.#isDue && this.#isRunning) {
      this.#isDue = false;
      next = this.#step();
    }
    this.#isAdvancing = false;
    this.#timer?.cancel();
    this.#timer = undefined;
    if (!this.#isRunning || !Number.isFinite(next)) return;
    this.#timer = this.#core.clock.startTimer(Math.max(MIN_TIMER_MS, next - this.#core.now()), () =>
      this.#advance(),
    );
  }

  get #isRunning(): boolean {
    return this.#phase === 'running' || this.#phase === 'ending';
  }

  #step(): number {
    const nowMs = this.#core.now();
    if (nowMs >= this.#cleanAtMs) {
      this.#cleanAtMs = nowMs + CLEAN_INTERVAL_MS;
      this.#taker.clean();
    }
    const next = Math.min(
      this.#cleanAtMs,
      this.#formation.advance(nowMs),
      this.#elections.advance(nowMs),
      this.#leadership.advance(nowMs),
      this.#changes.advance(nowMs),
      this.#follower.advance(nowMs),
      this.#readAhead.advance(nowMs),
      this.#upkeep.advance(nowMs),
    );
    for (const feed of this.#feeds.values()) feed.advance(this.#isHighWatermarkReported);
    return next;
  }

  #transitioned(before: RoleState): void {
    this.#isDue = true;
    this.#elections.transitioned(before);
    this.#follower.transitioned();
    this.#upkeep.transitioned();
    this.#formation.transitioned();
    this.#fetches.release();
    if (before.role === 'leader') {
      this.#changes.transitioned();
      this.#upgrade.transitioned();
    }
    if (this.#core.quorum.role === 'follower') this.#handedOver?.();
  }

  #logDurable(): void {
    this.#leadership.durable();
    this.#formation.committed();
    this.#advance();
  }

  #reported(highWatermark: Offset): void {
    this.#isHighWatermarkReported = true;
    this.#committed(highWatermark);
  }

  /** Called in the middle of other work, which wakes the node at its end. */
  #committed(highWatermark: Offset): void {
    this.#core.noteHighWatermark(highWatermark);
    this.#changes.committed(highWatermark);
    this.#formation.committed();
    this.#fetches.release();
    this.#isDue = true;
  }

  /** Stops the node when a majority of the voters belongs to another cluster: it was configured wrongly. */
  #peerAnswered(endpoint: Endpoint, isForeign: boolean): void {
    const name = `${endpoint.host}:${endpoint.port}`;
    if (isForeign) this.#foreign.add(name);
    else this.#foreign.delete(name);
    const { clusterId, quorum, voters, local } = this.#core;
    const enough = Math.min(voters.majority, Math.max(1, voters.others(local).length));
    if (clusterId === undefined || quorum.leaderId !== undefined || this.#foreign.size < enough) return;
    this.#fail(
      new Failure(
        Errors.INCONSISTENT_CLUSTER_ID,
        `The metadata directory of node ${local.id} belongs to the cluster ${clusterId}, but the controllers at ` +
          `${[...this.#foreign].join(', ')} belong to another: correct controller.quorum.voters or ` +
          'controller.quorum.bootstrap.servers, or start with another log.dirs. If the controllers have lost their ' +
          'disks, see "odradek cluster recover --help"',
      ),
    );
  }

  #fail(failure: Failure): void {
    if (this.#phase === 'ended') return;
    this.#core.logger.error('the quorum node stops', { error: failure.message });
    void this.close();
    this.#fatal(failure);
  }

  /**
   * Hands over the leadership and stops. A leader names the voters that should take over, and waits until one leads
   * or `timeoutMs` have passed.
   */
  async shutdown(timeoutMs: number): Promise<void> {
    if (this.#phase !== 'running') return await this.close();
    this.#phase = 'ending';
    this.#elections.isEnding = true;
    const { quorum, voters, local } = this.#core;
    if (quorum.role === 'leader' && voters.others(local).length > 0) {
      await new Promise<void>(resolve => {
        const timer = this.#core.clock.startTimer(timeoutMs, resolve);
        this.#handedOver = () => {
          timer.cancel();
          resolve();
        };
        this.#leadership.resign(quorum.epoch);
      });
    }
    await this.close();
  }

  /** Stops at once. Resolves when all writes have ended. */
  async close(): Promise<void> {
    if (this.#phase === 'ended') return;
    this.#phase = 'ended';
    this.#endedAtMs = this.#core.now();
    this.#timer?.cancel();
    this.#handedOver?.();
    for (const feed of this.#feeds.values()) feed.close();
    this.#core.requests.forget();
    this.#fetches.releaseAll();
    this.#changes.transitioned();
    await this.#core.store.settled();
    await this.#core.log.close();
  }

  get clusterId(): string | undefined {
    return this.#core.clusterId;
  }

  get leaderAndEpoch(): LeaderAndEpoch {
    const { role, leaderId, epoch } = this.#core.quorum;
    return { leaderId: role === 'resigned' ? undefined : leaderId, epoch };
  }

  /**
   * The monotonic time of the last evidence that a leader works; undefined if there was none. {@link leaderAndEpoch}
   * names a dead leader until another is elected. A leader is its own evidence, since it resigns without a majority.
   */
  get leaderContactMs(): number | undefined {
    const { quorum } = this.#core;
    return quorum.role === 'leader' ? this.#core.now() : quorum.fetchedMs;
  }

  /** The time for which this leader has not heard from a majority of the voters; 0 unless it leads. */
  get majoritySilentMs(): number {
    return Math.max(0, this.#core.now() - (this.#leadership.leader?.majorityFetchedMs ?? Infinity));
  }

  /** Whether this node has left the quorum, as after a failure of its log. */
  get hasEnded(): boolean {
    return this.#phase === 'ended';
  }

  /** Whether this node has left the quorum, and knows no leader or only a possibly outdated one. It never learns of another. */
  get hasLostTrack(): boolean {
    const isLongAgo = this.#core.now() - this.#endedAtMs >= this.#core.settings.fetchTimeoutMs;
    return this.hasEnded && (this.leaderEndpoint === undefined || isLongAgo);
  }

  /** Whether this node leads, or its leader answers. */
  get hasLiveLeader(): boolean {
    return this.#core.now() - (this.leaderContactMs ?? -Infinity) < this.#core.settings.fetchTimeoutMs;
  }

  /** Sends the requests for these voters to other addresses than the log has. */
  relocateVoters(moves: QuorumCore['movedVoters']): void {
    this.#core.movedVoters = moves;
  }

  /** Where the leader listens; undefined when no leader is known or this node leads. */
  get leaderEndpoint(): Endpoint | undefined {
    const { state } = this.#core.quorum;
    return state.role === 'follower' ? leaderEndpointOf(state) : undefined;
  }

  /**
   * Where other voters reach this node, according to the log or the configuration; undefined when it is not a voter,
   * or the only voter of an existing cluster. Two processes that vote as the same node could elect two leaders, so
   * before the start it must be certain that no other process answers at this address.
   */
  get voterEndpoint(): Endpoint | undefined {
    const { voters, clusterId, local } = this.#core;
    const known = clusterId === undefined ? this.#staticVoters : voters;
    if (clusterId !== undefined && known.isOnlyVoter(local)) return undefined;
    return known.get(local.id)?.endpoints[0];
  }

  /**
   * Whether this node lost its directory as a voter, and the new one is not a voter yet. The quorum lacks a voter
   * until then.
   */
  get isReplacing(): boolean {
    return this.#upkeep.isReplacing;
  }

  /** The condition that a node without data or without a leader waits for; undefined for none. */
  get waitsFor(): string | undefined {
    return this.#formation.waitsFor ?? this.#whyLeaderless?.();
  }

  /** Set while this node follows a leader whose release is too old: the text after "Controller 3 runs". */
  get whyLeaderTooOld(): string | undefined {
    return this.#core.whyLeaderTooOld;
  }

  get highWatermark(): Offset | undefined {
    return this.#leadership.leader === undefined
      ? this.#core.knownHighWatermark
      : this.#leadership.leader.highWatermark;
  }

  get isHighWatermarkReported(): boolean {
    return this.#isHighWatermarkReported;
  }

  get status(): QuorumStatus {
    const { quorum, log } = this.#core;
    const { offset, epoch } = log.end;
    return {
      ...this.leaderAndEpoch,
      role: quorum.role,
      isVoter: quorum.isVoter,
      votedKey: quorum.votedKey,
      highWatermark: this.highWatermark,
      logEndOffset: offset,
      logEndEpoch: epoch,
      voters: log.history.voters,
      kraftVersion: log.history.kraftVersion,
    };
  }

  register(listener: QuorumListener): void {
    assert(!this.#feeds.has(listener), 'a listener is registered once');
    this.#feeds.set(listener, new ListenerFeed(this.#core, listener));
    this.#advance();
  }

  unregister(listener: QuorumListener): void {
    this.#feeds.get(listener)?.close();
    this.#feeds.delete(listener);
  }

  propose(epoch: LeaderEpoch, values: readonly Buffer[]): Offset | Failure {
    return this.#leadership.propose(epoch, values);
  }

  resign(epoch: LeaderEpoch): void {
    this.#leadership.resign(epoch);
  }

  /** Gives up the lead, if the other voters can go on without this one. */
  stepDown(): void {
    const { leader } = this.#leadership;
    const { local, voters } = this.#core;
    const able = voters.others(local).filter(({ key }) => leader?.isCaughtUp(key, this.#core.now()));
    if (leader !== undefined && able.length >= voters.majority) this.resign(leader.epoch);
  }

  async takeSnapshot(endOffset: Offset, values: Iterable<Buffer>): Promise<SnapshotId | Failure> {
    return await this.#taker.take(endOffset, values);
  }

  /**
   * Raises `kraft.version`.
   * @returns NOT_CONTROLLER; INVALID_UPDATE_VERSION when the upgrade is not possible, or not yet
   */
  upgradeKraftVersion(epoch: LeaderEpoch, version: number, validateOnly: boolean): Failure | undefined {
    return this.#upgrade.upgrade(epoch, version, validateOnly);
  }

  /** Called when the connection to another node breaks. If that node leads, this one probes it at once. */
  peerGone(node: NodeId): void {
    if (this.#isRunning) this.#elections.peerGone(node);
  }

  async handleVote(request: VoteRequest, context: QuorumContext): Promise<MessageInput<typeof VoteResponse>> {
    if (!this.#isRunning) return { errorCode: Errors.BROKER_NOT_AVAILABLE, topics: [] };
    const answer = this.#formation.handleVote(request);
    if (answer !== undefined) return answer;
    if (this.#isForeign(request.clusterId)) return { errorCode: Errors.INCONSISTENT_CLUSTER_ID, topics: [] };
    return await this.#elections.votes.handle(request, context);
  }

  async handleBeginQuorumEpoch(
    request: BeginQuorumEpochRequest,
    context: QuorumContext,
  ): Promise<MessageInput<typeof BeginQuorumEpochResponse>> {
    if (!this.#isRunning) return { errorCode: Errors.BROKER_NOT_AVAILABLE, topics: [] };
    const directoryId = request.topics[0]?.partitions[0]?.voterDirectoryId ?? ZERO_UUID;
    this.#formation.call(request.clusterId, request.voterId, directoryId);
    if (this.#isForeign(request.clusterId)) return { errorCode: Errors.INCONSISTENT_CLUSTER_ID, topics: [] };
    return await this.#epochs.handleBegin(request, context);
  }

  async handleEndQuorumEpoch(
    request: EndQuorumEpochRequest,
    context: QuorumContext,
  ): Promise<MessageInput<typeof EndQuorumEpochResponse>> {
    if (!this.#isRunning) return { errorCode: Errors.BROKER_NOT_AVAILABLE, topics: [] };
    if (this.#isForeign(request.clusterId)) return { errorCode: Errors.INCONSISTENT_CLUSTER_ID, topics: [] };
    return await this.#epochs.handleEnd(request, context, (place, successors) =>
      this.#elections.successorDelayMs(place, successors),
    );
  }

  async handleFetch(
    request: FetchRequest,
    context: QuorumContext,
  ): Promise<MessageInput<typeof FetchResponse>> {
    const refusal = this.#refusal(request.clusterId, request.foundingId);
    if (refusal !== undefined) return { errorCode: refusal.code, sessionId: 0, responses: [] };
    return await this.#fetches.handle(request, context);
  }

  async handleFetchSnapshot(
    request: FetchSnapshotRequest,
    context: QuorumContext,
  ): Promise<MessageInput<typeof FetchSnapshotResponse>> {
    const refusal = this.#refusal(request.clusterId);
    if (refusal !== undefined) return { errorCode: refusal.code, topics: [] };
    return await this.#snapshots.handle(request, context);
  }

  handleDescribeQuorum(
    request: DescribeQuorumRequest,
    context: QuorumContext,
  ): MessageInput<typeof DescribeQuorumResponse> {
    return describeQuorum(this.#core, request, context.version);
  }

  async handleAddRaftVoter(request: AddRaftVoterRequest): Promise<MessageInput<typeof AddRaftVoterResponse>> {
    return this.#refused(request.clusterId) ?? (await this.#changes.handleAdd(request));
  }

  async handleRemoveRaftVoter(
    request: RemoveRaftVoterRequest,
  ): Promise<MessageInput<typeof RemoveRaftVoterResponse>> {
    return this.#refused(request.clusterId) ?? (await this.#changes.handleRemove(request));
  }

  handleUpdateRaftVoter(
    request: UpdateRaftVoterRequest,
    context: QuorumContext,
  ): MessageInput<typeof UpdateRaftVoterResponse> {
    const refusal = this.#refusal(request.clusterId);
    return this.#changes.handleUpdate(request, context, refusal?.code);
  }

  #refused(clusterId: string | null) {
    const refusal = this.#refusal(clusterId);
    if (refusal === undefined) return undefined;
    return { throttleTimeMs: 0, errorCode: refusal.code, errorMessage: refusal.message };
  }

  /** Why the node does not answer the request; undefined when it does. */
  #refusal(clusterId: string | null, foundingId: string | null = null): Failure | undefined {
    if (!this.#isRunning) return new Failure(Errors.BROKER_NOT_AVAILABLE, 'The node is shutting down');
    if (!this.#isForeign(clusterId) && !this.#core.founding.isOther(foundingId)) return undefined;
    const text = `The request is for cluster ${clusterId}, but this node belongs to ${this.#core.clusterId}`;
    return new Failure(Errors.INCONSISTENT_CLUSTER_ID, text);
  }

  /** Requests without a cluster id are accepted, and so are all requests while this node has none. */
  #isForeign(clusterId: string | null): boolean {
    const own = this.#core.clusterId;
    return clusterId !== null && own !== undefined && clusterId !== own;
  }
}

/** Whether the last change of the voters removed this node and may not be committed. */
function isRemovalOpen(history: VoterHistory, local: ReplicaKey, committedEnd: Offset | undefined): boolean {
  const { votersBefore, votersOffset } = history;
  if (votersBefore === undefined || votersOffset === undefined || !votersBefore.isVoter(local)) return false;
  return committedEnd === undefined || committedEnd <= votersOffset;
}

function staticVoterSet({ staticVoters, listenerName }: KraftNodeOptions): VoterSet {
  return new VoterSet(
    staticVoters.map(({ id, endpoint }) => ({
      key: { id, directoryId: undefined },
      endpoints: [{ name: listenerName, host: endpoint.host, port: endpoint.port }],
      supportedVersions: SUPPORTED_KRAFT_VERSIONS,
    })),
  );
}

/** Deletes the bootstrap snapshot that an interrupted creation of a cluster left. */
function deleteUnfinishedBootstrap({ log }: KraftNodeOptions, snapshots: SnapshotStore): Failure | undefined {
  if (log.endOffset > 0n) return undefined;
  return snapshots.removeBefore({ offset: asOffset(0n), epoch: asLeaderEpoch(1) });
}
