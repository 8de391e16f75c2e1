import type { Change, ConfigsChange, MetadataDelta, TopicChange } from '../metadata/image/metadata_delta.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { type PartitionRegistration, sameList } from '../metadata/image/partition_registration.ts';
import type { TopicImage } from '../metadata/image/topics_image.ts';
import type { MetadataSubscriber } from '../metadata/metadata_publisher.ts';
import { asPartitionIndex, NO_NODE, type NodeId, type PartitionIndex, type Uuid } from '../model/ids.ts';
import { Pacer } from '../model/pacer.ts';
import type { Clock, Logger } from '../model/ports.ts';
import type { PartitionState } from '../replica/partition_state.ts';
import type { ReplicaManager } from '../replica/replica_manager.ts';
import type { BrokerSettings } from '../settings/broker_settings.ts';
import { ConfigResourceType } from '../settings/config_resource.ts';
import type { DynamicSettings } from '../settings/dynamic_settings.ts';
import { type TopicSettings, topicSettings } from '../settings/topic_settings.ts';

interface MetadataApplierOptions {
  readonly nodeId: NodeId;
  /** New with each start of the process. */
  readonly incarnationId: Uuid;
  readonly node: DynamicSettings;
  readonly replicas: Pick<
    ReplicaManager,
    'assign' | 'brokersChanged' | 'configure' | 'expectAssignments' | 'remove' | 'settingsChanged'
  >;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly topicsDeleted: (topics: readonly string[]) => void;
  /** Called when topics were created or deleted, or got partitions. */
  readonly topicsChanged: () => void;
}

/**
 * Applies changes of the metadata to this broker: to its replicas, to the settings of their topics, and to its own
 * settings.
 *
 * The loss of a broker changes all of its partitions at once. Those with a new leader come first, and the others soon
 * after it. Thousands of new partitions come in steps as well, except at the start, when no client waits yet.
 *
 * The broker leads no partition until the metadata has the registration of this process. Older metadata may name this
 * broker leader because of records that it no longer has, for example after its disk was replaced.
 */
export class MetadataApplier implements MetadataSubscriber {
  readonly #options: MetadataApplierOptions;
  readonly #pacer: Pacer;
  #isRegistered = false;
  #image: MetadataImage | undefined;
  /** Partitions that get their latest state later. */
  #postponed: { readonly topicId: Uuid; readonly indexes: readonly PartitionIndex[] }[] = [];
  /** Resolves when no partition is postponed. */
  #applying = Promise.resolve();

  constructor(options: MetadataApplierOptions) {
    this.#options = options;
    this.#pacer = new Pacer(options.clock);
  }

  metadataChanged(delta: MetadataDelta, image: MetadataImage): void {
    const isHurried = delta.isLarge && this.#image !== undefined;
    this.#image = image;
    // A leader that has been replaced must not commit records with a lower `min.insync.replicas`.
    if ([...delta.configs].length > 0) for (const topic of delta.topics.values()) this.#resign(topic, image);
    // Settings first, since new replicas need them.
    this.#applyConfigs(delta.configs, image);
    const isRegisteredNow = !this.#isRegistered && this.#isRegisteredIn(image);
    if (isRegisteredNow) this.#isRegistered = true;
    // Before the partitions: those that change are reviewed then anyway, and the loss of a broker changes most.
    if (delta.brokers.size > 0) this.#options.replicas.brokersChanged();
    const deleted: string[] = [];
    let isLayoutNew = false;
    for (const topic of delta.topics.values()) {
      this.#applyTopic(topic, image, isHurried);
      isLayoutNew ||= topic.created || topic.deleted || topic.hasNewPartitions;
      if (topic.deleted) deleted.push(topic.name);
    }
    if (isLayoutNew) this.#options.topicsChanged();
    if (deleted.length > 0) this.#options.topicsDeleted(deleted);
    if (isRegisteredNow) for (const topic of image.topics.all()) this.#assignAll(topic, image);
  }

