import { ERROR_NAMES, Errors } from '../model/error_codes.ts';
import { Failure } from '../model/failure.ts';
import {
  asLeaderEpoch,
  asNodeId,
  type LeaderEpoch,
  minOffset,
  type NodeId,
  type Offset,
  type Uuid,
} from '../model/ids.ts';
import type { Clock, Logger, Random } from '../model/ports.ts';
import { type Endpoint, endpointOfNode, type PeerSender } from '../peers/peer_sender.ts';
import type { ProcessIdentity } from '../peers/who_answers.ts';
import type { ElectionStore } from './election/election_store.ts';
import type { QuorumState, RoleState } from './election/quorum_state.ts';
import type { FoundingMark } from './formation/founding_mark.ts';
import { type PeerPorts, PeerRequests } from './peer_requests.ts';
import type { QuorumSettings } from './quorum_settings.ts';
import { type ReplicaKey, replicaText } from './replica_key.ts';
import type { RaftLog } from './replication/raft_log.ts';
import type { OlderVoters } from './voters/older_voters.ts';
import type { NamedEndpoint, Voter, VoterSet } from './voters/voter_set.ts';

/** Refused requests are repeated many times a second. The same refusal is logged again after this time. */
const REFUSAL_LOG_MS = 60_000;

export interface CorePorts extends PeerPorts {
  readonly random: Random;
  readonly logger: Logger;
}

/** The leader, as a message names it. */
interface LeaderInfo {
  readonly epoch: number;
  /** -1 for none. */
  readonly leaderId: number;
  /** Empty when the message has none. The voters' endpoints are used then. */
  readonly endpoints: readonly NamedEndpoint[];
}

interface CoreEvents {
  /** Called after every change of the role. */
  transitioned(before: RoleState): void;
  /** Something happened that other parts of the node may have to react to. */
  wake(): void;
  /** A peer answered, either from this cluster or from another one. */
  peerAnswered(endpoint: Endpoint, isForeign: boolean): void;
  /** The node can't continue. */
  fatal(failure: Failure): void;
}

/**
 * The state that the parts of a quorum node share: its role, the log, the stored vote, and the requests in flight.
 * Every change of the role is stored and logged, and forgets the requests of the old role.
 */
export class QuorumCore {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly peers: PeerSender;
  readonly settings: QuorumSettings;
  readonly quorum: QuorumState;
  readonly log: RaftLog;
  readonly store: ElectionStore;
  readonly founding: FoundingMark;
  readonly olderVoters: OlderVoters;
  readonly requests: PeerRequests;
  /** This node as a voter; without endpoints when it is not a controller. */
  readonly localVoter: Voter;
  /** The listener that the nodes of the quorum use among themselves. */
  readonly listenerName: string;
  /** Undefined until the node knows its cluster. */
  clusterId: string | undefined;
  /** Voters that were found at another address than the log has. */
  movedVoters: ReadonlyMap<NodeId, { readonly from: Endpoint; readonly to: Endpoint }> = new Map();
  readonly #incarnationId: Uuid;
  readonly #events: CoreEvents;
  /** The time at which each refusal was last logged, by kind of request and error code. */
  readonly #refusalsLoggedMs = new Map<string, number>();
  #knownHighWatermark: Offset | undefined;

  constructor(
    ports: CorePorts,
    parts: {
      settings: QuorumSettings;
      quorum: QuorumState;
      log: RaftLog;
      store: ElectionStore;
      founding: FoundingMark;
      olderVoters: OlderVoters;
      localVoter: Voter;
      listenerName: string;
      clusterId: string | undefined;
      incarnationId: Uuid;
    },
    events: CoreEvents,
  ) {
    this.clock = ports.clock;
    this.random = ports.random;
    this.logger = ports.logger;
    this.peers = ports.peers;
    this.settings = parts.settings;
    this.quorum = parts.quorum;
    this.log = parts.log;
    this.store = parts.store;
    this.founding = parts.founding;
    this.olderVoters = parts.olderVoters;
    this.localVoter = parts.localVoter;
    this.listenerName = parts.listenerName;
    this.clusterId = parts.clusterId;
    this.#incarnationId = parts.incarnationId;
    this.requests = new PeerRequests(ports, parts.settings, {
      answered: () => events.wake(),
      peerAnswered: (endpoint, isForeign) => events.peerAnswered(endpoint, isForeign),
    });
    this.#events = events;
  }

  get local(): ReplicaKey {
    return this.quorum.local;
  }

