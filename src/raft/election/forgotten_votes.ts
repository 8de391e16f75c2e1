import type { QuorumCore } from '../quorum_core.ts';
import type { VoterSurvey } from '../voters/voter_survey.ts';

/** No candidate collects votes for longer than this many election timeouts. */
const ELECTION_FACTOR = 4;

/**
 * The votes and acknowledgements of a static voter that lost its directory. Under kraft.version 0 no other node can
 * tell that it forgot them, so it has to know itself when it may vote again.
 */
export class ForgottenVotes {
  readonly #core: QuorumCore;
  readonly #startedAtMs: number;
  /** When this node last had everything that the leader had committed. */
  #caughtUpAtMs = Number.NEGATIVE_INFINITY;

  constructor(core: QuorumCore) {
    this.#core = core;
    this.#startedAtMs = core.now();
  }

  /** The high watermark or the durable end of the log moved. */
  committed(): void {
    const { committedEnd, knownHighWatermark } = this.#core;
    if (committedEnd !== undefined && committedEnd === knownHighWatermark)
      this.#caughtUpAtMs = this.#core.now();
  }

  /** Called after every change of the role: another leader may have more. */
  transitioned(): void {
    this.#caughtUpAtMs = Number.NEGATIVE_INFINITY;
  }

  /**
   * Whether no forgotten vote or acknowledgement can matter any more. That takes all of this:
   * - no election in which the node voted before its start can still be running;
   * - so many voters have answered that one of them is in every majority;
   * - this node follows the leader of the highest epoch among them, and has had everything committed since they
   *   answered.
   */
  areHarmless(survey: VoterSurvey, nowMs: number): boolean {
    const { quorum, settings } = this.#core;
    const isCalm = nowMs - this.#startedAtMs >= ELECTION_FACTOR * settings.electionTimeoutMs;
    const present = survey.present(nowMs);
    const answeredSinceMs = Math.min(...present.map(peer => peer.presentAtMs));
    const isCovered = present.length >= Math.floor((survey.voters.size - 1) / 2) + 1;
    const isLatest = quorum.role === 'follower' && present.every(peer => peer.epoch <= quorum.epoch);
    return isCalm && isCovered && isLatest && this.#caughtUpAtMs >= answeredSinceMs;
  }
}
