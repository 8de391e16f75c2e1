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
 * Detects that the quorum has lost its majority while this node shuts down. When a whole cluster is stopped at once, its
 * last nodes would otherwise wait in vain for a controller that takes over.
 */
export class QuorumLoss {
  readonly #options: QuorumLossOptions;
  #isStopped = false;

  constructor(options: QuorumLossOptions) {
    this.#options = options;
  }

  /** Resolves when a majority of the controllers no longer listens, or after {@link stop}. */
  async happens(): Promise<void> {
    const { clock } = this.#options;
    while (!this.#isStopped && (await this.#hasMajority())) {
      await wait(clock, LOOK_INTERVAL_MS);
    }
  }

  async #hasMajority(): Promise<boolean> {
    const { quorum, peers } = this.#options;
    const { voters } = quorum.status;
    const others = voters.voters.filter(voter => voter.key.id !== quorum.nodeId);
    const found = await Promise.all(others.map(voter => peers.probe(voter.endpoints[0]!, PROBE_TIMEOUT_MS)));
    const gone = found.filter(result => result === 'refused').length;
    return voters.size === 0 || voters.size - gone >= voters.majority;
  }

  stop(): void {
    this.#isStopped = true;
  }
}