  /** This process, as other nodes identify it. */
  get self(): ProcessIdentity {
    return { nodeId: this.local.id, clusterId: this.clusterId, incarnationId: this.#incarnationId };
  }

  get voters(): VoterSet {
    return this.log.history.voters;
  }

  get whyLeaderTooOld(): string | undefined {
    const { epoch, leaderId } = this.quorum;
    return leaderId === this.local.id ? undefined : this.olderVoters.whyTooOld(leaderId, epoch);
  }

  /** The address for requests to a voter. A move counts until the log has another address. */
  endpointOf({ endpoints, key }: Voter): Endpoint {
    const recorded = endpoints[0]!;
    const move = this.movedVoters.get(key.id);
    const hasMoved = move?.from.host === recorded.host && move.from.port === recorded.port;
    return endpointOfNode(key.id, hasMoved ? move.to : recorded);
  }

  /** The highest high watermark that this node knows of. Never decreases. The local log may end before it. */
  get knownHighWatermark(): Offset | undefined {
    return this.#knownHighWatermark;
  }

  /**
   * Everything before it is committed, and durable here. A leader's high watermark counts only when it comes with a
   * response that fits the local log. So the local records before it are committed, and every later leader has them.
   */
  get committedEnd(): Offset | undefined {
    const known = this.#knownHighWatermark;
    return known === undefined ? undefined : minOffset(known, this.log.durableEnd);
  }

  noteHighWatermark(highWatermark: Offset): void {
    const known = this.#knownHighWatermark;
    if (known === undefined || known < highWatermark) this.#knownHighWatermark = highWatermark;
  }

  /** Monotonic milliseconds. */
  now(): number {
    return this.clock.monotonicMs();
  }

  wake(): void {
    this.#events.wake();
  }

  fatal(failure: Failure): void {
    this.#events.fatal(failure);
  }

  /** Stores the epoch, the vote and the leader, in the format of the log's `kraft.version`. */
  saveElection(): void {
    const { kraftVersion, voters } = this.log.history;
    this.store.save({ election: this.quorum.election, kraftVersion, voters });
  }

  /** Changes the role. Whatever follows from that must wait for {@link store} before it leaves the node. */
  transition(change: (quorum: QuorumState, nowMs: number) => void): void {
    const before = this.quorum.state;
    const { epoch, votedKey } = this.quorum;
    change(this.quorum, this.now());
    const { state } = this.quorum;
    this.saveElection();
    this.requests.forget();
    this.logger.info('quorum role changed', {
      from: before.role,
      to: state.role,
      epoch: this.quorum.epoch,
      ...(epoch === this.quorum.epoch ? {} : { fromEpoch: epoch }),
      ...(state.leaderId === undefined ? {} : { leaderId: state.leaderId }),
      ...(votedKey === this.quorum.votedKey || this.quorum.votedKey === undefined
        ? {}
        : { votedFor: replicaText(this.quorum.votedKey) }),
    });
    this.#events.transitioned(before);
  }

  /**
   * Follows the leader that a message names, if that is new.
   * @returns a failure when the message contradicts what is known: an epoch has one leader at most
   */
  learn(news: LeaderInfo): Failure | undefined {
    const epoch = asLeaderEpoch(news.epoch);
    const leaderId = news.leaderId < 0 ? undefined : asNodeId(news.leaderId);
    const { quorum } = this;
    const contradiction = this.#contradiction(epoch, leaderId);
    if (contradiction !== undefined) return contradiction;
    if (epoch < quorum.epoch) return undefined;
    if (leaderId === undefined || leaderId === this.local.id) {
      if (epoch > quorum.epoch) this.transition((state, nowMs) => state.toUnattached(epoch, nowMs));
      return undefined;
    }
    const endpoints =
      news.endpoints.length > 0 ? news.endpoints : (this.voters.get(leaderId)?.endpoints ?? []);
    const isNew =
      epoch > quorum.epoch ||
      quorum.leaderId === undefined ||
      endpoints.length > quorum.leaderEndpoints.length;
    if (!isNew) return undefined;
    if (endpoints.length > 0) {
      this.transition((state, nowMs) => state.toFollower(epoch, { id: leaderId, endpoints }, nowMs));
    } else if (epoch > quorum.epoch) {
      this.transition((state, nowMs) => state.toUnattached(epoch, nowMs));
    }
    return undefined;
  }

  #contradiction(epoch: LeaderEpoch, leaderId: NodeId | undefined): Failure | undefined {
    if (leaderId === undefined || epoch !== this.quorum.epoch) return undefined;
    const known = leaderId === this.local.id ? this.#ownLeadership : this.quorum.leaderId;
    if (known === undefined || known === leaderId) return undefined;
    return new Failure(
      Errors.INVALID_REQUEST,
      `A message names node ${leaderId} as the leader of epoch ${epoch}, which node ${known} leads`,
    );
  }

  /** The known leader of the epoch, to compare with a message that names this node. */
  get #ownLeadership(): NodeId | undefined {
    const { role, leaderId } = this.quorum;
    return role === 'leader' || role === 'resigned' ? this.local.id : leaderId;
  }

  /**
   * Follows the leader that a response names, and decides whether the response is still of use.
   * @returns undefined when the caller can use the response; else whether the request may be sent again at once
   */
  checkResponse(error: number, news: LeaderInfo): boolean | undefined {
    const { epoch } = this.quorum;
    if (news.epoch < epoch || error === Errors.UNKNOWN_LEADER_EPOCH) return false;
    const failure = this.learn(news);
    if (failure !== undefined) {
      this.logger.error('a response contradicts the known leader', { error: failure.message });
      return false;
    }
    if (news.epoch > epoch) return true;
    return error === Errors.NONE ? undefined : false;
  }

  /** Logs an error that no request of this node should get. */
  unexpected(what: string, code: number): void {
    // The owner of the connection logs this once a minute.
    if (code === Errors.CLUSTER_AUTHORIZATION_FAILED) return;
    const key = `${what} ${code}`;
    if (this.now() - (this.#refusalsLoggedMs.get(key) ?? -Infinity) < REFUSAL_LOG_MS) return;
    this.#refusalsLoggedMs.set(key, this.now());
    const error = ERROR_NAMES.get(code) ?? code;
    this.logger.warn(`${what} was refused`, {
      error,
      epoch: this.quorum.epoch,
      ...(code === Errors.INCONSISTENT_CLUSTER_ID && {
        advice:
          'A controller belongs to another cluster, or has created a new one on an empty disk. Check its address and its volume',
      }),
    });
  }
}
