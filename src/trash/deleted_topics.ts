import type { DeletedTopics, OffsetFate } from '../group/offsets/trashed_offsets.ts';
import type { MetadataImage } from '../metadata/image/metadata_image.ts';
import { partitionOf } from '../metadata/image/trash_image.ts';
import { asOffset, asUuid, minOffset, type Offset } from '../model/ids.ts';

/** The deleted topics in the trash, as group coordinators need them. */
export function deletedTopicsIn(image: () => MetadataImage): DeletedTopics {
  return {
    hasUndeletes: () => image().configs.trash.hasUndeletes,
    idOf: name =>
      image().configs.trash.entries.findLast(({ kind, topic }) => kind === 'topic' && topic === name)
        ?.topicId,
    fateOf: (topicId, partition) => fateOf(image(), topicId, partition),
  };
}

function fateOf(
  { configs: { trash }, topics }: MetadataImage,
  topicId: string,
  index: number,
): OffsetFate | undefined {
  let limit: Offset | undefined;
  // An undeleted topic may have been deleted again before the group had a coordinator.
  for (
    let entry = trash.find('topic', topicId);
    entry !== undefined;
    entry = trash.find('topic', entry.targetId)
  ) {
    const { state, target } = entry;
    if (state !== 'restored') return { isUndeleted: false, topicId: asUuid(entry.topicId), target, limit };
    const partition = partitionOf(entry, index);
    if (partition !== undefined && partition.problem !== '') {
      const end = asOffset(partition.endOffset);
      limit = minOffset(limit ?? end, end);
    }
    const undeleted = topics.byId(asUuid(entry.targetId));
    if (undeleted !== undefined) return { isUndeleted: true, topicId: undeleted.id, target, limit };
  }
  return undefined;
}
