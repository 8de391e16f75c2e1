import { AddRaftVoter, type AddRaftVoterResponse } from '../../messages/80_add_raft_voter.ts';
import { RemoveRaftVoter, type RemoveRaftVoterResponse } from '../../messages/81_remove_raft_voter.ts';
import { UpdateRaftVoter, type UpdateRaftVoterResponse } from '../../messages/82_update_raft_voter.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { Endpoint } from '../../peers/peer_sender.ts';
import { rivalFailure, whoAnswers } from '../../peers/who_answers.ts';
import { type FollowerState, leaderEndpointOf } from '../election/quorum_state.ts';
import type { QuorumCore } from '../quorum_core.ts';
import { SUPPORTED_KRAFT_VERSIONS } from '../quorum_settings.ts';
import { directoryIdOrZero, replicaText, sameReplica } from '../replica_key.ts';
import { DYNAMIC_VERSION } from './kraft_upgrade.ts';
import type { ReplacementMark } from './replacement_mark.ts';
import { VoterPredecessor } from './voter_predecessor.ts';
import type { Voter } from './voter_set.ts';

const NEVER = Number.POSITIVE_INFINITY;
const LANE = 'voter';
/** A follower catches up for this long before it asks for a change. */
const FIRST_AFTER_MS = 100;
const RETRY_AFTER_MS = 1_000;
/** How often to check whether the process with the old directory is gone. The quorum lacks a voter until then. */
const CHECK_AGAIN_MS = 250;

interface VoterUpkeepOptions {
  readonly isController: boolean;
  /** Asked before this node removes its lost directory from the voters. */
  readonly mayReplaceVoter: () => boolean;
  readonly wantedVoters: () => number;
  /** Set from before the removal of the old directory until the addition of the new one is committed. */
  readonly replacement: ReplacementMark;
}

/**
 * The requests of a follower to the leader about its own entry in the voters (KIP-853):
 * - to correct its endpoints and versions;
 * - to add it as a voter (`controller.quorum.auto.join.enable`, or after a disaster recovery);
 * - if it was a voter and lost its directory, to remove the old directory and add the new one.
 *
 * A `node.id`, or a whole directory, may have been copied to another machine. So before the node changes its entry,
 * it checks whether another process answers at the address there. If one does, this node stops.
 */
export class VoterUpkeep {
  readonly #core: QuorumCore;
  readonly #options: VoterUpkeepOptions;
  #dueAtMs = Number.NEGATIVE_INFINITY;
  /** The state in which this node, as a static voter, told the leader its directory id. */
  #reportedIn: FollowerState | undefined;
  readonly #predecessor: VoterPredecessor;
  /** Whether a check for another process with this node id is running. */
  #isChecking = false;
  #followedSinceMs: number;

  constructor(core: QuorumCore, options: VoterUpkeepOptions) {
    this.#core = core;
    this.#options = options;
    this.#predecessor = new VoterPredecessor(core);
    // A node that was a follower starts as one, without a change of its role.
    this.#followedSinceMs = core.now();
  }

  /** Called after every change of the role. */
  transitioned(): void {
    this.#followedSinceMs = this.#core.now();
    this.#dueAtMs = this.#followedSinceMs + FIRST_AFTER_MS;
  }

