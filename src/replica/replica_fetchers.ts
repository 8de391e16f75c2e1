import { BufferPool } from '../model/buffer_pool.ts';
import type { NodeId } from '../model/ids.ts';
import { NO_NODE } from '../model/ids.ts';
import type { PeerClient } from '../peers/peer_client.ts';
import type { Partition } from './partition.ts';
import { ReplicaFetcher, type ReplicaFetcherOptions } from './replica_fetcher.ts';
import type { Role } from './role.ts';

export interface ReplicaFetchersOptions
  extends Omit<ReplicaFetcherOptions, 'leader' | 'endpoint' | 'peers' | 'buffers'> {
  /** Creates the connection of one fetcher, with the memory for its responses. */
  readonly newPeers: (buffers: BufferPool | undefined) => PeerClient;
}

/**
 * Divides the partitions that this broker follows among fetchers. Each leader has up to `num.replica.fetchers` of them,
 * each with its own connection. A fetcher is closed when it has no partitions left.
 */
export class ReplicaFetchers {
  readonly #options: ReplicaFetchersOptions;
  /** By leader and number of the fetcher. */
  readonly #fetchers = new Map<string, ReplicaFetcher>();
  readonly #placed = new Map<Partition, string>();
  /** Partitions whose role has changed since the last {@link settle}. */
  readonly #changed = new Set<Partition>();
  /** Undefined if consumers read from followers: the tail cache keeps the memory of responses then. */
  readonly #buffers: BufferPool | undefined;
  #fetchersPerLeader: number;
  #isClosed = false;

  constructor(options: ReplicaFetchersOptions) {
    this.#options = options;
    const { numReplicaFetchers, replicaSelectorClass } = options.settings();
    this.#buffers = replicaSelectorClass === undefined ? new BufferPool() : undefined;
    this.#fetchersPerLeader = numReplicaFetchers;
  }

  /** The partition has a new role. */
  roleChanged(partition: Partition): void {
    if (this.#isClosed) return;
    this.#changed.add(partition);
    // An update of the metadata changes many partitions in one turn. Handle them together.
    if (this.#changed.size === 1) void Promise.resolve().then(() => this.#settle());
  }

  #settle(): void {
    const changed = [...this.#changed];
    this.#changed.clear();
    if (this.#isClosed) return;
    for (const partition of changed) this.#place(partition);
    for (const [key, fetcher] of this.#fetchers) {
      if (fetcher.size > 0) continue;
      fetcher.close();
      this.#fetchers.delete(key);
    }
  }

  #place(partition: Partition): void {
    const before = this.#placed.get(partition);
    const leader = leaderIn(partition.role);
    const key = leader === undefined ? undefined : this.#keyOf(partition, leader);
    if (before !== undefined && before !== key) {
      this.#fetchers.get(before)?.remove(partition);
      this.#placed.delete(partition);
    }
    if (leader === undefined || key === undefined) return;
    this.#placed.set(partition, key);
    this.#fetcher(key, leader).add(partition);
  }

  #keyOf({ topic, index }: Partition, leader: NodeId): string {
    let hash: number = index;
    for (let at = 0; at < topic.length; at++) hash = (Math.imul(hash, 31) + topic.charCodeAt(at)) | 0;
    return `${leader}/${Math.abs(hash % this.#fetchersPerLeader)}`;
  }

  #fetcher(key: string, leader: NodeId): ReplicaFetcher {
    let fetcher = this.#fetchers.get(key);
    if (fetcher === undefined) {
      const { newPeers, cluster } = this.#options;
      const endpoint = () => cluster.endpoint(leader);
      const buffers = this.#buffers;
      fetcher = new ReplicaFetcher({ ...this.#options, leader, endpoint, peers: newPeers(buffers), buffers });
      this.#fetchers.set(key, fetcher);
    }
    return fetcher;
  }

  /** The leaders that have not answered a fetcher for seconds. */
  get silentLeaders(): NodeId[] {
    return [...this.#fetchers.values()].flatMap(({ silentLeader }) => silentLeader ?? []);
  }

  tick(): void {
    for (const fetcher of this.#fetchers.values()) fetcher.tick();
  }

  /** Divides the partitions again if `num.replica.fetchers` has changed. */
  settingsChanged(): void {
    const { numReplicaFetchers } = this.#options.settings();
    if (numReplicaFetchers === this.#fetchersPerLeader) return;
    this.#fetchersPerLeader = numReplicaFetchers;
    for (const partition of [...this.#placed.keys()]) this.roleChanged(partition);
  }

  close(): void {
    this.#isClosed = true;
    for (const fetcher of this.#fetchers.values()) fetcher.close();
    this.#fetchers.clear();
    this.#placed.clear();
  }
}

function leaderIn(role: Role): NodeId | undefined {
  return role.kind === 'following' && role.leader !== NO_NODE ? role.leader : undefined;
}
