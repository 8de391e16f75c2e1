import { findLogBounds } from '../../client/log_bounds.ts';
import { partitionKey } from '../../client/topic_partition.ts';
import type { TopicReport } from '../../messages/mirror/mirror_calls.ts';
import { EffectiveSettings } from '../../metadata/effective_settings.ts';
import { type Failure, failed } from '../../model/failure.ts';
import { asPartitionIndex } from '../../model/ids.ts';
import { ConfigResourceType } from '../../settings/config_resource.ts';
import type { SyncRound } from '../sync/sync_topics.ts';

/**
 * Finds the topics of the old source that can't go on from the switch: the new source has since deleted records beyond
 * it, or may have removed tombstones.
 * @returns also the topics whose offsets the new source did not tell, with the reason
 */
export async function findOutdatedTopics(
  { parts, source, sourceTopics }: SyncRound,
  topics: readonly TopicReport[],
): Promise<{ outdated: Set<string>; unknown: Map<string, Failure> }> {
  const here = EffectiveSettings.in({ image: parts.image(), node: parts.node });
  const partitions = topics
    .filter(({ name }) => sourceTopics.has(name))
    .flatMap(({ name, sinceMs, switchOffsets }) => {
      const own = parts.image().configs.of({ type: ConfigResourceType.TOPIC, name });
      const ageMs = parts.ports.clock.nowMs() - Number(sinceMs);
      const isLate = here.atAnyBroker(
        own,
        each => each.cleanupPolicy.compact && ageMs > each.deleteRetentionMs,
      );
      return switchOffsets.map((offset, index) => ({
        topic: name,
        partition: asPartitionIndex(index),
        offset,
        isLate,
      }));
    })
    .filter(({ offset }) => offset > 0n);
  const found = await findLogBounds(source, partitions, { isolationLevel: 'read_uncommitted' });
  const outdated = new Set<string>();
  const unknown = new Map<string, Failure>();
  for (const { isLate, offset, ...target } of partitions) {
    const bounds = found.get(partitionKey(target))!;
    if (failed(bounds)) unknown.set(target.topic, bounds);
    else if (bounds.earliest > offset || (isLate && bounds.latest > offset)) outdated.add(target.topic);
  }
  return { outdated, unknown };
}
