import { failed } from '../model/failure.ts';
import type { Uuid } from '../model/ids.ts';
import type { Endpoint } from '../peers/peer_sender.ts';
import { askProcess, type ProcessIdentity } from '../peers/who_answers.ts';
import type { QuorumCore } from './quorum_core.ts';
import { SUPPORTED_KRAFT_VERSIONS } from './quorum_settings.ts';
import { type Voter, VoterSet } from './voters/voter_set.ts';

const ASK_INTERVAL_MS = 250;
/** An answer is valid for this long. */
const FRESH_MS = 3_000;

interface Named {
  readonly endpoint: Endpoint;
  /** The process that answered last, and when it did. */
  run: ProcessIdentity | undefined;
  answeredAtMs: number;
  /** Why the node can't help to create a cluster. */
  problem: string | undefined;
  nextAskMs: number;
}

/**
 * The nodes of `controller.quorum.bootstrap.servers`, while this node belongs to no cluster. The setting has
 * addresses without node ids, and one node may have several: `localhost`, its host name, its advertised address. So
 * this class asks each address which process answers there.
 */
export class NamedNodes {
  readonly #core: QuorumCore;
  readonly #isOwn: (endpoint: Endpoint) => boolean;
  readonly #nodes: readonly Named[];

  /** @param isOwn whether connections to an endpoint certainly reach this process */
  constructor(core: QuorumCore, endpoints: readonly Endpoint[], isOwn: (endpoint: Endpoint) => boolean) {
    this.#core = core;
    this.#isOwn = isOwn;
    const never = Number.NEGATIVE_INFINITY;
    this.#nodes = endpoints.map(endpoint => ({
      endpoint,
      run: undefined,
      answeredAtMs: never,
      problem: 'it was not asked yet',
      nextAskMs: never,
    }));
  }

  /** Asks the addresses that are due; returns when the next one is. */
  advance(nowMs: number): number {
    let next = Number.POSITIVE_INFINITY;
    for (const node of this.#nodes) {
      if (nowMs >= node.nextAskMs) void this.#ask(node);
      next = Math.min(next, node.nextAskMs);
    }
    return next;
  }

  async #ask(node: Named): Promise<void> {
    const core = this.#core;
    node.nextAskMs = Number.POSITIVE_INFINITY;
    const answer = await (this.#isOwn(node.endpoint) ? core.self : askProcess(core.peers, node.endpoint));
    const nowMs = core.now();
    node.nextAskMs = nowMs + ASK_INTERVAL_MS;
    node.run = undefined;
    if (answer === undefined) {
      node.problem =
        'the node there does not say whether it has data: it runs an earlier release, or is not Odradek';
    } else if (failed(answer)) node.problem = answer.message;
    else {
      node.run = answer;
      node.answeredAtMs = nowMs;
      node.problem =
        answer.clusterId === undefined
          ? undefined
          : `node ${answer.nodeId} there belongs to the cluster ${answer.clusterId}, which has no known leader`;
    }
    core.wake();
  }

  /**
   * The voters of a new cluster: all nodes that the setting names, if this node is one of them.
   * @returns undefined unless all of them are reachable and belong to no cluster
   */
  voters(nowMs: number): VoterSet | undefined {
    const { self, listenerName } = this.#core;
    const voters = new Map<Uuid, Voter>();
    for (const { endpoint, run, answeredAtMs } of this.#nodes) {
      if (run === undefined || run.clusterId !== undefined || answeredAtMs < nowMs - FRESH_MS)
        return undefined;
      if (voters.has(run.incarnationId)) continue;
      voters.set(run.incarnationId, {
        key: { id: run.nodeId, directoryId: undefined },
        endpoints: [{ name: listenerName, host: endpoint.host, port: endpoint.port }],
        supportedVersions: SUPPORTED_KRAFT_VERSIONS,
      });
    }
    const all = [...voters.values()];
    const hasEachOnce = new Set(all.map(({ key }) => key.id)).size === all.length;
    return voters.has(self.incarnationId) && hasEachOnce ? new VoterSet(all) : undefined;
  }

  /** Why no cluster can be created yet, by address. */
  get problems(): ReadonlyMap<string, string> {
    const problems = new Map<string, string>();
    const ids = new Map<number, Named>();
    for (const node of this.#nodes) {
      const { run } = node;
      const other = run && ids.get(run.nodeId);
      const isTwice = other?.run !== undefined && other.run.incarnationId !== run?.incarnationId;
      if (run !== undefined) ids.set(run.nodeId, node);
      const problem = isTwice
        ? `its node.id=${run!.nodeId} is also that of the node at ${textOf(other.endpoint)}: give each node its own`
        : node.problem;
      if (problem !== undefined) problems.set(textOf(node.endpoint), problem);
    }
    return problems;
  }
}

const textOf = ({ host, port }: Endpoint): string => `${host}:${port}`;
