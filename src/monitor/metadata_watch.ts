import type { Change, MetadataDelta } from '../metadata/image/metadata_delta.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { hasOthers, type PartitionRegistration } from '../metadata/image/partition_registration.ts';
import type { MetadataSubscriber } from '../metadata/metadata_publisher.ts';
import { NO_NODE, type NodeId, type PartitionIndex } from '../model/ids.ts';
import type { Clock } from '../model/ports.ts';
import type { LeaderAndEpoch } from '../raft/metadata_quorum.ts';
import { CHURN_WINDOW_MS, EVENT_WINDOW_MS, RecentEvents } from './recent_events.ts';

interface MetadataWatchOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly isActiveController: () => boolean;
}

/**
 * Counts elections, changes of in-sync replicas and similar events by watching the metadata, which costs requests
 * nothing. Kafka has some of these counters only at the active controller, and so has this class. The recent events
 * cover the whole cluster at every node, so that a new active controller knows them already.
 */
export class MetadataWatch implements MetadataSubscriber {
  readonly #options: MetadataWatchOptions;
  /** Counted in the partitions that this node leads. */
  isrShrinks = 0;
  isrExpands = 0;
  /** Counted while this node had the active controller. */
  elections = 0;
  uncleanElections = 0;
  /** Brokers that were fenced because their heartbeats stopped. */
  timedOutBrokers = 0;
  /** When the metadata last changed, on the monotonic clock. */
  changedMs: number;
  /** Quorum leaders that this node has seen elected. */
  controllerChanges = 0;
  readonly recentUncleanElections: RecentEvents;
  readonly recentControllerChanges: RecentEvents;
  /** Replicas that left or joined the in-sync replicas: `orders-0 on broker 2`. */
  readonly recentIsrChanges: RecentEvents;
  #leader: LeaderAndEpoch | undefined;

  constructor(options: MetadataWatchOptions) {
    this.#options = options;
    this.changedMs = options.clock.monotonicMs();
    this.recentUncleanElections = new RecentEvents(options.clock, EVENT_WINDOW_MS);
    this.recentControllerChanges = new RecentEvents(options.clock, EVENT_WINDOW_MS);
    this.recentIsrChanges = new RecentEvents(options.clock, CHURN_WINDOW_MS);
  }

  metadataChanged(delta: MetadataDelta, _image: MetadataImage): void {
    const { clock, isActiveController } = this.#options;
    this.changedMs = clock.monotonicMs();
    for (const { before, after } of delta.brokers.values()) {
      const isLost = before?.fenced === false && after?.fenced === true && !after.inControlledShutdown;
      if (isLost && before.epoch === after.epoch && isActiveController()) this.timedOutBrokers++;
    }
    for (const { name, partitions, uncleanElections } of delta.topics.values()) {
      partitions.forEach((change, index) => {
        this.#partitionChanged(name, index, change);
      });
      for (const index of uncleanElections) this.recentUncleanElections.add(`${name}-${index}`);
      if (isActiveController()) this.uncleanElections += uncleanElections.length;
    }
  }

  leaderChanged(leader: LeaderAndEpoch): void {
    if (leader.leaderId === undefined || leader.epoch === this.#leader?.epoch) return;
    const isFirst = this.#leader === undefined;
    this.#leader = leader;
    this.controllerChanges++;
    // The leader at the start of this node is not a recent event.
    if (!isFirst) this.recentControllerChanges.add(String(leader.leaderId));
  }

  #partitionChanged(
    topic: string,
    index: PartitionIndex,
    { before, after }: Change<PartitionRegistration>,
  ): void {
    if (before === undefined || after === undefined) return;
    const { nodeId, isActiveController } = this.#options;
    const shrinks = hasOthers(before.isr, after.isr);
    const expands = hasOthers(after.isr, before.isr);
    for (const replica of shrinks || expands ? after.replicas : []) {
      if (before.isr.includes(replica) !== after.isr.includes(replica))
        this.recentIsrChanges.add(`${topic}-${index} on broker ${replica}`);
    }
    if (after.leader === nodeId) {
      if (shrinks) this.isrShrinks++;
      if (expands) this.isrExpands++;
    }
    const isElected = after.leader !== NO_NODE && after.leader !== before.leader;
    if (isElected && isActiveController()) this.elections++;
  }
}
