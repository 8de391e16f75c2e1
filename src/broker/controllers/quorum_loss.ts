import type { Clock } from '../../model/ports.ts';
import { wait } from '../../model/wait.ts';
import type { PeerSender } from '../../peers/peer_sender.ts';
import type { KraftNode } from '../../raft/kraft_node.ts';

interface QuorumLossOptions {
  readonly quorum: KraftNode;
  readonly peers: PeerSender;
  readonly clock: Clock;
}

const LOOK_INTERVAL_MS = 100;
const PROBE_TIMEOUT_MS = 500;
/**
 * A stopped container refuses no connection: its name and address are gone. Silent voters count as stopped after this
 * time without a leader, which is well below the 10 s after which Docker kills a node.
 */
const LEADERLESS_MS = 3_000;

/**
 * Detects that no controller will answer while this node shuts down. When a whole cluster is stopped at once, its
 * last nodes would otherwise wait in vain for a controller that takes over.
 */
export class QuorumLoss {
  readonly #options: QuorumLossOptions;
  #isStopped = false;
  #hadLeaderAtMs: number;

  constructor(options: QuorumLossOptions) {
    this.#options = options;
    this.#hadLeaderAtMs = options.clock.monotonicMs();
  }

  /** Resolves when a majority of the controllers no longer listens, when this node can't find one, or after {@link stop}. */
  async happens(): Promise<void> {
    const { clock, quorum } = this.#options;
    while (!this.#isStopped && !quorum.hasLostTrack && (await this.#hasMajority())) {
      await wait(clock, LOOK_INTERVAL_MS);
    }
  }

  async #hasMajority(): Promise<boolean> {
    const { clock, quorum, peers } = this.#options;
    const { voters } = quorum.status;
    const others = voters.voters.filter(voter => voter.key.id !== quorum.nodeId);
    const found = await Promise.all(others.map(voter => peers.probe(voter.endpoints[0]!, PROBE_TIMEOUT_MS)));
    if (quorum.hasLiveLeader) this.#hadLeaderAtMs = clock.monotonicMs();
    const isLeaderless = clock.monotonicMs() - this.#hadLeaderAtMs >= LEADERLESS_MS;
    const gone = found.filter(
      result => result === 'refused' || (isLeaderless && result === 'unknown'),
    ).length;
    const left = (quorum.hasEnded ? others.length : voters.size) - gone;
    return voters.size === 0 || left >= voters.majority;
  }

  stop(): void {
    this.#isStopped = true;
  }
}
