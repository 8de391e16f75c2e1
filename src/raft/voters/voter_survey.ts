import { Vote, type VoteResponse } from '../../messages/52_vote.ts';
import { Errors } from '../../model/error_codes.ts';
import { type Failure, failed } from '../../model/failure.ts';
import type { NodeId, Uuid } from '../../model/ids.ts';
import { ZERO_UUID } from '../../model/uuid.ts';
import { endpointsFromResponse, metadataPartitionOf, metadataTopics } from '../metadata_partition.ts';
import type { QuorumCore } from '../quorum_core.ts';
import { directoryIdOrZero, replicaKey } from '../replica_key.ts';
import { type Voter, VoterSet } from './voter_set.ts';

const NEVER = Number.NEGATIVE_INFINITY;
/** An answer of another voter is valid for this long. */
const FRESH_MS = 3_000;
/** Voters of a new cluster start at about the same time, so at first they ask each other often. */
const ASK_INTERVAL_MS = 50;
const SLOW_ASK_INTERVAL_MS = 500;
const QUICK_FOR_MS = 5_000;

/** The last contacts with another voter. Times are monotonic milliseconds. */
interface Peer {
  /** When the voter last asked this node, which it does only without data. */
  askedAtMs: number;
  /** From that request. */
  directoryId: Uuid | undefined;
  /** When the voter last answered that it has no data. */
  blankAtMs: number;
  /** When the voter last answered as a member of a cluster, or as one that may have lost its data. */
  presentAtMs: number;
  /** From that answer; 0 when the voter belongs to no cluster. */
  epoch: number;
  /** Why the voter did not answer the last request. */
  problem: string | undefined;
  nextAskMs: number;
}

/**
 * Finds out whether the other voters have data, while this node has none. The question is a Vote request without a
 * cluster id: a pre-vote in epoch 0 for an empty log. Only a voter without data answers it with BROKER_NOT_AVAILABLE.
 */
export class VoterSurvey {
  readonly #core: QuorumCore;
  readonly #peers = new Map<NodeId, Peer>();
  readonly #startedAtMs: number;
  #voters: VoterSet = VoterSet.EMPTY;

  constructor(core: QuorumCore, voters: VoterSet) {
    this.#core = core;
    this.#startedAtMs = core.now();
    this.voters = voters;
  }

  /** The voters that can create a cluster together, with this node if it is one of them. */
  get voters(): VoterSet {
    return this.#voters;
  }