  #isRegisteredIn({ cluster }: MetadataImage): boolean {
    const { nodeId, incarnationId } = this.#options;
    return cluster.brokers.get(nodeId)?.incarnationId === incarnationId;
  }

  leaderChanged(): void {}

  #applyTopic(topic: TopicChange, image: MetadataImage, isHurried: boolean): void {
    const settings = this.#settingsOf(topic.name, image);
    const later: PartitionIndex[] = [];
    topic.partitions.forEach((change, index) => {
      if (isHurried && canWait(change)) later.push(index);
      else this.#applyPartition(topic, index, change, settings);
    });
    if (later.length === 0) return;
    this.#postponed.push({ topicId: topic.id, indexes: later });
    if (this.#postponed.length === 1) this.#applying = this.#applyPostponed();
    if (topic.created || topic.hasNewPartitions) this.#options.replicas.expectAssignments(this.#applying);
  }

  /** Applies the changes that end a leadership of this broker. Applying them again does nothing. */
  #resign(topic: TopicChange, image: MetadataImage): void {
    const { nodeId } = this.#options;
    let settings: TopicSettings | undefined;
    topic.partitions.forEach((change, index) => {
      if (change.before?.leader !== nodeId || change.after?.leader === nodeId) return;
      settings ??= this.#settingsOf(topic.name, image);
      this.#applyPartition(topic, index, change, settings);
    });
  }

  #applyPartition(
    topic: TopicChange,
    index: PartitionIndex,
    { after, before }: Change<PartitionRegistration>,
    settings: TopicSettings,
  ): void {
    const { nodeId, replicas } = this.#options;
    if (after?.replicas.includes(nodeId) === true) this.#assign(topic, index, after, settings);
    else if (before?.replicas.includes(nodeId) === true)
      replicas.remove({ topic: topic.name, topicId: topic.id, index }, { isMoved: after !== undefined });
  }

  async #applyPostponed(): Promise<void> {
    await this.#pacer.rest();
    // The list grows if the metadata changes again meanwhile.
    for (const { topicId, indexes } of this.#postponed) {
      for (const index of indexes) {
        const topic = this.#image!.topics.byId(topicId);
        const partition = topic?.partitions[index];
        if (topic === undefined || partition === undefined) break;
        this.#assign(topic, index, partition, this.#settingsOf(topic.name, this.#image!));
        if (this.#pacer.step()) await this.#pacer.rest();
      }
    }
    this.#postponed = [];
  }

  /** Assigns this broker's replicas of a topic again, now as leader where it is. */
  #assignAll(topic: TopicImage, image: MetadataImage): void {
    const settings = this.#settingsOf(topic.name, image);
    topic.partitions.forEach((partition, index) => {
      this.#assign(topic, asPartitionIndex(index), partition, settings);
    });
  }

  #assign(
    { id, name }: Pick<TopicImage, 'id' | 'name'>,
    index: PartitionIndex,
    partition: PartitionRegistration,
    settings: TopicSettings,
  ): void {
    const { nodeId, replicas } = this.#options;
    const directoryId = partition.directoryOf(nodeId);
    if (directoryId === undefined) return;
    const isLastCopy = !isElsewhere(partition, nodeId);
    const { topics } = this.#image!;
    const caseVariants = topics
      .caseVariantsOf(name)
      .filter(other => topics.byName(other)?.partitions[index]?.replicas.includes(nodeId));
    const identity = {
      topic: name,
      topicId: id,
      index,
      directoryId,
      isLastCopy,
      isOnlyReplica: partition.replicas.length === 1,
      caseVariants,
    };
    replicas.assign(identity, this.#stateOf(partition), settings);
  }

  #stateOf(partition: PartitionRegistration): PartitionState {
    const isLeader = partition.leader === this.#options.nodeId;
    if (!isLeader || this.#isRegistered) return partition;
    const { leaderEpoch, partitionEpoch, replicas, isr } = partition;
    return { leader: NO_NODE, leaderEpoch, partitionEpoch, replicas, isr };
  }

  #settingsOf(topic: string, image: MetadataImage): TopicSettings {
    const own = image.configs.of({ type: ConfigResourceType.TOPIC, name: topic });
    return topicSettings(this.#options.node.current, own);
  }

  #applyConfigs(changes: Iterable<ConfigsChange>, image: MetadataImage): void {
    const { node, nodeId, replicas, logger } = this.#options;
    const topics = new Set<string>();
    const before = node.current;
    for (const { resource, after } of changes) {
      const { type, name } = resource;
      if (type === ConfigResourceType.TOPIC) topics.add(name);
      if (type !== ConfigResourceType.BROKER || (name !== '' && name !== String(nodeId))) continue;
      const leftOut = node.replace(name === '' ? { cluster: after } : { broker: after });
      for (const reason of leftOut) logger.warn('Ignored a cluster setting that is invalid here', { reason });
    }
    if (node.current !== before) {
      // The brokers' settings are the defaults of the topics'. Most are not, such as the alerts of a lost broker.
      if (!haveSameDefaults(node.current, before)) {
        for (const { name } of image.topics.all()) topics.add(name);
      }
      replicas.settingsChanged();
    }
    for (const topic of topics) replicas.configure(topic, this.#settingsOf(topic, image));
  }
}

/** Whether a topic without settings of its own has the same ones with both. */
function haveSameDefaults(one: BrokerSettings, other: BrokerSettings): boolean {
  const none = new Map<string, string>();
  return JSON.stringify(topicSettings(one, none)) === JSON.stringify(topicSettings(other, none));
}

/** Whether the partition is new, or only its in-sync replicas changed. */
function canWait({ before, after }: Change<PartitionRegistration>): boolean {
  if (after === undefined) return false;
  if (before === undefined) return true;
  return (
    before.leader === after.leader &&
    before.leaderEpoch === after.leaderEpoch &&
    sameList(before.replicas, after.replicas) &&
    sameList(before.directories, after.directories)
  );
}

/** Whether another replica has all committed records. */
function isElsewhere({ isr, elr }: PartitionRegistration, nodeId: NodeId): boolean {
  const isOther = (replica: NodeId) => replica !== nodeId;
  return isr.some(isOther) || elr.some(isOther);
}
