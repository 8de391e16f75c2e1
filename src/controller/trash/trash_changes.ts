import type { DeletedRange } from '../../messages/trash/trash_calls.ts';
import type { TrashPartition } from '../../messages/trash/trash_entry.ts';
import { EffectiveSettings } from '../../metadata/effective_settings.ts';
import type { TopicImage } from '../../metadata/image/topics_image.ts';
import {
  configsOf,
  partitionOf,
  type TrashEntry,
  type TrashImage,
} from '../../metadata/image/trash_image.ts';
import { joinRanges } from '../../metadata/image/trash_supplements.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import {
  allowsSupplements,
  findBrokerWithoutTrash,
  keepsRangesOf,
  keepsTopic,
  trashRetentionMs,
} from '../../metadata/trash_rules.ts';
import { asNodeId } from '../../model/ids.ts';
import { randomUuid, ZERO_UUID } from '../../model/uuid.ts';
import { applyChanges, type ConfigChange } from '../../settings/config_changes.ts';
import { type ConfigResource, ConfigResourceType } from '../../settings/config_resource.ts';
import { IMPORT_STATUS_KEY } from '../../settings/import_status.ts';
import {
  isRetentionLowered,
  RETENTION_SETTING,
  type Retention,
  retentionLimits,
} from '../../settings/retention_limits.ts';
import type { Properties } from '../../settings/values.ts';
import type { ControllerContext } from '../controller_context.ts';

/** Deleted ranges of a topic within this time share an entry, so that an application that trims all day adds few. */
const MERGED_RANGES_MS = 3_600_000;
/** The number of topics whose former retention one change of the cluster's defaults stores. They share its batch. */
const MAX_LOWERED_TOPICS = 3_000;

/** So much of a topic's name leaves room for the suffix of a branch. */
const MAX_BRANCH_STEM = 219;

const UNLIMITED: Retention = {
  cleanupPolicy: { compact: false, delete: false },
  retentionBytes: -1,
  retentionMs: -1,
};

export const NO_OFFSETS = {
  rangeStart: 0n,
  rangeEnd: 0n,
  startOffset: 0n,
  endOffset: 0n,
  abortedTransactions: 0,
  problem: '',
} as const;

/** Makes the records that fill and empty the trash, for one decision. */
export class TrashChanges {
  readonly #context: ControllerContext;
  readonly #trash: TrashImage;
  readonly #slots: Iterator<number, never>;
  readonly #isOn: boolean;

  constructor(context: ControllerContext) {
    this.#context = context;
    this.#trash = context.image.configs.trash;
    this.#slots = this.#trash.freeSlots();
    this.#isOn = trashRetentionMs(context.image, context.settings) > 0;
  }

  get #settings(): EffectiveSettings {
    return EffectiveSettings.in(this.#context);
  }

  /** Puts a deleted topic into the trash. @returns undefined if the trash does not take it */
  keepTopic(topic: TopicImage): MetadataRecord[] | undefined {
    if (!this.#isOn || !keepsTopic(topic.name)) return undefined;
    const partitions = topic.partitions.map(({ replicas, isr, elr }, index) => ({
      index,
      replicas: [...replicas],
      inSync: [...isr, ...elr],
      ...NO_OFFSETS,
    }));
    const brokers = [...new Set(partitions.flatMap(({ inSync }) => inSync))]
      .flatMap(id => this.#context.image.cluster.brokers.get(asNodeId(id)) ?? [])
      .map(({ id, incarnationId, directories, lastChanges }) => ({
        id,
        incarnationId,
        directories: directories.map(each => ({ id: each, lastChange: lastChanges.get(each) ?? -1n })),
      }));
    return this.#trash.recordsToStore({
      ...this.#newEntry('topic', topic),
      ...this.#describe(topic),
      partitions,
      brokers,
    });
  }