  /** Does what is due now; returns when it next has something to do. */
  advance(nowMs: number): number {
    const { quorum, store, requests, clusterId } = this.#core;
    const { state } = quorum;
    if (this.#options.replacement.isSet && this.#isCommittedVoter) void this.#options.replacement.set(false);
    if (
      state.role !== 'follower' ||
      !this.#options.isController ||
      !store.isDurable ||
      clusterId === undefined
    )
      return NEVER;
    const readyAtMs = Math.max(this.#dueAtMs, requests.readyAtMs(LANE));
    if (nowMs < readyAtMs) return readyAtMs;
    this.#dueAtMs = nowMs + RETRY_AFTER_MS;
    if (quorum.isVoter) this.#updateIfNeeded(state);
    else if (this.#isCaughtUp) this.#joinIfWanted(state);
    return this.#dueAtMs;
  }

  /** Makes the next request due in `delayMs` at the latest. */
  #dueWithin(delayMs: number): void {
    this.#dueAtMs = Math.min(this.#dueAtMs, this.#core.now() + delayMs);
    this.#core.wake();
  }

  /** Whether this node lost its directory as a voter, and the new one is not a voter yet. */
  get isReplacing(): boolean {
    const { log, local, quorum } = this.#core;
    if (quorum.isVoter || !this.#options.isController) return false;
    return this.#options.replacement.isSet || log.history.voters.has(local.id);
  }

  get #isCommittedVoter(): boolean {
    const { committedEnd, log, quorum } = this.#core;
    return quorum.isVoter && committedEnd !== undefined && committedEnd > (log.history.votersOffset ?? -1n);
  }

  get #isCaughtUp(): boolean {
    const { committedEnd, knownHighWatermark } = this.#core;
    return committedEnd !== undefined && committedEnd === knownHighWatermark;
  }

  #updateIfNeeded(state: FollowerState): void {
    const { log, localVoter } = this.#core;
    const isStatic = log.history.kraftVersion < DYNAMIC_VERSION;
    if (isStatic) {
      if (this.#reportedIn !== state) this.#update(state);
    } else if (log.history.voters.needsUpdate(localVoter)) {
      const { endpoints } = log.history.voters.get(localVoter.key.id)!;
      void this.#whenFree(state, () => this.#isUnclaimed(endpoints[0]!)).then(isFree => {
        if (isFree) this.#update(state);
      });
    }
  }

  /**
   * Checks whether another process has this node's id, one check at a time.
   * @param check returns a failure when one does, which stops this node
   * @returns whether the node may change its entry in the voters now
   */
  async #whenFree(state: FollowerState, check: () => Promise<boolean | Failure>): Promise<boolean> {
    if (this.#isChecking) return false;
    this.#isChecking = true;
    const found = await check();
    this.#isChecking = false;
    const { quorum, requests } = this.#core;
    if (quorum.state !== state) return false;
    if (failed(found)) this.#core.fatal(found);
    return found === true && this.#core.now() >= requests.readyAtMs(LANE);
  }

  async #isUnclaimed(endpoint: Endpoint): Promise<boolean | Failure> {
    const { peers, self } = this.#core;
    const answerer = await whoAnswers(peers, endpoint, self);
    return answerer === 'rival' ? rivalFailure(self.nodeId, endpoint) : true;
  }

  #update(state: FollowerState): void {
    const { clusterId, quorum, local, localVoter, requests } = this.#core;
    const request = {
      clusterId: clusterId ?? null,
      currentLeaderEpoch: quorum.epoch,
      voterId: local.id,
      voterDirectoryId: directoryIdOrZero(local),
      listeners: [...localVoter.endpoints],
      kRaftVersionFeature: {
        minSupportedVersion: SUPPORTED_KRAFT_VERSIONS.min,
        maxSupportedVersion: SUPPORTED_KRAFT_VERSIONS.max,
      },
    };
    requests.send(this.#to(state), UpdateRaftVoter, request, answer => {
      const isDone = this.#handleResponse('an update of this voter', answer);
      if (isDone) this.#reportedIn = state;
      return isDone;
    });
  }

  #joinIfWanted(state: FollowerState): void {
    const { log, local, settings } = this.#core;
    if (log.history.kraftVersion < DYNAMIC_VERSION) return;
    const known = log.history.voters.get(local.id);
    const { mayReplaceVoter, replacement, wantedVoters } = this.#options;
    const isNeeded = log.history.voters.size < wantedVoters();
    if (known !== undefined) {
      const check = async () => {
        const isGone = await this.#predecessor.isGone(known, state, this.#followedSinceMs);
        if (isGone === true && mayReplaceVoter()) await replacement.set(true);
        return isGone;
      };
      void this.#whenFree(state, check).then(isFree => {
        if (isFree && replacement.isSet && mayReplaceVoter()) this.#removeOld(state, known);
        else this.#dueWithin(CHECK_AGAIN_MS);
      });
    } else if (settings.autoJoin || replacement.isSet || this.#wasRemoved || isNeeded) this.#join(state);
  }

  /** Whether the last change of the voters removed this node with a directory that it no longer has. */
  get #wasRemoved(): boolean {
    const { log, local } = this.#core;
    const before = log.history.votersBefore?.get(local.id);
    return before !== undefined && !sameReplica(before.key, local);
  }

  /** Asks the leader to remove this node's lost directory from the voters. */
  #removeOld(state: FollowerState, old: Voter): void {
    const { clusterId, requests, logger } = this.#core;
    logger.warn('this voter lost its directory and asks to replace it', {
      old: replicaText(old.key),
    });
    const request = {
      clusterId: clusterId ?? null,
      voterId: old.key.id,
      voterDirectoryId: directoryIdOrZero(old.key),
    };
    requests.send(this.#to(state), RemoveRaftVoter, request, answer => {
      const isDone = this.#handleResponse('the removal of the old directory', answer);
      if (isDone) this.#dueWithin(FIRST_AFTER_MS);
      return isDone;
    });
  }

  #join(state: FollowerState): void {
    const { clusterId, local, localVoter, requests, settings, logger } = this.#core;
    logger.info('this node asks to become a voter', { key: replicaText(local) });
    const request = {
      clusterId: clusterId ?? null,
      timeoutMs: settings.requestTimeoutMs,
      voterId: local.id,
      voterDirectoryId: directoryIdOrZero(local),
      listeners: [...localVoter.endpoints],
      // Committing the change may need fetches of this node. They do not wait for this response, unlike Kafka's.
      ackWhenCommitted: false,
    };
    requests.send(
      this.#to(state),
      AddRaftVoter,
      request,
      answer => this.#handleResponse('the addition of this voter', answer),
      {
        minVersion: 1,
      },
    );
  }

  #to(state: FollowerState) {
    return { lane: LANE, endpoint: leaderEndpointOf(state) };
  }

  #handleResponse(
    what: string,
    answer: AddRaftVoterResponse | RemoveRaftVoterResponse | UpdateRaftVoterResponse | Failure,
  ): boolean {
    if (failed(answer)) return false;
    if (answer.errorCode === Errors.NONE) return true;
    this.#core.logger.info(`${what} was refused, and will be tried again`, {
      errorCode: answer.errorCode,
      ...('errorMessage' in answer && answer.errorMessage !== null ? { error: answer.errorMessage } : {}),
    });
    return false;
  }
}
