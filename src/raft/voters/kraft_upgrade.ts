import { Errors } from '../../model/error_codes.ts';
import { Failure, failed } from '../../model/failure.ts';
import type { LeaderEpoch, NodeId } from '../../model/ids.ts';
import type { QuorumCore } from '../quorum_core.ts';
import type { QuorumLeadership } from '../replication/quorum_leadership.ts';
import { type Voter, VoterSet } from './voter_set.ts';

/** The feature whose level is the version of the quorum's protocol. */
export const KRAFT_FEATURE = 'kraft.version';
/** The first level at which the log contains the voters, so that they can be changed. */
export const DYNAMIC_VERSION = 1;

/** Upgrades a quorum with static voters: writes them into the log with the directory ids that they report. */
export class KraftUpgrade {
  readonly #core: QuorumCore;
  readonly #leadership: QuorumLeadership;
  /** The static voters that have reported their directory ids. */
  #reported = new Map<NodeId, Voter>();

  constructor(core: QuorumCore, leadership: QuorumLeadership) {
    this.#core = core;
    this.#leadership = leadership;
  }

  /** A static voter reports its directory id. */
  note(voter: Voter): void {
    this.#reported.set(voter.key.id, voter);
  }

  /** Called when this node stops leading: voters report to each new leader. */
  transitioned(): void {
    this.#reported = new Map();
  }

  /**
   * Raises the version of the quorum's protocol.
   * @param validateOnly whether to validate without changing anything
   * @returns NOT_CONTROLLER; INVALID_UPDATE_VERSION when the upgrade is not possible, or not yet
   */
  upgrade(epoch: LeaderEpoch, version: number, validateOnly: boolean): Failure | undefined {
    const { leader } = this.#leadership;
    const { kraftVersion } = this.#core.log.history;
    if (leader === undefined || leader.epoch !== epoch) {
      const text = `Node ${this.#core.local.id} does not lead the quorum in epoch ${epoch}`;
      return new Failure(Errors.NOT_CONTROLLER, text);
    }
    if (version === kraftVersion) return undefined;
    const refused = (why: string) =>
      new Failure(
        Errors.INVALID_UPDATE_VERSION,
        `${KRAFT_FEATURE} can't go from ${kraftVersion} to ${version}: ${why}`,
      );
    if (version !== DYNAMIC_VERSION) {
      return refused(`its levels are 0 and ${DYNAMIC_VERSION}, and it can't be lowered`);
    }
    if (leader.highWatermark === undefined)
      return refused('the leader has committed nothing in its epoch yet, try again');
    const voters = this.#voters();
    if (typeof voters === 'string') return refused(voters);
    const unable = voters.find(({ supportedVersions }) => supportedVersions.max < version);
    if (unable !== undefined) return refused(`voter ${unable.key.id} does not support it`);
    if (validateOnly) return undefined;
    const offset = this.#leadership.appendControl([
      { type: 'KRAFT_VERSION', value: { version: 0, kRaftVersion: version } },
      { type: 'KRAFT_VOTERS', value: new VoterSet(voters).toRecord() },
    ]);
    return failed(offset) ? offset : undefined;
  }

  /** The voters with their directory ids; the reason when some are unknown. */
  #voters(): readonly Voter[] | string {
    const { voters, localVoter } = this.#core;
    const known: Voter[] = [];
    const silent: NodeId[] = [];
    for (const { key } of voters.voters) {
      const voter = key.id === localVoter.key.id ? localVoter : this.#reported.get(key.id);
      if (voter === undefined) silent.push(key.id);
      else known.push(voter);
    }
    return silent.length === 0
      ? known
      : `voters ${silent.join(', ')} have not reported their directory ids yet`;
  }
}
