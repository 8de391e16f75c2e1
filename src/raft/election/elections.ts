import { asLeaderEpoch, type NodeId } from '../../model/ids.ts';
import { backoffMs } from '../../model/tasks/backoff.ts';
import type { QuorumCore } from '../quorum_core.ts';
import type { EpochRequests } from './epoch_requests.ts';
import type {
  CandidateState,
  FollowerState,
  ProspectiveState,
  ResignedState,
  RoleState,
} from './quorum_state.ts';
import { VoteRequests } from './vote_requests.ts';

const NEVER = Number.POSITIVE_INFINITY;
/** A probe of a listener takes one round trip. After this time the fetch timeout decides. */
const PROBE_TIMEOUT_MS = 200;
/** A leader that was just seen listening is not probed again for this long. */
const PROBE_AGAIN_MS = 100;
/**
 * When the leader's process is gone, the voters start elections this far apart: long enough for one to win before the
 * next starts.
 */
const TURN_MS = 40;
/** After a refused vote a candidate waits this long for the remaining votes before it tries again. */
const LATE_VOTES_MS = 100;
/** The first backoff after a lost election; doubled each time, up to the setting. */
const FIRST_BACKOFF_MS = 50;

/**
 * Decides when a node without a leader starts an election, and runs it: pre-votes (KIP-996), votes, the handover from
 * a leader that resigns, and a faster way when the leader's process is gone.
 *
 * The faster way goes beyond Kafka's timeouts: a follower whose connection to the leader breaks probes the leader's
 * listener at once. If the probe is refused, the process is gone, and the voters start elections in the order of their
 * ids, {@link TURN_MS} apart. A follower also probes the leader before it refuses a pre-vote. A false alarm, when only
 * this node is refused, does no harm: the other voters refuse the pre-vote.
 */
export class Elections {
  readonly votes: VoteRequests;
  readonly #core: QuorumCore;
  readonly #epochs: EpochRequests;
  /** Called when the candidate has a majority. */
  readonly #elected: () => void;
  /** Elections lost since the last leader. */
  #lost = 0;
  /** When a candidate that can no longer win tries again. */
  #retry: { readonly state: CandidateState; readonly atMs: number } | undefined;
  /** How often this leader was found gone without a new one following. Each time delays the next election more. */
  #alarms = 0;
  #probe: { readonly state: FollowerState; readonly done: Promise<void> } | undefined;
  #listeningUntilMs = Number.NEGATIVE_INFINITY;
  /** Set at shutdown: the node starts no more elections. */
  isEnding = false;

  constructor(core: QuorumCore, epochs: EpochRequests, elected: () => void) {
    this.#core = core;
    this.#epochs = epochs;
    this.#elected = elected;
    this.votes = new VoteRequests(core, () => this.#checkLeader());
  }

  /**
   * Starts the first election soon after the node's start: there is no leader to return to, and a pre-vote disturbs
   * no other.
   */
  startElectionSoon(): void {
    const { voters, local, random, quorum } = this.#core;
    const place = voters.voters.filter(voter => voter.key.id < local.id).length;
    quorum.startElectionBy(this.#core.now() + (place + random.fraction()) * TURN_MS);
  }

  /** Does what is due now; returns when it next has something to do. */
  advance(nowMs: number): number {
    const { state } = this.#core.quorum;
    switch (state.role) {
      case 'unattached':
        return this.#startElectionAt(
          this.#core.voters.isOnlyVoter(this.#core.local) ? nowMs : state.electionDeadlineMs,
        );
      case 'prospective':
        return this.#advanceProspective(state, nowMs);
      case 'candidate':
        return this.#advanceCandidate(state, nowMs);
      case 'resigned':
        return this.#advanceResigned(state, nowMs);
      case 'follower':
        return this.#advanceFollower(state, nowMs);
      case 'leader':
        return NEVER;
    }
  }

  #advanceFollower({ fetchDeadlineMs, leaderGone, leaderId }: FollowerState, nowMs: number): number {
    if (leaderGone) return this.#startElectionAt(fetchDeadlineMs);
    const { olderVoters, quorum } = this.#core;
    const place = this.#place(leaderId);
    const challenges = olderVoters.startsChallenge({ epoch: quorum.epoch, leaderId, place }, nowMs);
    return this.#startElectionAt(challenges ? nowMs : fetchDeadlineMs + place * TURN_MS);
  }