  set voters(voters: VoterSet) {
    this.#voters = voters;
    for (const { key } of this.others) {
      if (!this.#peers.has(key.id)) this.#peers.set(key.id, newPeer());
    }
  }

  get others(): readonly Voter[] {
    return this.#voters.others(this.#core.local);
  }

  /**
   * Asks the voters that are due; returns when the next one is.
   * @param canCreate whether this node could create a cluster with them: only then does it name its directory
   */
  advance(nowMs: number, canCreate: boolean): number {
    return Math.min(...this.others.map(voter => this.#askWhenDue(voter, nowMs, canCreate)));
  }

  #askWhenDue(voter: Voter, nowMs: number, canCreate: boolean): number {
    const { local, requests, clusterId } = this.#core;
    const peer = this.#peers.get(voter.key.id)!;
    const lane = `form/${voter.key.id}`;
    const readyAtMs = Math.max(peer.nextAskMs, requests.readyAtMs(lane));
    if (nowMs < readyAtMs) return readyAtMs;
    const isQuick = nowMs < this.#startedAtMs + QUICK_FOR_MS && clusterId === undefined;
    peer.nextAskMs = nowMs + (isQuick ? ASK_INTERVAL_MS : SLOW_ASK_INTERVAL_MS);
    const partition = {
      replicaEpoch: 0,
      replicaId: local.id,
      replicaDirectoryId: canCreate ? directoryIdOrZero(local) : ZERO_UUID,
      voterDirectoryId: ZERO_UUID,
      lastOffsetEpoch: 0,
      lastOffset: 0n,
      preVote: true,
    };
    const request = { clusterId: null, voterId: voter.key.id, topics: metadataTopics(partition) };
    const to = { lane, endpoint: voter.endpoints[0]! };
    requests.send(to, Vote, request, answer => this.#handleResponse(peer, answer), { minVersion: 2 });
    return peer.nextAskMs;
  }

  #handleResponse(peer: Peer, answer: VoteResponse | Failure): boolean {
    peer.problem = failed(answer) ? answer.message : undefined;
    if (failed(answer)) return false;
    const nowMs = this.#core.now();
    const partition = metadataPartitionOf(answer.topics);
    if (answer.errorCode === Errors.BROKER_NOT_AVAILABLE) peer.blankAtMs = nowMs;
    else if (answer.errorCode === Errors.NONE && partition !== undefined) {
      const { leaderId, leaderEpoch } = partition;
      peer.presentAtMs = nowMs;
      peer.epoch = leaderEpoch;
      peer.blankAtMs = NEVER;
      const named = endpointsFromResponse(leaderId, answer.nodeEndpoints, this.#core.listenerName);
      const endpoints = named.length > 0 ? named : (this.#voters.get(leaderId as NodeId)?.endpoints ?? []);
      this.#core.learn({ epoch: leaderEpoch, leaderId, endpoints });
    }
    return true;
  }

  /** A voter asked this node whether it has data. Returns false when it is not one of {@link voters}. */
  noteQuestion(id: NodeId, directoryId: string): boolean {
    const peer = this.#peers.get(id);
    if (peer === undefined) return false;
    if (directoryId === ZERO_UUID) return true;
    const nowMs = this.#core.now();
    const isNews = peer.askedAtMs <= nowMs - FRESH_MS;
    peer.askedAtMs = nowMs;
    peer.directoryId = directoryId as Uuid;
    if (isNews) peer.nextAskMs = nowMs;
    this.#core.wake();
    return true;
  }

  /** Whether the voter has no data and its directory id is known: then it can help to create a cluster. */
  isBlank({ key }: Voter, nowMs: number): boolean {
    const { askedAtMs, blankAtMs } = this.#peers.get(key.id)!;
    return Math.min(askedAtMs, blankAtMs) > nowMs - FRESH_MS;
  }

  /** The voters with the directory ids that they have named, for the log of a new cluster. */
  get votersWithDirectories(): VoterSet {
    const { local, localVoter } = this.#core;
    const voters = this.#voters.voters.map(voter => {
      const { id } = voter.key;
      if (id === local.id) return localVoter;
      return { ...voter, key: replicaKey(id, this.#peers.get(id)!.directoryId) };
    });
    return new VoterSet(voters);
  }

  /** The answers of voters that did not say that they have no data. */
  present(nowMs: number): readonly { readonly presentAtMs: number; readonly epoch: number }[] {
    return [...this.#peers.values()].filter(peer => peer.presentAtMs > nowMs - FRESH_MS);
  }

  /** Whether the voter belongs to a cluster, whose epoch is never 0. */
  hasData({ key }: Voter, nowMs: number): boolean {
    const { presentAtMs, epoch } = this.#peers.get(key.id)!;
    return presentAtMs > nowMs - FRESH_MS && epoch > 0;
  }

  /** Why the voter can't help to create a cluster yet. */
  obstacleOf(voter: Voter, nowMs: number): string {
    const { problem, presentAtMs } = this.#peers.get(voter.key.id)!;
    if (problem !== undefined) return problem;
    if (this.hasData(voter, nowMs)) return 'it has data';
    return presentAtMs > nowMs - FRESH_MS ? 'its data is missing, too' : 'it has not asked this node yet';
  }
}

function newPeer(): Peer {
  const nothing = { askedAtMs: NEVER, directoryId: undefined, blankAtMs: NEVER, presentAtMs: NEVER };
  return { ...nothing, epoch: 0, problem: undefined, nextAskMs: NEVER };
}
