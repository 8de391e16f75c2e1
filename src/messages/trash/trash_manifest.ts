import { bool, bytes, int32, int64, type MessageOf, message, uuid } from '../../protocol/schema.ts';
import { OwnTag } from '../own_tags.ts';

/* The content of the file `.trash`, which describes a folder in the trash. */

export const TrashManifest = message(
  { name: 'TrashManifest', versions: '0', flexible: '0+' },
  {
    entryId: uuid('0+'),
    topicId: uuid('0+'),
    index: int32('0+'),
    /** Whether the folder has a log that can be opened. If not, it has single segments of deleted ranges. */
    isLog: bool('0+'),
    createdMs: int64('0+'),
    sizeBytes: int64('0+'),
    /** The durable offsets of a log. For segments, the offsets that a lowered retention has deleted. */
    startOffset: int64('0+'),
    endOffset: int64('0+'),
    highWatermark: int64('0+'),
    recoveryPoint: int64('0+'),
    /** The number of a log's segments that start below `endOffset`. */
    segmentCount: int32('0+'),
    /** Whether a log has all records that its replica has acknowledged. */
    isWhole: bool('0+'),
    /** The log's last entry in the inventory, a `ListedLog`. Empty once the files have been compared with it. */
    listed: bytes('0+', { tag: OwnTag.listed }),
  },
);
export type TrashManifest = MessageOf<typeof TrashManifest>;
