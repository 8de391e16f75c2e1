import { assert } from '../../model/assert.ts';
import { asLeaderEpoch, type LeaderEpoch, type NodeId, type Offset } from '../../model/ids.ts';
import { type Endpoint, endpointOfNode } from '../../peers/peer_sender.ts';
import { matchesReplica, type ReplicaKey, replicaText, sameReplica } from '../replica_key.ts';
import { LeaderState } from '../replication/leader_state.ts';
import type { NamedEndpoint, VoterSet } from '../voters/voter_set.ts';
import { VoteTally } from './vote_tally.ts';

/*
 * The role of this node in the quorum, and the vote that binds it. This file only decides: time and randomness come
 * in as arguments, and nothing is read, written or sent. Times are monotonic milliseconds.
 *
 * A voter goes from
 *     Unattached   to Unattached    it saw a higher epoch, or voted in this one
 *                  to Prospective   the election timeout passed
 *                  to Follower      it found the leader of this or a higher epoch
 *     Prospective  to Candidate     a majority granted the pre-vote (KIP-996)
 *                  to Unattached    it lost the pre-vote and knows no leader, saw a higher epoch, or voted in this one
 *                  to Follower      it lost the pre-vote and knows the leader, or found a leader
 *     Candidate    to Leader        a majority voted for it
 *                  to Prospective   the election timeout passed
 *                  to Unattached    it saw a higher epoch
 *                  to Follower      it found the leader of this or a higher epoch
 *     Leader       to Resigned      it shuts down, lost its majority, is no longer a voter, or was asked to resign
 *                  to Unattached    it saw a higher epoch
 *                  to Follower      it found the leader of a higher epoch
 *     Resigned     to Unattached    it saw a higher epoch, or the election timeout passed (into the next epoch)
 *                  to Follower      it found the leader of a higher epoch
 *     Follower     to Prospective   the fetch timeout passed, or the leader's process is gone
 *                  to Unattached    it saw a higher epoch
 *                  to Follower      it found the leader of a higher epoch, or more endpoints of this one
 *
 * An observer is always Unattached or Follower. It answers vote requests, because it may not know yet that it is a
 * voter. It starts an election only when its removal from the voters may not be committed.
 *
 * The epoch and the vote in it (the hard state) bind a node across restarts; who leads does not. A candidate or
 * leader that restarts never continues in its epoch, because its log may have lost records.
 */

/** Must be durable before anything that follows from it leaves the node. */
export interface HardState {
  readonly epoch: LeaderEpoch;
  readonly votedKey: ReplicaKey | undefined;
}

/** The content of the file `quorum-state`. */
export interface ElectionState extends HardState {
  readonly leaderId: NodeId | undefined;
}

interface UnattachedState {
  readonly role: 'unattached';
  /** Set when the leader is known but can't be reached. */
  readonly leaderId: NodeId | undefined;
  readonly leaderEndpoints: readonly [];
  /** Infinity for an observer. */
  electionDeadlineMs: number;
}

export interface ProspectiveState {
  readonly role: 'prospective';
  readonly leaderId: NodeId | undefined;
  readonly leaderEndpoints: readonly NamedEndpoint[];
  readonly electionDeadlineMs: number;
  readonly tally: VoteTally;
}

export interface CandidateState {
  readonly role: 'candidate';
  readonly leaderId: undefined;
  readonly leaderEndpoints: readonly [];
  readonly electionDeadlineMs: number;
  /** Includes the candidate's own vote once that is durable. */
  readonly tally: VoteTally;
}

interface LeadingState {
  readonly role: 'leader';
  readonly leaderId: NodeId;
  readonly leaderEndpoints: readonly NamedEndpoint[];
  readonly leader: LeaderState;
}

export interface ResignedState {
  readonly role: 'resigned';
  readonly leaderId: NodeId;
  readonly leaderEndpoints: readonly NamedEndpoint[];
  readonly electionDeadlineMs: number;
  readonly successors: readonly ReplicaKey[];
  /** Voters that have not acknowledged the resignation. */
  readonly unacknowledged: Set<NodeId>;
}

export interface FollowerState {
  readonly role: 'follower';
  readonly leaderId: NodeId;
  /** Never empty. */
  readonly leaderEndpoints: readonly NamedEndpoint[];
  fetchDeadlineMs: number;
  /** Whether the leader has answered a fetch in this epoch. While it does, no other node should lead. */
  hasFetched: boolean;
  /** Whether the leader has resigned, or its process is gone. */
  leaderGone: boolean;
}

