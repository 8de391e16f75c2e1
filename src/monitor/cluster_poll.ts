import { aliveBrokerNodes, type BrokerNode } from '../handlers/cluster_view.ts';
import { EARLIEST_TIMESTAMP, LATEST_TIMESTAMP } from '../messages/02_list_offsets.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { type Failure, failed } from '../model/failure.ts';
import { MAX_WATCHED_GROUPS } from '../model/limits.ts';
import { chunksOf } from '../model/tasks/in_chunks.ts';
import { GROUP_OFFSETS_TOPIC } from '../model/topic_name.ts';
import { askEpochEnds, askOffsets, type Peer } from '../peers/partition_reads.ts';
import type { PeerSender } from '../peers/peer_sender.ts';
import type { ClusterOffsets, GroupView } from './cluster_offsets.ts';
import { GroupPoll, type ListedGroup } from './group_poll.ts';

interface ClusterPollOptions {
  readonly peers: PeerSender;
  readonly image: () => MetadataImage;
  /** `inter.broker.listener.name` */
  readonly listenerName: () => string;
  readonly offsets: ClusterOffsets;
  /** The partitions (`orders-0`) that had an unclean election lately. */
  readonly uncleanElections?: () => readonly string[];
}

interface LedPartition {
  readonly topic: string;
  readonly partition: number;
  readonly leaderEpoch: number;
}

const TIMEOUT_MS = 5000;
/** The most partitions in one request. */
const PARTITIONS_A_REQUEST = 1000;

/**
 * Asks the brokers for the offsets of partitions and groups. If a broker does not answer, its last known offsets become
 * stale.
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
    const alive = new Set(nodes.map(({ id }) => id));
    let lacksCoordinator = false;
    image().topics.forEachPartition(({ leader }, index, { name }) => {
      if (alive.has(leader)) return;
      offsets.markStale(name, index);
      if (name === GROUP_OFFSETS_TOPIC) lacksCoordinator = true;
    });
    const listed = await Promise.all(nodes.map(node => this.#pollNode(node)));
    const known = offsets.groups;
    const all = listed.flatMap(groups => groups ?? []);
    const watched = mostUrgent(all, known);
    const found = await Promise.all(
      nodes.map((node, at) => {
        const groups = listed[at]?.filter(group => watched.has(group));
        return groups && this.#groups.describe(node, groups, known);
      }),
    );
    const groups = new Map(found.flatMap(views => views ?? []).map(view => [view.id, view]));
    if (lacksCoordinator || found.includes(undefined)) {
      // The alerts of a live group must not resolve because its coordinator is silent.
      for (const [id, view] of known) {
        const hasPlace =
          groups.size < MAX_WATCHED_GROUPS || (view.members > 0 && groups.size < 2 * MAX_WATCHED_GROUPS);
        if (hasPlace && !groups.has(id)) groups.set(id, { ...view, isStale: true });
      }
    }
    offsets.setGroups(groups);
    offsets.unwatchedGroups = all.length - watched.size;
  }

  async #pollNode(node: BrokerNode): Promise<readonly ListedGroup[] | undefined> {
    await this.#pollPartitions(node);
    return await this.#groups.list(node);
  }

  async #pollPartitions(node: BrokerNode): Promise<void> {
    const led: LedPartition[] = [];
    this.#options.image().topics.forEachPartition(({ leader, leaderEpoch }, index, { name }) => {
      if (leader === node.id) led.push({ topic: name, partition: index, leaderEpoch });
    });
    const { offsets, peers } = this.#options;
    const peer = { peers, endpoint: node, timeoutMs: TIMEOUT_MS };
    for (const some of chunksOf(led, PARTITIONS_A_REQUEST)) {
      const starts = await askOffsets(peer, some, { timestamp: EARLIEST_TIMESTAMP });
      const ends = await askOffsets(peer, some, { timestamp: LATEST_TIMESTAMP });
      const truncations = await this.#findTruncations(peer, some);
      for (const [at, { leaderEpoch, partition, topic }] of some.entries()) {
        const [oldest, end, truncatedTo] = [starts[at]!, ends[at]!, truncations.get(some[at]!)];
        if (failed(oldest) || failed(end) || failed(truncatedTo)) offsets.markStale(topic, partition);
        else offsets.set(topic, partition, { oldest, end, leaderEpoch, truncatedTo });
      }
    }
  }

  /** Producers wait for an unclean election, so the log may be as long as before when the next poll comes. */
  async #findTruncations(
    peer: Peer,
    led: readonly LedPartition[],
  ): Promise<Map<LedPartition, bigint | Failure>> {
    const { offsets, uncleanElections } = this.#options;
    const unclean = new Set(uncleanElections?.());
    const asked = (unclean.size === 0 ? [] : led).flatMap(target => {
      const { partition, topic } = target;
      const { end = 0n, leaderEpoch = target.leaderEpoch } = offsets.lastKnown(topic, partition) ?? {};
      const isElected = leaderEpoch < target.leaderEpoch && unclean.has(`${topic}-${partition}`);
      return isElected ? [{ topic, partition, leaderEpoch, end, target }] : [];
    });
    const truncations = new Map<LedPartition, bigint | Failure>();
    for (const [at, kept] of (asked.length === 0 ? [] : await askEpochEnds(peer, asked)).entries()) {
      if (failed(kept) || (kept >= 0n && kept < asked[at]!.end)) truncations.set(asked[at]!.target, kept);
    }
    return truncations;
  }
}

/** The groups to watch: those with members, then those that had some, then those that are watched already. */
function mostUrgent(
  groups: readonly ListedGroup[],
  known: ReadonlyMap<string, GroupView>,
): ReadonlySet<ListedGroup> {
  if (groups.length <= MAX_WATCHED_GROUPS) return new Set(groups);
  const ranks: ListedGroup[][] = [[], [], [], []];
  for (const group of groups) {
    const view = known.get(group.groupId);
    const isLive = group.groupState !== 'Empty' && group.groupState !== 'Dead';
    ranks[[isLive, view?.wasLive === true, view !== undefined, true].indexOf(true)]!.push(group);
  }
  return new Set(ranks.flat().slice(0, MAX_WATCHED_GROUPS));
}
