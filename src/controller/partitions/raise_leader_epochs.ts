import { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import type { TopicsImage } from '../../metadata/image/topics_image.ts';
import { asLeaderEpoch } from '../../model/ids.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import { type Decision, separately } from '../decision.ts';
import type { MetadataView } from '../metadata_view.ts';
import type { PartitionPlace } from './partition_changer.ts';

/**
 * Takes leader epochs past those that clients saw before the metadata went back to a snapshot. Java, librdkafka and sarama
 * ignore the leader of a lower epoch, and would stay with the former leader for ever.
 */
export function raiseLeaderEpochs(
  { image, metadataVersion }: MetadataView,
  seen: readonly TopicsImage[],
): Decision<undefined> {
  const records = partitionsBehind(image.topics, seen).map(({ highestEpoch, index, partition, topic }) =>
    new PartitionRegistration({
      ...partition,
      leaderEpoch: asLeaderEpoch(highestEpoch + 1),
      partitionEpoch: partition.partitionEpoch + 1,
    }).toRecord(topic.id, index, metadataVersion),
  );
  return separately(undefined, records);
}

/** The partitions for which clients may have seen a higher leader epoch. */
export function partitionsBehind(topics: TopicsImage, seen: readonly TopicsImage[]) {
  const behind: (PartitionPlace & { readonly highestEpoch: number })[] = [];
  topics.forEachPartition((partition, index, topic) => {
    const highestEpoch = Math.max(
      ...seen.map(each => each.byId(topic.id)?.partitions[index]?.leaderEpoch ?? -1),
    );
    if (highestEpoch > partition.leaderEpoch && !isInternalTopic(topic.name))
      behind.push({ topic, index, partition, highestEpoch });
  });
  return behind;
}
