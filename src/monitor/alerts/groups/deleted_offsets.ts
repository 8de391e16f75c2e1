import type { MetadataImage } from '../../../metadata/image/metadata_image.ts';
import { canUndelete } from '../../../metadata/image/trash_image.ts';
import { GROUP_OFFSETS_TOPIC, UNDELETED_OFFSETS_TOPIC } from '../../../model/topic_name.ts';
import { EVENT_WINDOW_MS } from '../../recent_events.ts';
import type { Finding } from '../alert.ts';

const RESTORE = `odradek topic restore ${GROUP_OFFSETS_TOPIC}`;
const DELETED = `${GROUP_OFFSETS_TOPIC} was deleted with the offsets of all groups, so consumers may skip or repeat records.`;

/** Finds a deletion of `__consumer_offsets`: while it can be undone, or for a while after it has become final. */
export function findDeletedOffsets({ configs, topics }: MetadataImage, nowMs: number): Finding[] {
  const found = (summary: string, command: string) => [{ labels: {}, value: 1, summary, command }];
  if (topics.byName(UNDELETED_OFFSETS_TOPIC) !== undefined)
    return found(
      `${DELETED} The restore of the offsets is not finished. Stop the consumers and run the restore again, or abandon the restore by deleting the topic ${UNDELETED_OFFSETS_TOPIC}.`,
      RESTORE,
    );
  const entries = configs.trash.entries.filter(({ topic }) => topic === GROUP_OFFSETS_TOPIC);
  if (entries.some(canUndelete))
    return found(`${DELETED} Stop the consumers, and restore the offsets from the trash.`, RESTORE);
  const isErased = entries.some(
    ({ changedMs, kind }) => kind === 'purged' && nowMs - Number(changedMs) < EVENT_WINDOW_MS,
  );
  return isErased
    ? found(
        `${DELETED} The trash does not have the offsets: reset each group to the time of the deletion.`,
        'odradek group list',
      )
    : [];
}