export type RoleState =
  | UnattachedState
  | ProspectiveState
  | CandidateState
  | LeadingState
  | ResignedState
  | FollowerState;
export type Role = RoleState['role'];

interface QuorumTimeouts {
  /** A voter without a leader starts an election after one to two times this. */
  readonly electionTimeoutMs: number;
  /** A follower starts an election when the leader has not answered a fetch for this long. */
  readonly fetchTimeoutMs: number;
}

interface QuorumStateOptions {
  readonly local: ReplicaKey;
  readonly localEndpoints: readonly NamedEndpoint[];
  /** The last voters in the log, committed or not (KIP-853). */
  readonly voters: () => VoterSet;
  /** Whether the node may start an election although it is not a voter. */
  readonly mayStartElection: () => boolean;
  readonly timeouts: QuorumTimeouts;
  /** Uniform in [0, 1). */
  readonly fraction: () => number;
}

export class QuorumState {
  #fetchedMs: number | undefined;
  readonly local: ReplicaKey;
  readonly #options: QuorumStateOptions;
  /** Never decreases. */
  #epoch: LeaderEpoch;
  /** Set once in an epoch. */
  #votedKey: ReplicaKey | undefined;
  #state: RoleState;

  /**
   * Starts from what was stored.
   * @param stored the content of `quorum-state`; undefined when the node never took part in an election
   * @param lastEpoch the epoch of the last record in the log, which may be later than the stored one
   */
  constructor(
    options: QuorumStateOptions,
    stored: ElectionState | undefined,
    at: { lastEpoch: LeaderEpoch; nowMs: number },
  ) {
    this.#options = options;
    this.local = options.local;
    const isStale = stored !== undefined && stored.epoch < at.lastEpoch;
    const known = stored === undefined || isStale ? undefined : stored;
    this.#epoch = known?.epoch ?? asLeaderEpoch(Math.max(at.lastEpoch, 0));
    this.#votedKey = known?.leaderId === options.local.id ? options.local : known?.votedKey;
    this.#state = this.#initialState(known?.leaderId, at.nowMs);
  }

