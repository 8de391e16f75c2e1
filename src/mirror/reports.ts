import type {
  MirrorReport,
  MirrorRequest,
  PartitionReport,
  TopicReport,
} from '../messages/mirror/mirror_calls.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { isSwitched, type Mirror } from '../metadata/image/mirror_image.ts';
import { countSkipped } from '../metadata/mirror_progress.ts';
import { importOf } from '../metadata/topic_import.ts';
import { failed } from '../model/failure.ts';
import { type MirrorParts, unfencedBrokers } from './mirror_parts.ts';

/* Each leader knows the progress of its partitions. The broker that needs the whole picture asks all others. */

interface Progress extends Pick<MirrorReport, 'isAtQuota' | 'isSourceDown' | 'offsetsAgeMs' | 'problems'> {
  readonly partitionsOf: (topicId: string) => PartitionReport[];
}

type ReportOptions = Partial<Pick<MirrorRequest, 'sourceEpochs' | 'withProducers'>>;

/** Describes a mirror without its secrets. */
export function reportOf(
  image: MetadataImage,
  mirror: Mirror,
  { partitionsOf, ...progress }: Progress,
): MirrorReport {
  const topics = image.configs.mirrors.topicsOf(mirror.name).flatMap<TopicReport>(entry => {
    const { name, sourceTopicId, switchOffsets, topicId } = entry;
    const topic = image.topics.byName(name);
    if (topic?.id !== topicId) return [];
    const state =
      isSwitched(entry) && importOf(image.configs, name) !== undefined ? 'switching' : entry.state;
    const partitions = isSwitched(entry)
      ? []
      : partitionsOf(topicId).filter(
          ({ index, leaderEpoch }) => leaderEpoch === topic.partitions[index]?.leaderEpoch,
        );
    partitions.sort((one, other) => one.index - other.index);
    return {
      name,
      topicId,
      sourceTopicId,
      state,
      sinceMs: entry.sinceMs,
      partitionCount: topic.partitions.length,
      switchOffsets,
      partitions,
      skippedCount: countSkipped(entry.skips),
      unreadBy: entry.unreadBy,
    };
  });
  topics.sort((one, other) => (one.name < other.name ? -1 : 1));
  const {
    copiesAcls,
    excludePattern,
    groupPattern,
    name,
    revision,
    servers,
    sourceClusterId,
    state,
    throttle,
    topicPattern,
  } = mirror;
  return {
    name,
    revision,
    state,
    servers,
    sourceClusterId,
    topicPattern,
    groupPattern,
    copiesAcls,
    throttle,
    excludePattern,
    ...progress,
    topics,
  };
}

export async function gatherReport(
  parts: MirrorParts,
  mirror: Mirror,
  options: ReportOptions = {},
): Promise<MirrorReport> {
  const brokers = mirror.state === 'switched' ? [] : unfencedBrokers(parts.image());
  const answers = await Promise.all(
    brokers.map(id => parts.askBroker(id, { operation: 'report', mirror: mirror.name, ...options })),
  );
  const reports = answers.flatMap(answer => (failed(answer) ? [] : answer.mirrors));
  const byTopic = new Map<string, PartitionReport[]>();
  for (const { partitions, topicId } of reports.flatMap(({ topics }) => topics)) {
    byTopic.set(topicId, [...(byTopic.get(topicId) ?? []), ...partitions]);
  }
  return reportOf(parts.image(), mirror, {
    offsetsAgeMs: reports.find(({ offsetsAgeMs }) => offsetsAgeMs >= 0n)?.offsetsAgeMs ?? -1n,
    problems: [...new Set(reports.flatMap(({ problems }) => problems))],
    isSourceDown: reports.some(each => each.isSourceDown),
    isAtQuota: reports.some(each => each.isAtQuota),
    partitionsOf: topicId => byTopic.get(topicId) ?? [],
  });
}

/** The reports of the topics that are not switched. */
export async function gatherTopics(
  parts: MirrorParts,
  mirror: Mirror,
  options: ReportOptions = {},
): Promise<TopicReport[]> {
  const { topics } = await gatherReport(parts, mirror, options);
  return topics.filter(({ state }) => state === 'mirroring' || state === 'reversing');
}
