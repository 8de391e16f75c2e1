import { PartitionRegistration } from '../../metadata/image/partition_registration.ts';
import type { TopicsImage } from '../../metadata/image/topics_image.ts';
import type { MetadataRecord } from '../../metadata/metadata_record.ts';
import { asLeaderEpoch } from '../../model/ids.ts';
import { isInternalTopic } from '../../model/topic_name.ts';
import { type Decision, separately } from '../decision.ts';
import type { MetadataView } from '../metadata_view.ts';

/**
 * Takes leader epochs past those that clients saw before the metadata went back to a snapshot. Java, librdkafka and sarama
 * ignore the leader of a lower epoch, and would stay with the former leader for ever.
 */
export function raiseLeaderEpochs(
  { image, metadataVersion }: MetadataView,
  seen: readonly TopicsImage[],
): Decision<undefined> {
  const records: MetadataRecord[] = [];
  image.topics.forEachPartition((partition, index, { id, name }) => {
    const highest = Math.max(...seen.map(topics => topics.byId(id)?.partitions[index]?.leaderEpoch ?? -1));
    if (highest <= partition.leaderEpoch || isInternalTopic(name)) return;
    const raised = new PartitionRegistration({
      ...partition,
      leaderEpoch: asLeaderEpoch(highest + 1),
      partitionEpoch: partition.partitionEpoch + 1,
    });
    records.push(raised.toRecord(id, index, metadataVersion));
  });
  return separately(undefined, records);
}
