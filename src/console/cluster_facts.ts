import { describeLogDirs } from '../client/admin/cluster.ts';
import { type ListedTransaction, listTransactions } from '../client/admin/transactions.ts';
import { partitionKey } from '../client/topic_partition.ts';
import { aliveBrokerNodes } from '../handlers/cluster_view.ts';
import { Errors } from '../model/error_codes.ts';
import { Failure, failed } from '../model/failure.ts';
import { asPartitionIndex, type NodeId } from '../model/ids.ts';
import { ClusterOffsets } from '../monitor/cluster_offsets.ts';
import { ClusterPoll } from '../monitor/cluster_poll.ts';
import type { LogDir } from './api/cluster.ts';
import { logDirViews } from './cluster_views.ts';
import type { ConsoleNode } from './console_node.ts';
import { Refreshed } from './refreshed.ts';

/** The sizes of logs, as the brokers report them. */
export interface StoredSizes {
  /** Bytes of all replicas of each topic. */
  readonly topics: ReadonlyMap<string, bigint>;
  /** Bytes by partition key and broker. */
  readonly replicas: ReadonlyMap<string, ReadonlyMap<NodeId, bigint>>;
  /** Bytes in tiered storage, by topic and partition. */
  readonly remote: ReadonlyMap<string, ReadonlyMap<number, bigint>>;
  /** The log directories of the brokers that have answered. */
  readonly directories: ReadonlyMap<NodeId, readonly LogDir[]>;
}

const SIZES_AGE = { freshMs: 5_000, usableMs: 60_000 };
const GROUPS_AGE = { freshMs: 2_000, usableMs: 15_000 };
const TRANSACTIONS_AGE = { freshMs: 1_000, usableMs: 5_000 };

/** Cached answers of all brokers, with a row for each partition, group and transactional id. */
export class ClusterFacts {
  readonly #node: ConsoleNode;
  readonly sizes: Refreshed<StoredSizes>;
  /** Offsets and groups, from the monitor of the active controller or from the brokers. */
  readonly groups: Refreshed<ClusterOffsets>;
  readonly transactions: Refreshed<readonly ListedTransaction[]>;
  #poll: { readonly poll: ClusterPoll; readonly offsets: ClusterOffsets } | undefined;

  constructor(node: ConsoleNode) {
    const { clock } = node.ports;
    this.#node = node;
    this.sizes = new Refreshed(clock, () => this.#askSizes(), SIZES_AGE);
    this.groups = new Refreshed(clock, () => this.#askGroups(), GROUPS_AGE);
    this.transactions = new Refreshed(clock, () => listTransactions(node.client), TRANSACTIONS_AGE);
  }

  async #askSizes(): Promise<StoredSizes | Failure> {
    const { client, image, listenerName } = this.#node;
    const answers = await Promise.all(
      aliveBrokerNodes(image, listenerName).map(async ({ id }) => ({
        id,
        dirs: await describeLogDirs(client, id),
      })),
    );
    const topics = new Map<string, bigint>();
    const replicas = new Map<string, Map<NodeId, bigint>>();
    const remote = new Map<string, Map<number, bigint>>();
    const directories = new Map<NodeId, readonly LogDir[]>();
    for (const { dirs, id } of answers) {
      // If a broker does not answer, its replicas are missing from the sums.
      if (failed(dirs)) continue;
      directories.set(id, logDirViews(dirs));
      for (const { name, partitions } of dirs.flatMap(dir => dir.topics)) {
        for (const { isFutureKey, partitionIndex, partitionSize, remoteSize } of partitions) {
          if (isFutureKey) continue;
          if (remoteSize > (remote.get(name)?.get(partitionIndex) ?? 0n))
            remote.set(name, (remote.get(name) ?? new Map()).set(partitionIndex, remoteSize));
          topics.set(name, (topics.get(name) ?? 0n) + partitionSize);
          const key = partitionKey({ topic: name, partition: asPartitionIndex(partitionIndex) });
          const held = replicas.get(key) ?? new Map<NodeId, bigint>();
          replicas.set(key, held.set(id, partitionSize));
        }
      }
    }
    return { topics, replicas, remote, directories };
  }

  async #askGroups(): Promise<ClusterOffsets | Failure> {
    const { monitor, parts } = this.#node;
    if (parts.controller?.isActive === true && monitor.offsets.groups.size > 0) return monitor.offsets;
    if (parts.state !== 'running')
      return new Failure(Errors.COORDINATOR_NOT_AVAILABLE, 'The node is not running');
    if (this.#poll === undefined) {
      const offsets = new ClusterOffsets();
      const poll = new ClusterPoll({
        peers: parts.peers,
        image: () => this.#node.image,
        listenerName: () => this.#node.listenerName,
        offsets,
      });
      this.#poll = { poll, offsets };
    }
    await this.#poll.poll.run();
    return this.#poll.offsets;
  }
}
