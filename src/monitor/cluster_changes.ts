import type { BrokerRegistration } from '../metadata/image/broker_registration.ts';
import type { Change, MetadataDelta } from '../metadata/image/metadata_delta.ts';
import type { MetadataSubscriber } from '../metadata/metadata_publisher.ts';
import type { NodeId } from '../model/ids.ts';
import { MAX_EVENT_ITEMS, MAX_REMEMBERED_CHANGES } from '../model/limits.ts';
import type { Clock } from '../model/ports.ts';
import type { LeaderAndEpoch } from '../raft/metadata_quorum.ts';
import { ConfigResourceType } from '../settings/config_resource.ts';
import type { BrokerEvent, ClusterChange, Listed } from './cluster_change.ts';
import { PartitionChanges } from './partition_changes.ts';

/**
 * Reports changes in the cluster to watchers, and remembers the last ones. The loss of a broker changes many partitions
 * in steps, which are reported as one change. The metadata that the node starts with is not a change.
 */
export class ClusterChanges implements MetadataSubscriber {
  readonly #clock: Clock;
  readonly #watchers = new Set<(changes: readonly ClusterChange[]) => void>();
  readonly #recent: ClusterChange[] = [];
  /** When each broker last changed; brokers without an entry have not changed since this node started. */
  readonly #brokersSinceMs = new Map<NodeId, number>();
  /** Changes that were not reported yet. */
  #news: ClusterChange[] = [];
  #partitions = new PartitionChanges();
  #isFirst = true;
  #leader: LeaderAndEpoch | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The last {@link MAX_REMEMBERED_CHANGES}, the oldest first. */
  get recent(): readonly ClusterChange[] {
    return this.#recent;
  }

  /** When a broker last changed, by the wall clock; undefined if it has not changed since this node started. */
  brokerSinceMs(id: NodeId): number | undefined {
    return this.#brokersSinceMs.get(id);
  }

  /** Calls `watcher` with all changes from now on. @returns a function that ends this */
  watch(watcher: (changes: readonly ClusterChange[]) => void): () => void {
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }

  metadataChanged(delta: MetadataDelta): void {
    if (this.#isFirst) {
      this.#isFirst = false;
      return;
    }
    const atMs = this.#clock.nowMs();
    this.#news.push(...this.#brokerChanges(delta, atMs), ...topicChanges(delta, atMs));
    this.#partitions.add(delta);
  }

  /** Called when no other change waits for being passed on: reports all. */
  caughtUp(): void {
    const changes = [...this.#news, ...this.#partitions.summary(this.#clock.nowMs())];
    if (changes.length === 0) return;
    this.#news = [];
    this.#partitions = new PartitionChanges();
    this.#recent.push(...changes);
    this.#recent.splice(0, this.#recent.length - MAX_REMEMBERED_CHANGES);
    for (const watcher of this.#watchers) watcher(changes);
  }

  leaderChanged(leader: LeaderAndEpoch): void {
    const before = this.#leader;
    this.#leader = leader;
    if (before === undefined) return;
    const isSame = before.leaderId === leader.leaderId && before.epoch === leader.epoch;
    // A failed election is followed by another one in the next epoch.
    const isStillNobody = before.leaderId === undefined && leader.leaderId === undefined;
    if (isSame || isStillNobody) return;
    const { epoch, leaderId } = leader;
    const controller = leaderId === undefined ? null : { id: leaderId, epoch };
    const text =
      controller === null
        ? 'This node knows of no active controller'
        : `Node ${controller.id} is the active controller in epoch ${epoch}`;
    this.#news.push({ kind: 'controller', atMs: this.#clock.nowMs(), text, controller });
  }

  *#brokerChanges(delta: MetadataDelta, atMs: number): Iterable<ClusterChange> {
    for (const [id, change] of delta.brokers) {
      const what = brokerEvent(change);
      if (what === undefined) continue;
      if (change.after === undefined) this.#brokersSinceMs.delete(id);
      else this.#brokersSinceMs.set(id, atMs);
      yield { kind: 'broker', atMs, text: `Broker ${id} ${BROKER_EVENTS[what]}`, id, what };
    }
  }
}

const BROKER_EVENTS: Readonly<Record<BrokerEvent, string>> = {
  registered: 'has registered',
  fenced: 'is not alive: its partitions get other leaders',
  unfenced: 'serves clients',
  'shutting down': 'is shutting down: its partitions get other leaders',
  unregistered: 'was unregistered',
};

function brokerEvent({ after, before }: Change<BrokerRegistration>): BrokerEvent | undefined {
  if (after === undefined) return 'unregistered';
  if (before === undefined) return after.fenced ? 'registered' : 'unfenced';
  if (before.fenced !== after.fenced) return after.fenced ? 'fenced' : 'unfenced';
  if (before.inControlledShutdown !== after.inControlledShutdown) {
    return after.inControlledShutdown ? 'shutting down' : undefined;
  }
  return before.epoch === after.epoch ? undefined : 'registered';
}

function listed<T>(items: readonly T[]): { readonly some: readonly T[] } & Listed {
  return {
    some: items.slice(0, MAX_EVENT_ITEMS),
    count: items.length,
    isCut: items.length > MAX_EVENT_ITEMS,
  };
}

function* topicChanges(delta: MetadataDelta, atMs: number): Iterable<ClusterChange> {
  const created = new Set<string>();
  const deleted = new Set<string>();
  const changed = new Set<string>();
  for (const topic of delta.topics.values()) {
    if (topic.created) created.add(topic.name);
    else if (topic.deleted) deleted.add(topic.name);
    else if (topic.hasNewPartitions) changed.add(topic.name);
  }
  for (const { resource } of delta.configs) {
    const isNews = resource.type === ConfigResourceType.TOPIC && !created.has(resource.name);
    if (isNews && !deleted.has(resource.name)) changed.add(resource.name);
  }
  if (created.size + deleted.size + changed.size === 0) return;
  const text = [
    topicsText('created', [...created]),
    topicsText('deleted', [...deleted]),
    topicsText('changed', [...changed]),
  ];
  const [some, gone, others] = [listed([...created]), listed([...deleted]), listed([...changed])];
  yield {
    kind: 'topics',
    atMs,
    text: text.filter(each => each !== '').join('; '),
    created: some.some,
    deleted: gone.some,
    changed: others.some,
    isCut: some.isCut || gone.isCut || others.isCut,
  };
}

/** The most topics that a text names. */
const MOST_NAMES = 6;

function topicsText(what: string, names: readonly string[]): string {
  if (names.length === 0) return '';
  if (names.length === 1) return `Topic ${names[0]} was ${what}`;
  const shown = names.slice(0, MOST_NAMES).join(', ');
  return `${names.length} topics were ${what}: ${shown}${names.length > MOST_NAMES ? ', …' : ''}`;
}
