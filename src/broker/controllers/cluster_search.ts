import { type Failure, failed } from '../../model/failure.ts';
import type { NodeId, Uuid } from '../../model/ids.ts';
import type { Clock, Logger, Timer } from '../../model/ports.ts';
import type { Endpoint, PeerSender } from '../../peers/peer_sender.ts';
import { type AnsweringProcess, askProcess } from '../../peers/who_answers.ts';
import type { KraftNode } from '../../raft/kraft_node.ts';
import { formatHostPort } from '../../settings/address.ts';

interface ClusterSearchOptions {
  readonly quorum: KraftNode;
  readonly incarnationId: Uuid;
  /** The controllers' addresses in the settings. */
  readonly configured: readonly Endpoint[];
  /** The ids that this cluster had before its disaster recoveries. */
  readonly formerIds: () => readonly string[];
  /** Connections of its own: a timeout here must not break those of an election. */
  readonly peers: PeerSender;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called once if the cluster was recovered without this node. */
  readonly superseded: (successor: AnsweringProcess, address: string) => void;
}

type Answer = AnsweringProcess | Failure | undefined;

const CHECK_INTERVAL_MS = 1_000;
const TIMEOUT_MS = 2_000;
const REPORT_INTERVAL_MS = 30_000;

/**
 * Finds out what has become of the cluster when the quorum's requests get nowhere, by asking which processes answer.
 *
 * - **The voters have moved.** The log has their old addresses, and only a leader can change those. So a node without a
 *   leader looks for them at the addresses in its settings. It does not while the cluster still answers at an old
 *   address: these nodes are then copies, and must not elect a second leader. Votes name the voter's directory, so a
 *   wrong node can't give one.
 * - **The cluster was recovered** without this node, which has to stop.
 */
export class ClusterSearch {
  readonly #options: ClusterSearchOptions;
  /** The requests in flight, by address. */
  readonly #asking = new Map<string, Promise<Answer>>();
  #timer: Timer | undefined;
  #isStopped = false;
  #problem: string | undefined;
  #reportAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: ClusterSearchOptions) {
    this.#options = options;
    this.#schedule();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** The addresses that were tried and what happened there, while this node has no leader. */
  get problem(): string | undefined {
    return this.#options.quorum.hasLiveLeader ? undefined : this.#problem;
  }

  /**
   * Looks at a peer that has refused this node's cluster id.
   * @returns whether the settings point to an unrelated cluster there. An old address may be anybody's by now.
   */
  async isMisconfigured(endpoint: Endpoint): Promise<boolean> {
    const { configured, formerIds } = this.#options;
    const answer = await this.#ask(endpoint);
    if (this.#isStopped || failed(answer) || formerIds().includes(answer?.clusterId ?? '')) return false;
    return configured.some(each => formatHostPort(each) === formatHostPort(endpoint));
  }

  #ask(endpoint: Endpoint): Promise<Answer> {
    const { peers, quorum, superseded } = this.#options;
    const address = formatHostPort(endpoint);
    const asking =
      this.#asking.get(address) ??
      askProcess(peers, endpoint, TIMEOUT_MS).then(answer => {
        this.#asking.delete(address);
        if (this.#isStopped || failed(answer) || !answer?.formerClusterIds.includes(quorum.clusterId ?? ''))
          return answer;
        this.stop();
        superseded(answer, address);
        return answer;
      });
    this.#asking.set(address, asking);
    return asking;
  }

  #schedule(): void {
    const { clock, quorum } = this.#options;
    if (this.#isStopped) return;
    const hadLeader = quorum.hasLiveLeader;
    this.#timer = clock.startTimer(CHECK_INTERVAL_MS, () => {
      if (hadLeader || quorum.hasLiveLeader || quorum.clusterId === undefined) {
        this.#problem = undefined;
        this.#schedule();
      } else void this.#search().then(() => this.#schedule());
    });
  }

  async #search(): Promise<void> {
    const { configured, incarnationId, quorum } = this.#options;
    const look = async (endpoint: Endpoint) => {
      const answer = await this.#ask(endpoint);
      const member = !failed(answer) && answer?.clusterId === quorum.clusterId ? answer : undefined;
      return { endpoint, address: formatHostPort(endpoint), answer, member };
    };
    const [named, recorded] = await Promise.all([
      Promise.all(configured.map(look)),
      Promise.all(
        quorum.status.voters.voters.map(async voter => ({ voter, ...(await look(voter.endpoints[0]!)) })),
      ),
    ]);
    if (this.#isStopped || quorum.hasLiveLeader) return;
    const ours = new Set([incarnationId, ...named.map(({ member }) => member?.incarnationId)]);
    const original = recorded.find(({ member }) => member !== undefined && !ours.has(member.incarnationId));
    const moves = new Map<NodeId, { from: Endpoint; to: Endpoint }>();
    for (const { voter, endpoint, member } of recorded) {
      const found = named.find(each => each.member?.nodeId === voter.key.id);
      if (found !== undefined && member?.nodeId !== voter.key.id)
        moves.set(voter.key.id, { from: endpoint, to: found.endpoint });
    }
    quorum.relocateVoters(original === undefined ? moves : new Map());
    const tried = new Map(
      [...recorded, ...named].map(({ address, answer }) => [address, this.#describe(answer)]),
    );
    const list = Array.from(tried, ([address, result]) => `${address} (${result})`).join('; ');
    const copy =
      original === undefined || moves.size === 0
        ? ''
        : `. The new addresses in the settings are not used while the cluster still answers at ${original.address}: stop the node there`;
    this.#report(`the quorum has no leader. Tried ${list}${copy}`, moves.size > 0 && original === undefined);
  }

  #describe(answer: Answer): string {
    if (answer === undefined) return 'a node answers';
    if (failed(answer)) return answer.message;
    const { clusterId, nodeId } = answer;
    if (clusterId === undefined) return `node ${nodeId} has no data`;
    return clusterId === this.#options.quorum.clusterId
      ? `node ${nodeId} answers`
      : `node ${nodeId} belongs to the cluster ${clusterId}`;
  }

  #report(problem: string, hasMoved: boolean): void {
    const { clock, logger } = this.#options;
    this.#problem = problem;
    if (clock.monotonicMs() < this.#reportAtMs) return;
    this.#reportAtMs = clock.monotonicMs() + REPORT_INTERVAL_MS;
    const advice = hasMoved
      ? 'Voters have moved: this node uses the addresses in its settings'
      : 'Start a majority of the controllers. If they are lost for good, see "odradek cluster recover --help"';
    logger.warn(problem, { advice });
  }
}
