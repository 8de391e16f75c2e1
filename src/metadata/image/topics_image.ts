import { assert } from '../../model/assert.ts';
import { asPartitionIndex, type NodeId, type PartitionIndex, type Uuid } from '../../model/ids.ts';
import { type MetadataRecord, type MetadataRecordValue, metadataRecord } from '../metadata_record.ts';
import type { MetadataVersion } from '../metadata_version.ts';
import { PartitionRegistration } from './partition_registration.ts';

/** A topic with its partitions. */
export interface TopicImage {
  readonly id: Uuid;
  readonly name: string;
  /** Partitions by index. May have gaps only between two records of the batch that creates the topic. */
  readonly partitions: readonly PartitionRegistration[];
}

/** The part of a `MetadataDelta` that collects the changes of topics. */
interface TopicsDelta {
  topicCreated(topic: TopicImage): void;
  topicDeleted(topic: TopicImage): void;
  partitionChanged(
    topic: TopicImage,
    index: PartitionIndex,
    before: PartitionRegistration | undefined,
    after: PartitionRegistration,
  ): void;
}

interface Topic extends TopicImage {
  readonly partitions: PartitionRegistration[];
}

/** The same for all topic names that differ only in `.` and `_`, since some metrics can't tell these apart. */
export const collisionForm = (name: string): string => name.replaceAll('.', '_');

export class TopicsImage {
  readonly #byId = new Map<Uuid, Topic>();
  readonly #byName = new Map<string, Topic>();
  /**
   * Topic names with `.` or `_`, by {@link collisionForm}. A form has several names only if they are older than the
   * check.
   */
  readonly #colliding = new Map<string, readonly string[]>();
  /** Topic names with capital letters, by their lower case. */
  readonly #capitalized = new Map<string, Set<string>>();
  #partitionCount = 0;

  get size(): number {
    return this.#byId.size;
  }

  get partitionCount(): number {
    return this.#partitionCount;
  }

  byId(id: Uuid): TopicImage | undefined {
    return this.#byId.get(id);
  }

  byName(name: string): TopicImage | undefined {
    return this.#byName.get(name);
  }

  all(): Iterable<TopicImage> {
    return this.#byId.values();
  }

  /** An existing topic whose name differs from `name` only in `.` and `_`. */
  collidingWith(name: string): string | undefined {
    return this.#colliding.get(collisionForm(name))?.find(other => other !== name);
  }