  /**
   * Lists a branch of a partition's history that a replica has to give up. It is kept as a deleted topic of one partition,
   * which all replicas with that branch share.
   */
  keepBranch(
    topic: TopicImage,
    { index, id, brokerId }: { index: number; id: string; brokerId: number },
  ): MetadataRecord[] {
    const partition = topic.partitions[index];
    if (!this.#isOn || partition === undefined) return [];
    const known = this.#trash.byId(id);
    const inSync = known?.partitions[0]?.inSync ?? [];
    if (known !== undefined && (known.state !== 'kept' || inSync.includes(brokerId))) return [];
    const name = `${topic.name.slice(0, MAX_BRANCH_STEM)}.branch-${index}-${partition.cleanSinceEpoch}`;
    const { maxMessageBytes } = this.#settings.of(this.#configsOf(topic));
    const importStatus = this.#configsOf(topic).get(IMPORT_STATUS_KEY);
    const configs = {
      // Another cluster's producers must not be taken for those that write to the undeleted branch.
      ...(importStatus !== undefined && { [IMPORT_STATUS_KEY]: importStatus }),
      'cleanup.policy': 'delete',
      'retention.ms': '-1',
      'retention.bytes': '-1',
      'max.message.bytes': String(maxMessageBytes),
    };
    return this.#trash.recordsToStore({
      ...(known ?? this.#newEntry('topic', { id, name })),
      branchOf: topic.name,
      partitionCount: 1,
      leaderEpoch: partition.leaderEpoch,
      configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
      partitions: [
        { index: 0, replicas: [...partition.replicas], inSync: [...inSync, brokerId], ...NO_OFFSETS },
      ],
    })!;
  }