  #initialState(leaderId: NodeId | undefined, nowMs: number): RoleState {
    if (leaderId === this.local.id) {
      const hasOthers = this.voters.others(this.local).length > 0;
      return hasOthers
        ? this.#resigned([], nowMs)
        : this.#unattached(undefined, this.#electionDeadline(nowMs));
    }
    const endpoints = leaderId === undefined ? [] : (this.voters.get(leaderId)?.endpoints ?? []);
    if (leaderId !== undefined && endpoints.length > 0) return this.#follower(leaderId, endpoints, nowMs);
    return this.#unattached(leaderId, this.#electionDeadline(nowMs));
  }

  get epoch(): LeaderEpoch {
    return this.#epoch;
  }

  get votedKey(): ReplicaKey | undefined {
    return this.#votedKey;
  }

  get state(): RoleState {
    return this.#state;
  }

  get role(): Role {
    return this.#state.role;
  }

  /** As messages report it: a leader that resigned is named until the next epoch. */
  get leaderId(): NodeId | undefined {
    return this.#state.leaderId;
  }

  /** The time of the last successful fetch from any leader. */
  get fetchedMs(): number | undefined {
    return this.#fetchedMs;
  }

  get leaderEndpoints(): readonly NamedEndpoint[] {
    return this.#state.leaderEndpoints;
  }

  get hardState(): HardState {
    return { epoch: this.#epoch, votedKey: this.#votedKey };
  }

  get election(): ElectionState {
    return { ...this.hardState, leaderId: this.leaderId };
  }

  get voters(): VoterSet {
    return this.#options.voters();
  }

  get isVoter(): boolean {
    return this.voters.isVoter(this.local);
  }

  /**
   * Whether the node may start an election: if it is a voter, or if its own log removes it from the voters by a
   * change that may not be committed (Raft dissertation, §4.2.2). Its log may be the only one that can win.
   */
  get mayStartElection(): boolean {
    return this.isVoter || this.#options.mayStartElection();
  }

  /**
   * Whether the node grants its vote in the current epoch, or a pre-vote for the next one (`isPreVote`).
   * @param isLogUpToDate whether the candidate's log has everything that the local one has
   */
  canGrantVote(candidate: ReplicaKey, question: { isLogUpToDate: boolean; isPreVote: boolean }): boolean {
    const state = this.#state;
    if (question.isPreVote) {
      if (!question.isLogUpToDate || state.role === 'leader') return false;
      return state.role !== 'follower' || !state.hasFetched || state.leaderGone;
    }
    if (state.role !== 'unattached' && state.role !== 'prospective') return false;
    if (this.#votedKey !== undefined) return matchesReplica(this.#votedKey, candidate);
    return state.leaderId === undefined && question.isLogUpToDate;
  }

  /** Whether the node can still vote in the current epoch. */
  get canVote(): boolean {
    return this.#votedKey === undefined && (this.role === 'unattached' || this.role === 'prospective');
  }

  /** Votes for another node. The election timeout starts again, to give that candidate time to win. */
  toVoted(candidate: ReplicaKey, nowMs: number): void {
    assert(this.canVote, `${this.#text} can't vote`);
    assert(candidate.id !== this.local.id, 'a node votes for itself as a candidate only');
    this.#votedKey = candidate;
    this.#state = this.#unattached(undefined, this.#electionDeadline(nowMs));
  }

  /** Called when the node saw a higher epoch or, within its epoch, when it lost the pre-vote. */
  toUnattached(epoch: LeaderEpoch, nowMs: number): void {
    const before = this.#state;
    if (epoch === this.#epoch) {
      assert(before.role === 'prospective', `${this.#text} can't become unattached in its own epoch`);
      this.#state = this.#unattached(before.leaderId, this.#electionDeadline(nowMs));
      return;
    }
    this.#raiseEpoch(epoch);
    const waits =
      before.role === 'unattached' ||
      before.role === 'candidate' ||
      before.role === 'resigned' ||
      (before.role === 'prospective' && !before.tally.isRejected);
    const deadlineMs =
      this.mayStartElection && waits && Number.isFinite(before.electionDeadlineMs)
        ? before.electionDeadlineMs
        : this.#electionDeadline(nowMs);
    this.#state = this.#unattached(undefined, deadlineMs);
  }

  toFollower(
    epoch: LeaderEpoch,
    leader: { id: NodeId; endpoints: readonly NamedEndpoint[] },
    nowMs: number,
  ): void {
    assert(leader.id !== this.local.id, 'a node does not follow itself');
    assert(leader.endpoints.length > 0, `there is no endpoint to reach leader ${leader.id} by`);
    if (epoch === this.#epoch) {
      const { role, leaderId, leaderEndpoints } = this.#state;
      assert(
        role !== 'leader' && role !== 'resigned',
        `${this.#text} can't follow ${leader.id} in its own epoch`,
      );
      assert(
        leaderId === undefined || leaderId === leader.id,
        `${this.#text} can't follow ${leader.id} as well`,
      );
      assert(
        role !== 'follower' || leaderEndpoints.length < leader.endpoints.length,
        `${this.#text} follows ${leader.id} already`,
      );
    } else {
      this.#raiseEpoch(epoch);
    }
    this.#state = this.#follower(leader.id, leader.endpoints, nowMs);
  }

  /** Starts a pre-vote, in the current epoch. */
  toProspective(nowMs: number): void {
    const { role, leaderId, leaderEndpoints } = this.#state;
    assert(this.mayStartElection, `${this.#text} is an observer and asks for no votes`);
    assert(
      role === 'unattached' || role === 'follower' || role === 'candidate',
      `${this.#text} can't become prospective`,
    );
    const tally = new VoteTally(this.voters);
    if (this.isVoter) tally.record(this.local.id, true);
    const electionDeadlineMs = this.#electionDeadline(nowMs);
    this.#state = { role: 'prospective', leaderId, leaderEndpoints, electionDeadlineMs, tally };
  }

  /** Starts an election in the next epoch, and votes for itself. */
  toCandidate(nowMs: number): void {
    const state = this.#state;
    assert(state.role === 'prospective' && state.tally.isGranted, `${this.#text} can't become a candidate`);
    this.#raiseEpoch(asLeaderEpoch(this.#epoch + 1));
    this.#votedKey = this.local;
    this.#state = {
      role: 'candidate',
      leaderId: undefined,
      leaderEndpoints: [],
      electionDeadlineMs: this.#electionDeadline(nowMs),
      tally: new VoteTally(this.voters),
    };
  }

  /** @param epochStartOffset the end of the log, where the first record of the epoch goes */
  toLeader(epochStartOffset: Offset, nowMs: number): LeaderState {
    const state = this.#state;
    assert(state.role === 'candidate' && state.tally.isGranted, `${this.#text} can't become leader`);
    const leader = new LeaderState({
      local: this.local,
      epoch: this.#epoch,
      epochStartOffset,
      voters: this.voters,
      grantingVoters: state.tally.granting,
      fetchTimeoutMs: this.#options.timeouts.fetchTimeoutMs,
      nowMs,
    });
    const { localEndpoints } = this.#options;
    this.#state = { role: 'leader', leaderId: this.local.id, leaderEndpoints: localEndpoints, leader };
    return leader;
  }

  /**
   * Resigns the leadership.
   * @param successors the voters that should lead next, the best first
   */
  toResigned(successors: readonly ReplicaKey[], nowMs: number): void {
    assert(this.role === 'leader', `${this.#text} has no leadership to give up`);
    this.#state = this.#resigned(successors, nowMs);
  }

  /** The leader answered a fetch. */
  noteFetched(nowMs: number): void {
    const state = this.#state;
    if (state.role !== 'follower') return;
    state.hasFetched = true;
    this.#fetchedMs = nowMs;
    if (!state.leaderGone) state.fetchDeadlineMs = nowMs + this.#options.timeouts.fetchTimeoutMs;
  }

  /** The leader resigned, or its process is gone: this voter starts an election at `atMs`, when it is its turn. */
  noteLeaderGone(atMs: number): void {
    const state = this.#state;
    if (state.role !== 'follower') return;
    state.leaderGone = true;
    state.fetchDeadlineMs = atMs;
  }

  /** Starts the election of a voter without a leader at `atMs`, unless it starts earlier anyway. */
  startElectionBy(atMs: number): void {
    const state = this.#state;
    if (state.role === 'unattached') state.electionDeadlineMs = Math.min(state.electionDeadlineMs, atMs);
  }

  #unattached(leaderId: NodeId | undefined, electionDeadlineMs: number): UnattachedState {
    return { role: 'unattached', leaderId, leaderEndpoints: [], electionDeadlineMs };
  }

  #follower(leaderId: NodeId, leaderEndpoints: readonly NamedEndpoint[], nowMs: number): FollowerState {
    const fetchDeadlineMs = nowMs + this.#options.timeouts.fetchTimeoutMs;
    const nothingYet = { hasFetched: false, leaderGone: false };
    return { role: 'follower', leaderId, leaderEndpoints, fetchDeadlineMs, ...nothingYet };
  }

  #resigned(successors: readonly ReplicaKey[], nowMs: number): ResignedState {
    return {
      role: 'resigned',
      leaderId: this.local.id,
      leaderEndpoints: this.#options.localEndpoints,
      electionDeadlineMs: nowMs + this.#randomElectionTimeoutMs(),
      successors,
      unacknowledged: new Set(this.voters.others(this.local).map(voter => voter.key.id)),
    };
  }

  #raiseEpoch(epoch: LeaderEpoch): void {
    assert(epoch > this.#epoch, `the epoch of ${this.#text} can't go back to ${epoch}`);
    this.#epoch = epoch;
    this.#votedKey = undefined;
  }

  #electionDeadline(nowMs: number): number {
    return this.mayStartElection ? nowMs + this.#randomElectionTimeoutMs() : Number.POSITIVE_INFINITY;
  }

  /** Random between one and two timeouts, so that voters seldom start elections at the same time. */
  #randomElectionTimeoutMs(): number {
    return this.#options.timeouts.electionTimeoutMs * (1 + this.#options.fraction());
  }

  get #text(): string {
    const vote = this.#votedKey === undefined ? '' : `, voted for ${replicaText(this.#votedKey)}`;
    return `node ${replicaText(this.local)} (${this.role} in epoch ${this.#epoch}${vote})`;
  }
}

/** Whether the two have the same epoch and vote. */
export function sameHardState(left: HardState, right: HardState): boolean {
  if (left.epoch !== right.epoch) return false;
  if (left.votedKey === undefined || right.votedKey === undefined) return left.votedKey === right.votedKey;
  return sameReplica(left.votedKey, right.votedKey);
}

export function leaderEndpointOf({ leaderEndpoints, leaderId }: FollowerState): Endpoint {
  return endpointOfNode(leaderId, leaderEndpoints[0]!);
}