  #startElectionAt(deadlineMs: number): number {
    const { clusterId, quorum, log } = this.#core;
    // A cluster that is being created has voters before its id is on the disk.
    if (this.isEnding || clusterId === undefined || !quorum.mayStartElection) return NEVER;
    // The end of a log that is being truncated can't be compared with other logs.
    if (log.isChanging) return NEVER;
    if (this.#core.now() < deadlineMs) return deadlineMs;
    this.#core.transition((state, nowMs) => state.toProspective(nowMs));
    return this.advance(this.#core.now());
  }

  #advanceProspective(state: ProspectiveState, nowMs: number): number {
    if (state.tally.isGranted) return this.#becomeCandidate();
    if (state.tally.isRejected || nowMs >= state.electionDeadlineMs) return this.#endPreVote(state);
    return Math.min(state.electionDeadlineMs, this.#askAll(state, nowMs));
  }

  #becomeCandidate(): number {
    this.#core.transition((quorum, nowMs) => quorum.toCandidate(nowMs));
    return this.advance(this.#core.now());
  }

  /** After a lost pre-vote: returns to the leader if one is known. */
  #endPreVote(state: ProspectiveState): number {
    const { leaderId, leaderEndpoints } = state;
    const { epoch } = this.#core.quorum;
    this.#core.transition((quorum, nowMs) => {
      if (leaderId === undefined || leaderEndpoints.length === 0) quorum.toUnattached(epoch, nowMs);
      else quorum.toFollower(epoch, { id: leaderId, endpoints: leaderEndpoints }, nowMs);
    });
    return this.advance(this.#core.now());
  }

  #advanceCandidate(state: CandidateState, nowMs: number): number {
    // The candidate's vote for itself must be durable before it counts and before other voters are asked.
    if (!this.#core.store.isDurable) return NEVER;
    if (this.#core.quorum.isVoter) state.tally.record(this.#core.local.id, true);
    if (state.tally.isGranted) {
      this.#elected();
      return NEVER;
    }
    if (state.tally.hasRefusal && this.#retry?.state !== state) {
      // More votes may still arrive, unless so many were refused that a majority is impossible.
      const waitMs = state.tally.isRejected ? 0 : LATE_VOTES_MS;
      this.#retry = { state, atMs: nowMs + waitMs + this.#backoffMs() };
      this.#lost++;
    }
    const retryAtMs = this.#retry?.state === state ? this.#retry.atMs : NEVER;
    const deadlineMs = Math.min(state.electionDeadlineMs, retryAtMs);
    if (nowMs < deadlineMs) return Math.min(deadlineMs, this.#askAll(state, nowMs));
    this.#core.transition((quorum, now) => quorum.toProspective(now));
    return this.advance(this.#core.now());
  }

  #backoffMs(): number {
    const boundMs = backoffMs(this.#lost + 1, FIRST_BACKOFF_MS, this.#core.settings.electionBackoffMaxMs);
    return boundMs * this.#core.random.fraction();
  }

  /** Asks the voters that have not answered; returns when the next one may be asked again. */
  #askAll(state: ProspectiveState | CandidateState, nowMs: number): number {
    if (!this.#core.store.isDurable || state.tally.isRejected) return NEVER;
    const isPreVote = state.role === 'prospective';
    let next = NEVER;
    for (const voter of this.#core.voters.others(this.#core.local)) {
      if (state.tally.hasAnswered(voter.key.id)) continue;
      const readyAtMs = this.#core.requests.readyAtMs(this.votes.laneOf(voter));
      if (nowMs < readyAtMs) next = Math.min(next, readyAtMs);
      else this.votes.ask(voter, isPreVote, isGranted => this.#answered(state, voter.key.id, isGranted));
    }
    return next;
  }

  #answered(state: ProspectiveState | CandidateState, voter: NodeId, isGranted: boolean | undefined): void {
    if (this.#core.quorum.state !== state) return;
    // A voter that does not know pre-votes must not prevent an election: go straight on to it.
    if (isGranted === undefined && state.role === 'prospective') {
      for (const each of this.#core.voters.voters) state.tally.record(each.key.id, true);
      return;
    }
    state.tally.record(voter, isGranted === true);
  }

  #advanceResigned(state: ResignedState, nowMs: number): number {
    // The next leader tells only voters, and soon fences the broker of a node that does not find it.
    const mustSearch = !this.#core.quorum.isVoter && state.unacknowledged.size === 0;
    if ((nowMs >= state.electionDeadlineMs || mustSearch) && !this.isEnding) {
      // It can't follow another leader in its own epoch, so it moves on to the next.
      this.#core.transition((quorum, now) => quorum.toUnattached(asLeaderEpoch(quorum.epoch + 1), now));
      return this.advance(this.#core.now());
    }
    let next = this.isEnding ? NEVER : state.electionDeadlineMs;
    if (!this.#core.store.isDurable) return next;
    for (const voter of this.#core.voters.others(this.#core.local)) {
      if (!state.unacknowledged.has(voter.key.id)) continue;
      const readyAtMs = this.#core.requests.readyAtMs(this.#epochs.endLane(voter));
      if (nowMs < readyAtMs) next = Math.min(next, readyAtMs);
      else this.#epochs.sendEnd(voter, state.successors, () => state.unacknowledged.delete(voter.key.id));
    }
    return next;
  }

  /**
   * Time for which a voter waits after its leader resigned. `place` is its position among the successors that the
   * leader named (-1: not among them); the first one starts at once, so that it is the only candidate.
   */
  successorDelayMs(place: number, successors: number): number {
    const { electionBackoffMaxMs } = this.#core.settings;
    if (place === 0 || successors === 0) return 0;
    if (place < 0) return electionBackoffMaxMs;
    return Math.min(electionBackoffMaxMs, (electionBackoffMaxMs / 2 ** (successors - 1)) * 2 ** (place - 1));
  }

  /** Called after every change of the role. */
  transitioned(before: RoleState): void {
    const { state } = this.#core.quorum;
    if (state.role === 'leader' || (state.role === 'follower' && before.leaderId !== state.leaderId)) {
      this.#lost = 0;
      this.#alarms = 0;
    }
    if (state.role !== 'follower') this.#listeningUntilMs = Number.NEGATIVE_INFINITY;
  }

  /** Called when the connection to a node breaks. */
  peerGone(node: NodeId): void {
    const { state } = this.#core.quorum;
    if (state.role === 'follower' && state.leaderId === node) void this.#probeLeader(state);
  }

  /** Probes the leader before a follower answers a pre-vote. */
  async #checkLeader(): Promise<void> {
    const { state } = this.#core.quorum;
    if (state.role !== 'follower' || state.leaderGone || !state.hasFetched) return;
    if (this.#core.now() >= this.#listeningUntilMs) await this.#probeLeader(state);
  }

  #probeLeader(state: FollowerState): Promise<void> {
    if (this.#probe?.state !== state) {
      const probe = { state, done: this.#runProbe(state) };
      this.#probe = probe;
      void probe.done.then(() => {
        if (this.#probe === probe) this.#probe = undefined;
      });
    }
    return this.#probe!.done;
  }

  async #runProbe(state: FollowerState): Promise<void> {
    const core = this.#core;
    const found = await core.peers.probe(state.leaderEndpoints[0]!, PROBE_TIMEOUT_MS);
    if (core.quorum.state !== state || state.leaderGone) return;
    if (found === 'listening') this.#listeningUntilMs = core.now() + PROBE_AGAIN_MS;
    if (found !== 'refused') return;
    const delayMs = this.#turnMs(state.leaderId);
    core.logger.info("the leader's process is gone", {
      leaderId: state.leaderId,
      epoch: core.quorum.epoch,
      delayMs,
    });
    core.quorum.noteLeaderGone(core.now() + delayMs);
    this.#alarms++;
    core.wake();
  }

  /** Number of voters that start an election before this one when the leader is gone. */
  #place(leaderId: NodeId): number {
    const { local, voters } = this.#core;
    return voters.voters.filter(({ key }) => key.id !== leaderId && key.id < local.id).length;
  }

  /** Time for which this voter waits for those before it. Each false alarm makes it longer. */
  #turnMs(leaderId: NodeId): number {
    const { settings, random } = this.#core;
    const pauseMs =
      this.#alarms === 0 ? 0 : backoffMs(this.#alarms + 1, FIRST_BACKOFF_MS, settings.electionBackoffMaxMs);
    return this.#place(leaderId) * TURN_MS + pauseMs * random.fraction();
  }
}