  /** Has the logs of a deleted topic erased, with all of its deleted ranges. */
  purgeTopic(topic: { readonly id: string; readonly name: string }): MetadataRecord[] {
    const trash = this.#trash;
    const entries = trash.lineageOf(topic.id).flatMap(id => trash.ofTopic(id));
    const removals = entries
      .filter(({ state }) => state !== 'restored')
      .flatMap(each => trash.recordsToRemove(each));
    if (findBrokerWithoutTrash(this.#context.image) !== undefined) return removals;
    return [...removals, ...trash.recordsToStore(this.#newEntry('purged', topic))!];
  }

  purgeEntry(entry: TrashEntry): MetadataRecord[] {
    if (entry.kind === 'topic') return this.purgeTopic({ id: entry.topicId, name: entry.topic });
    // Brokers list the segments of their deleted ranges again while the notice exists.
    const notice = this.#trash.find('lowered', entry.topicId);
    return [entry, ...(notice === undefined ? [] : [notice])].flatMap(each =>
      this.#trash.recordsToRemove(each),
    );
  }

  /** Adds notices for the topics whose retention a change of settings lowers. */
  settingsChanged(resource: ConfigResource, changes: readonly ConfigChange[]): MetadataRecord[] {
    if (!this.#isOn || !changes.some(({ name }) => RETENTION_SETTING.test(name))) return [];
    const { image } = this.#context;
    const present = this.#settings;
    const before = image.configs.of(resource);
    const after = applyChanges(before, changes);
    if (resource.type === ConfigResourceType.TOPIC)
      return this.#noteLowered(image.topics.byName(resource.name)!, present.of(before), { own: after });
    if (resource.type !== ConfigResourceType.BROKER) return [];
    const settings = EffectiveSettings.after(this.#context, { owner: resource.name, settings: after });
    const records: MetadataRecord[] = [];
    for (const topic of image.topics.all()) {
      if (records.length >= MAX_LOWERED_TOPICS) break;
      const own = this.#configsOf(topic);
      records.push(...this.#noteLowered(topic, present.of(own), { own, settings }));
    }
    return records;
  }

  /**
   * Adds a notice for an undeleted topic: nothing expired while it was in the trash, so its retention may delete all of
   * it at once.
   */
  noteUndeleted(topic: Pick<TopicImage, 'id' | 'name'>, own: Properties): MetadataRecord[] {
    return this.#isOn ? this.#noteLowered(topic, UNLIMITED, { own }) : [];
  }

  /** Adds a notice if any broker is going to keep less of a topic than `before`. */
  #noteLowered(
    topic: Pick<TopicImage, 'id' | 'name'>,
    before: Retention,
    { own, settings = this.#settings }: { readonly own: Properties; readonly settings?: EffectiveSettings },
  ): MetadataRecord[] {
    if (!keepsRangesOf(topic.name) || !settings.atAnyBroker(own, after => isRetentionLowered(before, after)))
      return [];
    const { nowMs } = this.#context;
    const notice = this.#trash.find('lowered', topic.id);
    const last = retentionLimits(before);
    const first = notice === undefined ? last : retentionLimits(settings.of(configsOf(notice)));
    const text = (limit: number) => String(limit > Number.MAX_SAFE_INTEGER ? -1 : limit);
    const configs = [
      { name: 'cleanup.policy', value: 'delete' },
      { name: 'retention.ms', value: text(Math.max(first.ageMs, last.ageMs)) },
      { name: 'retention.bytes', value: text(Math.max(first.sizeBytes, last.sizeBytes)) },
    ];
    return this.#trash.recordsToStore({
      ...(notice ?? this.#newEntry('lowered', topic)),
      configs,
      changedMs: BigInt(nowMs),
    })!;
  }

  /** Lists ranges that are deleted from a topic's partitions. Several replicas may report the same ones. */
  keepRanges(topic: TopicImage, reported: readonly DeletedRange[]): MetadataRecord[] {
    const ranges = reported.flatMap(
      range => (topic.partitions[range.index] && this.#trash.unlisted(range)) ?? [],
    );
    if (!this.#isOn || ranges.length === 0) return [];
    const entry = this.#entryToExtend(topic, ranges) ?? this.#newEntry('records', topic);
    const partitions = new Map<number, TrashPartition>(entry.partitions.map(each => [each.index, each]));
    for (const range of ranges) {
      const { index } = range;
      const replicas = [...topic.partitions[index]!.replicas];
      partitions.set(index, {
        index,
        replicas,
        inSync: [],
        ...NO_OFFSETS,
        ...joinRanges(partitions.get(index) ?? range, range),
      });
    }
    const sorted = [...partitions.values()].sort((one, other) => one.index - other.index);
    const changedMs = BigInt(this.#context.nowMs);
    const grown = { ...entry, ...this.#describe(topic), changedMs, partitions: sorted };
    const supplement = allowsSupplements(this.#context.image)
      ? this.#trash.recordsToSupplement(grown, () => this.#newEntry('records', topic))
      : undefined;
    return supplement ?? this.#trash.recordsToStore(grown) ?? [];
  }

  #entryToExtend(topic: TopicImage, ranges: readonly DeletedRange[]): TrashEntry | undefined {
    const entry = this.#trash.find('records', topic.id);
    if (entry?.state !== 'kept') return undefined;
    // All that one lowered retention deletes belongs together.
    const notice = this.#trash.find('lowered', topic.id);
    if (notice !== undefined && notice.sequence <= entry.sequence) return entry;
    const hasGap = ranges.some(
      ({ index, rangeStart }) => rangeStart > (partitionOf(entry, index)?.rangeEnd ?? rangeStart),
    );
    return hasGap || this.#context.nowMs - Number(entry.createdMs) >= MERGED_RANGES_MS ? undefined : entry;
  }

  #configsOf({ name }: TopicImage): Properties {
    return this.#context.image.configs.of({ type: ConfigResourceType.TOPIC, name });
  }

  #describe(topic: TopicImage): Pick<TrashEntry, 'configs' | 'leaderEpoch' | 'partitionCount'> {
    return {
      partitionCount: topic.partitions.length,
      leaderEpoch: topic.partitions.reduce((most, { leaderEpoch }) => Math.max(most, leaderEpoch), 0),
      configs: Array.from(this.#configsOf(topic), ([name, value]) => ({ name, value })),
    };
  }

  #newEntry(
    kind: TrashEntry['kind'],
    { id, name }: { readonly id: string; readonly name: string },
  ): TrashEntry {
    const { nextOffset, nowMs, random } = this.#context;
    return {
      slot: this.#slots.next().value,
      // A topic is deleted only once.
      id: kind === 'topic' ? id : randomUuid(random),
      kind,
      state: 'kept',
      topic: name,
      topicId: id,
      sequence: nextOffset,
      createdMs: BigInt(nowMs),
      changedMs: BigInt(nowMs),
      partitionCount: 0,
      leaderEpoch: 0,
      configs: [],
      partitions: [],
      brokers: [],
      target: '',
      targetId: ZERO_UUID,
      branchOf: '',
      supplementOf: ZERO_UUID,
    };
  }
}
