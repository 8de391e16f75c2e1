import { MIN_ISR_CONFIG } from '../controller/topics/topic_policies.ts';
import { FORMER_MIN_ISR, WANTED_REPLICAS } from '../metadata/disaster_recovery_state.ts';
import type { TopicImage } from '../metadata/image/topics_image.ts';
import { type MetadataRecord, metadataRecord } from '../metadata/metadata_record.ts';
import { topicConfigRecord } from '../metadata/stored_record.ts';
import { isTiered } from '../metadata/tiered_topics.ts';
import { groupBy } from '../model/group_by.ts';
import { asOffset, asPartitionIndex, type PartitionIndex, type Uuid } from '../model/ids.ts';
import { ConfigResourceType } from '../settings/config_resource.ts';
import { WHOLE_CLUSTER } from '../settings/storage.ts';
import { type PartitionFacts, planPartition, type Replica, type Risk } from './plan_partition.ts';
import type { Survivor } from './survivor.ts';

/** The settings of a rebuilt topic: its own are unknown, and the defaults could delete its records. */
const KEEP_EVERYTHING = { 'cleanup.policy': 'delete', 'retention.ms': '-1', 'retention.bytes': '-1' };
/** The replicas of a rebuilt topic without `default.replication.factor`, and how many of them must be in sync. */
const REBUILT_REPLICAS = 3;
const REBUILT_MIN_ISR = 2;
/** A folder with a higher partition number is kept, but does not enlarge its topic. */
const MAX_REBUILT_PARTITIONS = 100_000;

interface ClusterFacts extends Pick<PartitionFacts, 'image' | 'brokers' | 'isMetadataOld' | 'emptiesLost'> {
  readonly defaults: Survivor['defaults'];
  /** An id that is the same on all survivors. */
  readonly idFor: (purpose: string) => Uuid;
}

/** Changes the topics of an image so that the survivors can serve them, and adds those that only have logs. */
export class TopicPlan {
  readonly atRisk: { topic: string; partition: PartitionIndex; risk: Risk }[] = [];
  readonly rebuilt: string[] = [];
  /** Topics that get `min.insync.replicas=1` until they have enough replicas again. */
  readonly lowered: string[] = [];
  /** Logs that belong to no topic, because another topic has their name or id. */
  readonly unused: Replica[] = [];
  readonly #facts: ClusterFacts;

  constructor(facts: ClusterFacts) {
    this.#facts = facts;
    const { brokers, image } = facts;
    const replicas = brokers
      .flatMap(node => node.logs.map(log => ({ node, log })))
      // A broker that has missed a deletion follows the catalog of the trash when it starts.
      .filter(({ log }) => !image.configs.trash.hasDeletionOf(log.topicId ?? ''));
    const byTopic = groupBy(replicas, ({ log }) => log.topic);
    const names = new Set([...Array.from(image.topics.all(), ({ name }) => name), ...byTopic.keys()]);
    for (const name of [...names].sort()) {
      const logs = byTopic.get(name) ?? [];
      const topic = image.topics.byName(name) ?? this.#rebuild(name, logs);
      const belongs = ({ log }: Replica) =>
        topic !== undefined &&
        (log.topicId ?? topic.id) === topic.id &&
        log.index < Math.max(MAX_REBUILT_PARTITIONS, topic.partitions.length);
      for (const replica of logs) if (!belongs(replica)) this.unused.push(replica);
      if (topic === undefined) continue;
      this.#planPartitions(topic, logs.filter(belongs));
      this.#lowerMinIsr(topic);
      if (logs.some(replica => belongs(replica) && replica.log.isTiered)) this.#keepTier(name);
    }
  }