  /** The existing topics whose names differ from `name` only in letter case. */
  caseVariantsOf(name: string): string[] {
    const lower = name.toLowerCase();
    const spellings = [lower, ...(this.#capitalized.get(lower) ?? [])];
    return spellings.filter(other => other !== name && this.#byName.has(other));
  }

  /** Whether the broker leads any partition. */
  hasLeader(id: NodeId): boolean {
    for (const { partitions } of this.#byId.values()) {
      if (partitions.some(({ leader }) => leader === id)) return true;
    }
    return false;
  }

  /** Visits every partition, topic by topic. */
  forEachPartition(
    visit: (partition: PartitionRegistration, index: PartitionIndex, topic: TopicImage) => void,
  ): void {
    for (const topic of this.#byId.values()) {
      topic.partitions.forEach((partition, index) => {
        visit(partition, asPartitionIndex(index), topic);
      });
    }
  }

  /** Cheap, because the registrations of the partitions are shared. */
  clone(): TopicsImage {
    const clone = new TopicsImage();
    for (const topic of this.#byId.values()) {
      clone.#add({ id: topic.id, name: topic.name, partitions: [...topic.partitions] });
    }
    clone.#partitionCount = this.#partitionCount;
    return clone;
  }

  addTopic(record: MetadataRecordValue<'TopicRecord'>, delta: TopicsDelta | undefined): void {
    const { name } = record;
    const id = record.topicId as Uuid;
    assert(!this.#byName.has(name), `a record creates topic ${name}, which exists`);
    assert(!this.#byId.has(id), `a record creates topic ${name} with the id ${id} of another topic`);
    const topic: Topic = { id, name, partitions: [] };
    this.#add(topic);
    delta?.topicCreated(topic);
  }

  removeTopic(record: MetadataRecordValue<'RemoveTopicRecord'>, delta: TopicsDelta | undefined): TopicImage {
    const topic = this.#topic(record.topicId as Uuid);
    this.#byId.delete(topic.id);
    this.#byName.delete(topic.name);
    const lower = topic.name.toLowerCase();
    const spellings = this.#capitalized.get(lower);
    spellings?.delete(topic.name);
    if (spellings?.size === 0) this.#capitalized.delete(lower);
    const form = collisionForm(topic.name);
    const others = this.#colliding.get(form)?.filter(name => name !== topic.name) ?? [];
    if (others.length > 0) this.#colliding.set(form, others);
    else this.#colliding.delete(form);
    for (const partition of topic.partitions) if (partition !== undefined) this.#partitionCount--;
    delta?.topicDeleted(topic);
    return topic;
  }

  setPartition(record: MetadataRecordValue<'PartitionRecord'>, delta: TopicsDelta | undefined): void {
    const topic = this.#topic(record.topicId as Uuid);
    const index = asPartitionIndex(record.partitionId);
    assert(index >= 0, `a record creates partition ${index} of topic ${topic.name}`);
    if (topic.partitions[index] === undefined) this.#partitionCount++;
    this.#replace(topic, index, PartitionRegistration.fromRecord(record), delta);
  }

  changePartition(
    record: MetadataRecordValue<'PartitionChangeRecord'>,
    delta: TopicsDelta | undefined,
  ): void {
    const topic = this.#topic(record.topicId as Uuid);
    const index = asPartitionIndex(record.partitionId);
    const before = topic.partitions[index];
    assert(before !== undefined, `a record changes partition ${topic.name}-${index}, which does not exist`);
    this.#replace(topic, index, before.merge(record), delta);
  }

  /** Clears the eligible leader replicas of a topic, or of all topics when the name is empty. */
  clearElr(record: MetadataRecordValue<'ClearElrRecord'>, delta: TopicsDelta | undefined): void {
    const one = this.#byName.get(record.topicName);
    assert(
      record.topicName === '' || one !== undefined,
      `a record changes topic ${record.topicName}, which does not exist`,
    );
    for (const topic of one === undefined ? this.#byId.values() : [one]) {
      topic.partitions.forEach((partition, index) => {
        if (partition.elr.length === 0 && partition.lastKnownElr.length === 0) return;
        this.#replace(topic, asPartitionIndex(index), partition.withoutElr(), delta);
      });
    }
  }

  *records(metadataVersion: MetadataVersion): Iterable<MetadataRecord> {
    for (const { id, name, partitions } of this.#byId.values()) {
      yield metadataRecord('TopicRecord', 0, { topicId: id, name });
      for (let index = 0; index < partitions.length; index++) {
        const partition = partitions[index];
        if (partition !== undefined) yield partition.toRecord(id, asPartitionIndex(index), metadataVersion);
      }
    }
  }

  #add(topic: Topic): void {
    this.#byId.set(topic.id, topic);
    this.#byName.set(topic.name, topic);
    const lower = topic.name.toLowerCase();
    if (lower !== topic.name)
      this.#capitalized.set(lower, (this.#capitalized.get(lower) ?? new Set<string>()).add(topic.name));
    if (!/[._]/.test(topic.name)) return;
    const form = collisionForm(topic.name);
    this.#colliding.set(form, [...(this.#colliding.get(form) ?? []), topic.name]);
  }

  #topic(id: Uuid): Topic {
    const topic = this.#byId.get(id);
    assert(topic !== undefined, `a record changes the topic with the id ${id}, which does not exist`);
    return topic;
  }

  #replace(
    topic: Topic,
    index: PartitionIndex,
    after: PartitionRegistration,
    delta: TopicsDelta | undefined,
  ): void {
    delta?.partitionChanged(topic, index, topic.partitions[index], after);
    topic.partitions[index] = after;
  }
}
