import { aliveBrokerNodes, type BrokerNode } from '../handlers/cluster_view.ts';
import { ListOffsets } from '../messages/02_list_offsets.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { Errors } from '../model/error_codes.ts';
import { failed } from '../model/failure.ts';
import { MAX_WATCHED_GROUPS } from '../model/limits.ts';
import type { PeerSender } from '../peers/peer_sender.ts';
import type { ClusterOffsets, GroupView } from './cluster_offsets.ts';
import { GroupPoll } from './group_poll.ts';

interface ClusterPollOptions {
  readonly peers: PeerSender;
  readonly image: () => MetadataImage;
  /** `inter.broker.listener.name` */
  readonly listenerName: () => string;
  readonly offsets: ClusterOffsets;
}

const TIMEOUT_MS = 5000;
const EARLIEST = -2n;
const LATEST = -1n;
/** The most partitions in one request. */
const PARTITIONS_A_REQUEST = 1000;

/**
 * Asks the brokers for the offsets of partitions and groups. If a broker does not answer, its last known offsets stay.
 */
export class ClusterPoll {
  readonly #options: ClusterPollOptions;

  readonly #groups: GroupPoll;

  constructor(options: ClusterPollOptions) {
    this.#options = options;
    this.#groups = new GroupPoll(options.peers);
  }

  /** Asks every broker once. Resolves when all have answered or timed out. */
  async run(): Promise<void> {
    const { image, listenerName, offsets } = this.#options;
    const nodes = aliveBrokerNodes(image(), listenerName());
    offsets.retainTopics(topic => image().topics.byName(topic) !== undefined);
    const found = await Promise.all(nodes.map(node => this.#pollNode(node)));
    // Groups whose broker did not answer stay as they were.
    const groups = new Map(found.includes(undefined) ? offsets.groups : []);
    for (const view of found.flatMap(views => views ?? [])) {
      if (groups.has(view.id) || groups.size < MAX_WATCHED_GROUPS) groups.set(view.id, view);
    }
    offsets.setGroups(groups);
  }

  async #pollNode(node: BrokerNode): Promise<readonly GroupView[] | undefined> {
    await this.#pollPartitions(node);
    return await this.#groups.run(node, this.#options.offsets.groups);
  }

  async #pollPartitions(node: BrokerNode): Promise<void> {
    const led: { topic: string; index: number }[] = [];
    this.#options.image().topics.forEachPartition((partition, index, { name }) => {
      if (partition.leader === node.id) led.push({ topic: name, index });
    });
    for (let at = 0; at < led.length; at += PARTITIONS_A_REQUEST) {
      const some = led.slice(at, at + PARTITIONS_A_REQUEST);
      const oldest = await this.#listOffsets(node, some, EARLIEST);
      const end = await this.#listOffsets(node, some, LATEST);
      for (const { topic, index } of some) {
        const key = `${topic}-${index}`;
        const [first, last] = [oldest.get(key), end.get(key)];
        if (first !== undefined && last !== undefined)
          this.#options.offsets.set(topic, index, { oldest: first, end: last });
      }
    }
  }

  async #listOffsets(
    node: BrokerNode,
    partitions: readonly { readonly topic: string; readonly index: number }[],
    timestamp: bigint,
  ): Promise<ReadonlyMap<string, bigint>> {
    const topics = new Map<string, { partitionIndex: number; timestamp: bigint }[]>();
    for (const { topic, index } of partitions) {
      const wanted = topics.get(topic) ?? [];
      wanted.push({ partitionIndex: index, timestamp });
      topics.set(topic, wanted);
    }
    const request = {
      replicaId: -1,
      isolationLevel: 0,
      topics: [...topics].map(([name, wanted]) => ({ name, partitions: wanted })),
    };
    const response = await this.#options.peers.send(node, ListOffsets, request, { timeoutMs: TIMEOUT_MS });
    const found = new Map<string, bigint>();
    if (failed(response)) return found;
    for (const { name, partitions: answers } of response.topics) {
      for (const { partitionIndex, errorCode, offset } of answers) {
        if (errorCode === Errors.NONE) found.set(`${name}-${partitionIndex}`, offset);
      }
    }
    return found;
  }
}
