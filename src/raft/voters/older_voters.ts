import type { VoteRequest } from '../../messages/52_vote.ts';
import type { LeaderEpoch, NodeId, Offset } from '../../model/ids.ts';
import { compareOffsetAndEpoch, type OffsetAndEpoch } from '../offset_and_epoch.ts';
import type { QuorumSettings } from '../quorum_settings.ts';
import type { ReplicaKey } from '../replica_key.ts';

type Release = VoteRequest['release'];

/** The metadata's knowledge of the voters' software. */
export interface VoterReleases {
  /** The release for this node's vote requests; undefined while any release may lead. */
  announced(): Release | undefined;
  /** @param announced the release in the voter's vote request, which counts more than its registration */
  whyTooOld(id: NodeId, announced: Release | undefined): string | undefined;
}

/** A follower does not fetch during a challenge, so those that fail become rare. */
const MAX_CHALLENGE_PAUSE_MS = 300_000;

/**
 * Keeps the lead away from voters whose release is too old for the metadata: their controller would unfence older brokers.
 *
 * - A leader that resigns names them last.
 * - They get no pre-vote, unless their log is longer, or no other voter has won in time.
 * - If one leads all the same, its followers challenge it: they ask for pre-votes, and grant them to each other.
 *
 * Only pre-votes and timing change, and Raft's safety depends on neither.
 */
export class OlderVoters {
  readonly #releases: VoterReleases | undefined;
  readonly #settings: QuorumSettings;
  /** The last vote request of each voter, with the epoch that it wanted to lead. */
  readonly #candidates = new Map<NodeId, { readonly epoch: number; readonly release: Release }>();
  /** Every new leader appends to the log, so the same end means that none was elected. */
  #withheld: { readonly endOffset: Offset; readonly untilMs: number } | undefined;
  #challenge = { epoch: -1, atMs: 0, pauseMs: 0 };

  constructor(releases: VoterReleases | undefined, settings: QuorumSettings) {
    this.#releases = releases;
    this.#settings = settings;
  }

  get announced(): Release | undefined {
    return this.#releases?.announced();
  }

  noteCandidate(id: NodeId, epoch: number, release: Release): void {
    this.#candidates.set(id, { epoch, release });
  }

  /** The reason why a voter should not lead an epoch. */
  whyTooOld(id: NodeId | undefined, epoch: number): string | undefined {
    if (id === undefined) return undefined;
    const asked = this.#candidates.get(id);
    return this.#releases?.whyTooOld(id, asked?.epoch === epoch ? asked.release : undefined);
  }

  orderSuccessors(successors: readonly ReplicaKey[]): readonly ReplicaKey[] {
    const older = successors.filter(({ id }) => this.#releases?.whyTooOld(id, undefined) !== undefined);
    return [...successors.filter(key => !older.includes(key)), ...older];
  }

  /** Whether the quorum can afford to refuse an older candidate the pre-vote that Raft would grant. */
  mayWithhold(candidateEnd: OffsetAndEpoch, ownEnd: OffsetAndEpoch, nowMs: number): boolean {
    if (compareOffsetAndEpoch(candidateEnd, ownEnd) > 0) return false;
    const { electionTimeoutMs, fetchTimeoutMs } = this.#settings;
    if (this.#withheld?.endOffset !== ownEnd.offset)
      this.#withheld = { endOffset: ownEnd.offset, untilMs: nowMs + fetchTimeoutMs + electionTimeoutMs };
    return nowMs < this.#withheld.untilMs;
  }

  /**
   * Whether a follower challenges its leader now. It asks after each fetch, so this needs no timer.
   * @param place the number of followers that try it first
   */
  startsChallenge(
    {
      epoch,
      leaderId,
      place,
    }: { readonly epoch: LeaderEpoch; readonly leaderId: NodeId; readonly place: number },
    nowMs: number,
  ): boolean {
    if (this.#challenge.epoch !== epoch) {
      const pauseMs = this.#settings.fetchTimeoutMs + place * this.#settings.electionTimeoutMs;
      this.#challenge = { epoch, pauseMs, atMs: nowMs + pauseMs };
    }
    const challenge = this.#challenge;
    if (nowMs < challenge.atMs) return false;
    const isTooOld = this.whyTooOld(leaderId, epoch) !== undefined;
    if (isTooOld) challenge.pauseMs = Math.min(2 * challenge.pauseMs, MAX_CHALLENGE_PAUSE_MS);
    challenge.atMs = nowMs + challenge.pauseMs;
    return isTooOld;
  }
}