  #apply(record: MetadataRecord): void {
    this.#facts.image.replay(record, asOffset(0n));
  }

  #own(name: string) {
    return this.#facts.image.configs.of({ type: ConfigResourceType.TOPIC, name });
  }

  /** A topic's setting, or the default that was set at run time. */
  #setting(topic: string, key: string, brokerKey = key): string | undefined {
    const ofCluster = this.#facts.image.configs.of({ type: ConfigResourceType.BROKER, name: WHOLE_CLUSTER });
    return this.#own(topic).get(key) ?? ofCluster.get(brokerKey);
  }

  #rebuild(name: string, replicas: readonly Replica[]): TopicImage | undefined {
    const { defaults, idFor, image } = this.#facts;
    const logs = replicas.map(({ log }) => log).filter(({ index }) => index < MAX_REBUILT_PARTITIONS);
    const newest = logs
      .sort((one, other) => other.modifiedMs - one.modifiedMs)
      .find(log => log.topicId !== undefined);
    const topicId = newest?.topicId ?? idFor(`topic ${name}`);
    if (logs.length === 0 || image.topics.byId(topicId) !== undefined) return undefined;
    this.#apply(metadataRecord('TopicRecord', 0, { name, topicId }));
    const internal = defaults.internalTopics.find(each => each.name === name);
    const configs = {
      ...(internal?.configs ?? KEEP_EVERYTHING),
      ...(internal === undefined && defaults.replicas === undefined && { [MIN_ISR_CONFIG]: REBUILT_MIN_ISR }),
      [WANTED_REPLICAS]: internal?.replicationFactor ?? defaults.replicas ?? REBUILT_REPLICAS,
    };
    for (const [key, value] of Object.entries(configs)) this.#apply(topicConfigRecord(name, key, value));
    this.rebuilt.push(name);
    return image.topics.byName(name);
  }

  #planPartitions({ id, name, partitions }: TopicImage, logs: readonly Replica[]): void {
    const { defaults, image } = this.#facts;
    const byIndex = groupBy(logs, ({ log }): number => log.index);
    const known = partitions.length;
    // The partition count of an internal topic decides which partition has a group or a transaction.
    const least = known || (defaults.internalTopics.find(each => each.name === name)?.partitions ?? 0);
    const count = logs.reduce((most, { log }) => Math.max(most, log.index + 1), least);
    const caching = this.#setting(name, 'write.caching', 'log.write.caching');
    const hasWriteCaching = caching === undefined ? defaults.writeCaching : /true/i.test(caching);
    for (let index = 0; index < count; index++) {
      const found = byIndex.get(index) ?? [];
      const { after, risk } = planPartition({
        index,
        found,
        hasWriteCaching,
        before: partitions[index],
        ...this.#facts,
      });
      const partition = asPartitionIndex(index);
      this.#apply(after.toRecord(id, partition, image.metadataVersion!));
      if (risk !== undefined) this.atRisk.push({ topic: name, partition, risk });
    }
    if (known > 0 && count > known)
      this.#apply(topicConfigRecord(name, WANTED_REPLICAS, partitions[0]!.replicas.length));
  }

  /** The metadata may be older than the tier. New replicas can't start without the setting. */
  #keepTier(name: string): void {
    const key = 'remote.storage.enable';
    const own = this.#own(name);
    const isSwitchedOff = /true/i.test(own.get('remote.log.delete.on.disable') ?? '');
    if (!isTiered(own) && !isSwitchedOff) this.#apply(topicConfigRecord(name, key, 'true'));
  }

  #lowerMinIsr({ name, partitions }: TopicImage): void {
    const { brokers, defaults } = this.#facts;
    const own = this.#own(name);
    const minIsr = Number(this.#setting(name, MIN_ISR_CONFIG) ?? defaults.minInsyncReplicas);
    const hasEnough = partitions.every(({ replicas }) => {
      const surviving = brokers.filter(({ nodeId }) => replicas.includes(nodeId)).length;
      const full = Math.max(replicas.length, Number(own.get(WANTED_REPLICAS) ?? 0));
      return Math.max(1, surviving) >= Math.min(minIsr, full);
    });
    if (hasEnough) return;
    this.#apply(topicConfigRecord(name, FORMER_MIN_ISR, own.get(MIN_ISR_CONFIG) ?? 0));
    this.#apply(topicConfigRecord(name, MIN_ISR_CONFIG, 1));
    this.lowered.push(name);
  }
}
