import { DescribeQuorum, type DescribeQuorumResponse } from '../../messages/55_describe_quorum.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { type Answerer, rivalFailure, whoAnswers } from '../../peers/who_answers.ts';
import type { FollowerState } from '../election/quorum_state.ts';
import { metadataPartitionOf, metadataTopics } from '../metadata_partition.ts';
import type { QuorumCore } from '../quorum_core.ts';
import { replicaKey, sameReplica } from '../replica_key.ts';
import type { Voter } from './voter_set.ts';

/** The first version whose response has directory ids. */
const DESCRIBE_VERSION = 2;
/**
 * For how many fetch timeouts the old voter must not have fetched before another directory replaces it: one when its
 * address shows that the process is gone, more when the address does not tell.
 */
const FETCH_TIMEOUTS: Readonly<Record<Exclude<Answerer, 'rival'>, number>> = {
  self: 1,
  stranger: 1,
  nobody: 1,
  unnamed: 5,
  silence: 5,
};

/**
 * Tells a voter that lost its directory from a copied `node.id`. In both cases the voters have this node's id with
 * another directory. If the process with that directory is gone, this node replaces it; if it is alive, this node
 * must stop.
 */
export class VoterPredecessor {
  readonly #core: QuorumCore;
  /** When this process first checked whether the old voter is gone. */
  #firstCheckMs: number | undefined;

  constructor(core: QuorumCore) {
    this.#core = core;
  }

  /**
   * Whether the process of `old` is gone: it does not answer at its address, and no longer fetches from the leader.
   * @param leader the leader that this node follows
   * @param followedSinceMs when this node began to follow it
   * @returns a failure when the process is alive
   */
  async isGone(old: Voter, leader: FollowerState, followedSinceMs: number): Promise<boolean | Failure> {
    const { peers, self, settings, logger } = this.#core;
    this.#firstCheckMs ??= this.#core.now();
    const endpoint = old.endpoints[0]!;
    const answerer = await whoAnswers(peers, endpoint, self);
    if (answerer === 'rival') return rivalFailure(self.nodeId, endpoint);
    const fetchedMsAgo = await this.#fetchedMsAgo(old, leader);
    if (fetchedMsAgo === undefined) return false;
    const checkedForMs = this.#core.now() - this.#firstCheckMs;
    // If the process had been gone at the first check, it would not have fetched since.
    if (checkedForMs > fetchedMsAgo + settings.fetchTimeoutMs) return rivalFailure(self.nodeId, endpoint);
    // The leader knows of no fetch, but may be new itself.
    const silentMs = Number.isFinite(fetchedMsAgo) ? fetchedMsAgo : this.#core.now() - followedSinceMs;
    const neededMs = settings.fetchTimeoutMs * FETCH_TIMEOUTS[answerer];
    if (silentMs >= neededMs) return true;
    logger.info('the old process with this node id may still run: waiting to replace it as a voter', {
      address: `${endpoint.host}:${endpoint.port}`,
      answerer,
      silentMs,
      neededMs,
    });
    return false;
  }

  /**
   * Time since the voter last fetched from the leader: Infinity for never, undefined if the leader does not say.
   */
  async #fetchedMsAgo(old: Voter, leader: FollowerState): Promise<number | undefined> {
    const { peers, settings } = this.#core;
    const answer = await peers.send(
      leader.leaderEndpoints[0]!,
      DescribeQuorum,
      { topics: metadataTopics({}) },
      { timeoutMs: settings.requestTimeoutMs, minVersion: DESCRIBE_VERSION },
    );
    const voters = failed(answer) ? [] : votersOf(answer);
    const ofLeader = voters.find(({ replicaId }) => replicaId === leader.leaderId);
    const ofOld = voters.find(each =>
      sameReplica(replicaKey(each.replicaId, each.replicaDirectoryId), old.key),
    );
    if (ofLeader === undefined || ofOld === undefined) return undefined;
    if (ofOld.lastFetchTimestamp < 0n) return Number.POSITIVE_INFINITY;
    return Number(ofLeader.lastFetchTimestamp - ofOld.lastFetchTimestamp);
  }
}

function votersOf({ topics }: DescribeQuorumResponse) {
  return metadataPartitionOf(topics)?.currentVoters ?? [];
}
